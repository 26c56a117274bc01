#!/usr/bin/env bash
# Prints the test files that go test compiles, relative to the module: testfiles.sh [-tags TAGS] PACKAGE...
set -euo pipefail

go list -f '{{range .TestGoFiles}}{{$.ImportPath}}/{{println .}}{{end}}{{range .XTestGoFiles}}{{$.ImportPath}}/{{println .}}{{end}}' "$@" |
	sed "s|^$(go list -m)/||"
