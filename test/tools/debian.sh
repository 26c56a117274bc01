#!/usr/bin/env bash
# Installs a minimal Debian server, with systemd, SSH and the proxies, into a folder outside of the checkout, and
# prints its path. It needs root. test/helpers/machine boots that server.
set -euo pipefail

folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/debian-bookworm-proxies
export PATH=$PATH:/usr/sbin # often only in root's PATH

[ "$(id -u)" = 0 ] || { echo 'the tests of the installation need root' >&2; exit 1; }
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
command -v systemd-nspawn >/dev/null || "$(dirname "$0")/apt.sh" systemd-container
command -v pgrep >/dev/null || "$(dirname "$0")/apt.sh" procps
if [ ! -d "$folder" ]; then
	command -v debootstrap >/dev/null || "$(dirname "$0")/apt.sh" debootstrap
	rm -rf "$folder.new"
	debootstrap --variant=minbase --include=systemd-sysv,openssh-server,openssl,haproxy,keepalived,curl,ca-certificates bookworm "$folder.new" >&2
	rm -rf "$folder.new"/var/{cache/apt,lib/apt/lists}
	mv "$folder.new" "$folder"
fi
echo "$folder"
