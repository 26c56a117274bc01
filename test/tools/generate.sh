#!/usr/bin/env bash
# Generates the Go code of all .proto and .templ files of the module. With --check it only
# compares the committed files with what it would generate.
set -euo pipefail
cd "$(dirname "$0")/../.."

templ=$(test/tools/templ.sh)
"$templ" generate -path ui -log-level warn ${1:+-check}
mapfile -t sources < <(find . -name '*.proto' -not -path './bin/*' | sed 's|^\./||' | sort)
CGO_ENABLED=0 go run ./test/tools/protoc ${1:+-check} "${sources[@]}"
