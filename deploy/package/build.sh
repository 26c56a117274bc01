#!/usr/bin/env bash
# Builds the archives and packages of a release in dist/: build.sh OS/ARCH...
# The same source gives the same bytes, in any directory. The Makefile sets VERSION, LDFLAGS and
# SOURCE_DATE_EPOCH, the time of the commit. If SOURCE_URL is set, the alerts link to the manual at that address.
set -euo pipefail
cd "$(dirname "$0")/../.."
umask 022
# The caller's GOFLAGS could change the bytes. The compiler's flags are the Makefile's, so both share compiled packages.
export TZ=UTC LC_ALL=C CGO_ENABLED=0 GOFLAGS='-trimpath -gcflags=all=-dwarf=false -buildvcs=false'
# Leaves out Gin's MessagePack codec: 3 MB that no route uses.
tags=nomsgpack

nfpm=$(test/tools/nfpm.sh)
bom=$(test/tools/gotool.sh cyclonedx-gomod github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod v1.10.0)

# Package managers sort 1.0~rc1 < 1.0 < 1.0+4.gabcdef. Without a tag, the next release's number and the time come first.
PACKAGE_VERSION=$(sed -E 's/^v//; s/-dirty$/+dirty/; s/-([0-9]+)-g/+\1.g/; s/-/~/g' <<<"$VERSION")
release=$(sed -nE 's/^const release = "(.*)"$/\1/p' cmd/floeberg/version.go)
[[ $PACKAGE_VERSION =~ ^[0-9]+\. ]] || PACKAGE_VERSION=$release~$(date -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S).$PACKAGE_VERSION
export PACKAGE_VERSION

rm -rf dist
make man
# A checkout and an archive of the source differ in one line. LDFLAGS replaces its value.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
sed 's/^var version = .*/var version string/' cmd/floeberg/version.go >"$work/version.go"
echo "{\"Replace\": {\"$PWD/cmd/floeberg/version.go\": \"$work/version.go\"}}" >"$work/overlay.json"

# The man pages and the completion are the same on each platform.
mv dist/man "$work"
mkdir "$work/completion"
go build -tags "$tags" -o "$work/floeberg" ./cmd/floeberg
for shell in bash zsh fish; do
	"$work/floeberg" completion "$shell" >"$work/completion/floeberg.$shell"
done

for platform; do
	os=${platform%/*}
	export ARCH=${platform#*/}
	name=floeberg_${PACKAGE_VERSION}_${os}_$ARCH
	mkdir "dist/$name"
	deploy/package/manual.sh "dist/$name"
	cp deploy/systemd/floeberg{,-worker,-proxy}.service deploy/systemd/floeberg-proxy.path deploy/systemd/*-drop-in.conf deploy/package/{floeberg.toml,environment} "dist/$name"
	cp deploy/haproxy/haproxy.cfg deploy/keepalived/keepalived.conf deploy/prometheus/floeberg.rules.yml deploy/grafana/floeberg.json "dist/$name"
	if [ -n "${SOURCE_URL:-}" ]; then
		sed -i "s#file:///usr/share/doc/floeberg#$SOURCE_URL#" "dist/$name/floeberg.rules.yml"
	fi
	cp -r "$work"/{man,completion} "dist/$name"
	[ ! -e LICENSE ] || cp LICENSE "dist/$name"
	GOOS=$os GOARCH=$ARCH go build -tags "$tags" -overlay "$work/overlay.json" -ldflags "$LDFLAGS -buildid=" -o "dist/$name/floeberg" ./cmd/floeberg
	find "dist/$name" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +

	cd dist
	tar --sort=name --owner=0 --group=0 --numeric-owner --format=ustar -c "$name" | gzip -n >"$name.tar.gz"
	"$bom" bin -json -std -noserial -notimestamp -version "$VERSION" -output "$name.cdx.json" "$name/floeberg"
	if [ "$os" = linux ]; then
		for format in deb rpm; do
			(cd "$name" && "$nfpm" package --config ../../deploy/package/nfpm.yaml --packager "$format" --target "../$name.$format")
		done
	fi
	rm -r "$name"
	cd ..
done
cd dist
sha256sum -- * >SHA256SUMS
