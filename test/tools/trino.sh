#!/usr/bin/env bash
# Prints the folder of a Trino with the plugins for Iceberg, Open Policy Agent and group files, which it unpacks
# from Trino's distribution outside of the checkout.
set -euo pipefail

here=$(dirname "$0")
list=$here/../conformance/trino/server.xml
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/trino-$(sha256sum <"$list" | cut -c1-16)
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
if [ ! -e "$folder/complete" ]; then
	download=$("$here/maven.sh" "$list")
	rm -rf "$folder"
	mkdir -p "$folder/all" "$folder/plugin"
	# Plugins share their jars by hard links, so a single one can't be unpacked.
	tar -xzf "$download"/*.tar.gz -C "$folder/all" --strip-components 1
	mv "$folder/all/lib" "$folder"
	mv "$folder"/all/plugin/{iceberg,opa,password-authenticators} "$folder/plugin"
	rm -rf "$folder/all" "$download"
	touch "$folder/complete"
fi
echo "$folder"
