#!/usr/bin/env bash
# Installs conda-forge's Garage, an S3 server without a Security Token Service, and prints its path.
set -euo pipefail

version=$(sed -n 's/^const Version = "\([^"]*\)"$/\1/p' "$(dirname "$0")/../servers/garage/server.go")
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/garage-$version

mkdir -p "$(dirname "$folder")"
exec 8>"$folder.lock"
flock 8
[ -x "$folder/bin/garage" ] || "$(dirname "$0")/conda.sh" "$folder" "garage=$version"
echo "$folder/bin/garage"
