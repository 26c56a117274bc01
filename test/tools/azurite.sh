#!/bin/sh
# Installs Azurite, an emulator of Azure's Blob Service, outside of the checkout, and prints
# the path of its program. test/servers/azurite/package-lock.json pins it. It needs Node.js and npm.
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
lock=$here/../servers/azurite/package-lock.json
sum=$(sha256sum "$lock" | cut -c 1-16)

tools=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}
folder=$tools/azurite-$sum
program=$folder/node_modules/azurite/dist/src/blob/main.js

if [ ! -f "$program" ]; then
	for needed in node npm; do
		if ! command -v "$needed" >/dev/null; then
			echo "azurite.sh: $needed is missing; install Node.js 26 or later" >&2
			exit 1
		fi
	done
	echo "installing Azurite to $folder (the first time takes a minute)" >&2
	mkdir -p "$tools"
	# Install it elsewhere and move it when it is complete, so that an interrupted run, or two
	# at a time, leave nothing incomplete.
	build=$(mktemp -d "$tools/.azurite.XXXXXX")
	trap 'rm -rf "$build"' EXIT
	trap 'exit 1' HUP INT TERM
	cp "$lock" "$here/../servers/azurite/package.json" "$build/"
	# The packages work without their install scripts.
	(cd "$build" && npm ci --engine-strict --omit=dev --ignore-scripts --no-audit --no-fund --no-update-notifier >&2)
	rm -rf "$folder"
	mv "$build" "$folder"
fi
echo "$program"
