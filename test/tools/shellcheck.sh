#!/usr/bin/env bash
# Installs conda-forge's ShellCheck and prints its path.
set -euo pipefail

version=0.11.0
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/shellcheck-$version
[ -x "$folder/bin/shellcheck" ] || "$(dirname "$0")/conda.sh" "$folder" "shellcheck=$version"
echo "$folder/bin/shellcheck"
