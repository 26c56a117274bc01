#!/usr/bin/env bash
# Installs conda-forge's Helm and prints its path.
set -euo pipefail

version=4.2.0
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/helm-$version

mkdir -p "$(dirname "$folder")"
exec 8>"$folder.lock"
flock 8
[ -x "$folder/bin/helm" ] || "$(dirname "$0")/conda.sh" "$folder" "kubernetes-helm=$version"
echo "$folder/bin/helm"
