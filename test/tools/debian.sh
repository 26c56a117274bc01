#!/usr/bin/env bash
# Installs a minimal Debian server, with systemd, SSH and the proxies, into a folder outside of the checkout, and
# prints its path. It needs root.
set -euo pipefail

folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/debian-bookworm-proxies
export PATH=$PATH:/usr/sbin # often only in root's PATH

mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
if [ ! -d "$folder" ]; then
	command -v debootstrap >/dev/null || "$(dirname "$0")/apt.sh" debootstrap
	rm -rf "$folder.new"
	debootstrap --variant=minbase --include=systemd-sysv,openssh-server,openssl,haproxy,keepalived,curl,ca-certificates bookworm "$folder.new" >&2
	rm -rf "$folder.new"/var/{cache/apt,lib/apt/lists}
	mv "$folder.new" "$folder"
fi
echo "$folder"
