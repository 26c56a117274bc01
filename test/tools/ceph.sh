#!/usr/bin/env bash
# Unpacks Debian's Ceph, and the libraries that it needs and this machine lacks, into a folder. It prints the folder.
set -euo pipefail

folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/ceph

mkdir -p "$(dirname "$folder")"
exec 8>"$folder.lock"
flock 8
if [ ! -d "$folder" ]; then
	programs=(radosgw ceph-mon ceph-osd ceph-base ceph-common)
	missing=$(apt-get --simulate install --no-install-recommends "${programs[@]}" | awk '/^Inst lib/ { print $2 }')
	mapfile -t packages < <(printf '%s\n' "${programs[@]}" "$missing" | grep .)
	rm -rf "$folder.new"
	"$(dirname "$0")/apt.sh" --unpack "$folder.new" "${packages[@]}"
	mv "$folder.new" "$folder"
fi
echo "$folder"
