#!/usr/bin/env bash
# Copies the manual into a directory: manual.sh DIR
# Links to other files of the source lead to SOURCE_URL. Without that variable, they become the files' paths.
set -euo pipefail
to=$(realpath "$1")
cd "$(dirname "$0")/../.."

replacement='\1 (\2 in the source)'
if [ -n "${SOURCE_URL:-}" ]; then
	replacement="[\1]($SOURCE_URL/\2)"
fi

mkdir -p "$to/docs"
cp README.md CHANGELOG.md "$to"
find docs -type f ! -name '*.go' -exec cp -t "$to/docs" {} +
sed -i -E "s#\[([^][]*)\]\(((deploy/|test/|CONTRIBUTING|DESIGN)[^)]*)\)#$replacement#g" "$to"/{README,CHANGELOG}.md
sed -i -E "s#\[([^][]*)\]\(\.\./(([a-z]|DESIGN)[^)]*)\)#$replacement#g" "$to"/docs/*.md
