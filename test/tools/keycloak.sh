#!/usr/bin/env bash
# Prints the directory of Keycloak, which it unpacks outside of the checkout.
set -euo pipefail

here=$(dirname "$0")
list=$here/../servers/keycloak/pom.xml
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/keycloak-$(sha256sum <"$list" | cut -c1-16)
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
if [ ! -e "$folder/complete" ]; then
	download=$("$here/maven.sh" "$list")
	rm -rf "$folder"
	mkdir -p "$folder"
	tar -xzf "$download"/*.tar.gz -C "$folder" --strip-components 1
	rm -rf "$download"
	# Otherwise the first start does this, and changes the directory.
	JAVA=$("$here/java.sh") "$folder/bin/kc.sh" build --db dev-mem >&2
	touch "$folder/complete"
fi
echo "$folder"
