#!/usr/bin/env bash
# Installs conda-forge's golangci-lint and prints its path.
set -euo pipefail

version=2.12.2
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/golangci-lint-$version
[ -x "$folder/bin/golangci-lint" ] || "$(dirname "$0")/conda.sh" "$folder" "golangci-lint=$version"
echo "$folder/bin/golangci-lint"
