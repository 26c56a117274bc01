#!/usr/bin/env bash
# Installs conda-forge's SeaweedFS, an S3 server with a Security Token Service, and prints its path.
set -euo pipefail

version=$(sed -n 's/^const Version = "\([^"]*\)"$/\1/p' "$(dirname "$0")/../servers/seaweedfs/server.go")
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/seaweedfs-$version

mkdir -p "$(dirname "$folder")"
exec 8>"$folder.lock"
flock 8
[ -x "$folder/bin/weed" ] || "$(dirname "$0")/conda.sh" "$folder" "seaweedfs=$version"
echo "$folder/bin/weed"
