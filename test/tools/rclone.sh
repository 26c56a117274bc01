#!/usr/bin/env bash
# Installs conda-forge's rclone, which copies buckets, and prints its path.
set -euo pipefail

version=1.73.3
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/rclone-$version

mkdir -p "$(dirname "$folder")"
exec 8>"$folder.lock"
flock 8
[ -x "$folder/bin/rclone" ] || "$(dirname "$0")/conda.sh" "$folder" "rclone=$version"
echo "$folder/bin/rclone"
