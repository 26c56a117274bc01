#!/usr/bin/env bash
# Installs conda-forge's Docker Compose and prints its path.
set -euo pipefail

version=2.40.1 # Compose 5 refuses the buildx of Debian 13
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/docker-compose-$version

mkdir -p "$(dirname "$folder")"
exec 8>"$folder.lock"
flock 8
[ -x "$folder/bin/docker-compose" ] || "$(dirname "$0")/conda.sh" "$folder" "docker-compose=$version"
echo "$folder/bin/docker-compose"
