#!/usr/bin/env bash
# Unpacks Debian 13 with Docker, Podman and containerd into a folder, and prints its path. It needs root.
# No script of a package runs. The folder is the root directory of the machines of test/helpers/box.
set -euo pipefail

packages=(
	docker.io docker-cli docker-buildx podman crun netavark aardvark-dns containerd runc containernetworking-plugins catatonit
	iptables nftables conntrack iproute2 netbase haproxy busybox-static
	base-files libc-bin bash dash coreutils util-linux mount grep sed findutils tar gzip procps openssl curl
)
hash=$(sha256sum <<<"${packages[*]}" | cut -c1-16)
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/runtimes-$hash

[ "$(id -u)" = 0 ] || { echo 'the tests with containers need root' >&2; exit 1; }
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
if [ ! -d "$folder" ]; then
	command -v mmdebstrap >/dev/null || "$(dirname "$0")/apt.sh" mmdebstrap
	rm -rf "$folder.new"
	mmdebstrap --variant=extract --include="${packages[*]}" trixie "$folder.new" >&2
	mv "$folder.new" "$folder"
fi
echo "$folder"
