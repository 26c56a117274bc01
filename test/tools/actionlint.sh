#!/usr/bin/env bash
# Installs conda-forge's actionlint and prints its path.
set -euo pipefail

version=1.7.12
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/actionlint-$version
[ -x "$folder/bin/actionlint" ] || "$(dirname "$0")/conda.sh" "$folder" "actionlint=$version"
echo "$folder/bin/actionlint"
