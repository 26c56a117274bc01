#!/usr/bin/env bash
# Packs a built binary with the release's nfpm.yaml, and prints the path of the deb: deb.sh BINARY DIRECTORY
# To save time, the deb is not compressed, and its man page is empty.
set -euo pipefail
binary=$(realpath "$1")
to=$(realpath "$2")
cd "$(dirname "$0")/../.."
umask 022

nfpm=$(test/tools/nfpm.sh)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/dist/files
mkdir -p "$files"/{man,completion}
ln -s "$PWD/deploy" "$work"
deploy/package/manual.sh "$files"
cp deploy/{systemd,package,haproxy,keepalived,prometheus,grafana}/* "$files"
cp "$binary" "$files/floeberg"

cd "$files"
touch man/floeberg.1
for shell in bash zsh fish; do
	./floeberg completion "$shell" >"completion/floeberg.$shell"
done
sed -i 's/^deb:$/&\n  compression: none/' nfpm.yaml
arch=$(go env GOARCH)
deb=$to/floeberg_0.0.0_linux_$arch.deb
ARCH=$arch PACKAGE_VERSION=0.0.0 "$nfpm" package --target "$deb" >/dev/null
echo "$deb"
