#!/usr/bin/env bash
# Prints the path of docker-compose. If it is not installed, conda-forge's is installed with micromamba.
set -euo pipefail

command -v docker-compose && exit
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/docker-compose-5.1.4
[ -x "$folder/bin/docker-compose" ] || "$(dirname "$0")/conda.sh" "$folder" docker-compose=5.1.4
echo "$folder/bin/docker-compose"
