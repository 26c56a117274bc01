#!/usr/bin/env bash
# Fills the current directory with the files of an image: BusyBox, and binaries with their libraries. standin.sh BINARY...
set -euo pipefail

chmod 755 .
mkdir -p bin etc usr/bin
mkdir -m 1777 tmp
cp /etc/passwd /etc/group etc
cp /usr/bin/busybox bin
chroot . /bin/busybox --install -s /bin
for name; do
	# A binary keeps its path, because it may find its libraries relative to it.
	binary=$(realpath "$(command -v "$name")")
	mapfile -t libraries < <(ldd "$binary" 2>/dev/null | grep -o '/[^ ]*')
	for file in "$binary" "${libraries[@]}"; do
		install -D "$file" ".$file"
	done
	link=usr/bin/$(basename "$name")
	[ -e "$link" ] || ln -s "$binary" "$link"
done
