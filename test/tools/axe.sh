#!/bin/sh
# Installs axe-core, which checks the accessibility of web pages, outside of the checkout, and
# prints the path of its script. test/suites/console/axe/package-lock.json pins it. It needs npm.
set -eu

pins=$(CDPATH='' cd -- "$(dirname -- "$0")/../suites/console/axe" && pwd)
version=$(sed -n 's/.*"axe-core": "\(.*\)".*/\1/p' "$pins/package.json")
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/axe-$version

if [ ! -f "$folder/axe.min.js" ]; then
	mkdir -p "$folder"
	build=$(mktemp -d "$folder/.build.XXXXXX")
	trap 'rm -rf "$build"' EXIT
	cp "$pins/package.json" "$pins/package-lock.json" "$build/"
	(cd "$build" && npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier >&2)
	mv "$build/node_modules/axe-core/axe.min.js" "$folder/"
fi
echo "$folder/axe.min.js"
