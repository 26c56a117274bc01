#!/usr/bin/env bash
# Builds a Go program from source, outside of the checkout, and prints its path:
# gotool.sh NAME PACKAGE VERSION. If it is installed already, it only prints the path.
# Instead of a version, it takes a Go file with the constant Version, and instead of a package the folder of a module.
set -euo pipefail

name=$1 package=$2 version=$3
[ -f "$version" ] && version=$(sed -n 's/^const Version = "\(v[^"]*\)"$/\1/p' "$version")
[ -n "$version" ] || { echo "gotool.sh: no constant Version in $3" >&2; exit 1; }

folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/$name-$version
binary=$folder/$(basename "$package")

# Several tests may ask for it at the same time: the first one builds it.
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
if [ ! -x "$binary" ]; then
	echo "building $name $version in $folder (takes some minutes)" >&2
	build=$(mktemp -d)
	trap 'rm -rf "$build"' EXIT
	# In a module of its own: go install refuses modules with a replace directive, such as Dex's.
	(
		# With the caller's flags, the build reuses the packages that the caller has compiled.
		export GOOS='' GOARCH='' GOFLAGS="${GOFLAGS:-} -mod=mod" GOWORK=off CGO_ENABLED=0
		if [ -d "$package" ]; then
			cd "$package"
			package=.
		else
			cd "$build"
			go mod init tool
			go get "$package@$version"
		fi
		go build -trimpath -ldflags='-s -w' -o "$build/program" "$package"
	) >&2
	mkdir -p "$folder"
	mv -f "$build/program" "$binary.new" # this may copy
	mv -f "$binary.new" "$binary"
fi
echo "$binary"
