#!/usr/bin/env bash
# Copies the manual into a directory: manual.sh DIR. Links to other files of the source then lead to the web.
set -euo pipefail
to=$(realpath "$1")
cd "$(dirname "$0")/../.."
web=https://github.com/floeberg/floeberg/blob/main

mkdir -p "$to/docs"
cp README.md CHANGELOG.md "$to"
find docs -type f ! -name '*.go' -exec cp -t "$to/docs" {} +
sed -i -E "s#\]\((deploy/|test/|(CONTRIBUTING|DESIGN)\.md)#]($web/\1#g" "$to"/{README,CHANGELOG}.md
sed -i -E "s#\]\(\.\./([a-z]|DESIGN)#]($web/\1#g" "$to"/docs/*.md
