#!/usr/bin/env bash
# Installs conda-forge's etcd and prints its path.
set -euo pipefail

version=3.4.16
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/etcd-$version
[ -x "$folder/bin/etcd" ] || "$(dirname "$0")/conda.sh" "$folder" "etcd=$version"
echo "$folder/bin/etcd"
