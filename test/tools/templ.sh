#!/usr/bin/env bash
# Installs the generator for .templ files, of the version in go.mod, and prints its path.
cd "$(dirname "$0")/../.." || exit
exec test/tools/gotool.sh templ github.com/a-h/templ/cmd/templ "$(go list -m -f '{{.Version}}' github.com/a-h/templ)"
