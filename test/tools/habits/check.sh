#!/usr/bin/env bash
# Lints the Go lines that were added or changed since this check exists, or since the commit BASE: check.sh TAG,TAG...
set -euo pipefail
cd "$(dirname "$0")/../../.."

if [ "$(git rev-parse --is-shallow-repository)" != false ]; then
	echo 'the lint of changed lines needs the whole history: run git fetch --unshallow' >&2
	exit 1
fi
base=${BASE:-$(git log --diff-filter=A --format=%H -1 -- test/tools/habits/rules.go)}

go mod download github.com/quasilyte/go-ruleguard/dsl
linter=$(test/tools/golangci-lint.sh)
"$linter" run --allow-parallel-runners --config test/tools/habits/golangci.yml --build-tags "$1" --new-from-rev "$base" ./...
