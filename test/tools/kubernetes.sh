#!/usr/bin/env bash
# Prints the folder that has etcd, kube-apiserver, kube-controller-manager and kubectl. They are conda-forge's, installed
# with micromamba: building them takes many minutes.
set -euo pipefail

version=1.34.3
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/kubernetes-$version
[ -x "$folder/bin/kubectl" ] || "$(dirname "$0")/conda.sh" "$folder" "kubernetes-server=$version" "kubernetes-client=$version" etcd
echo "$folder/bin"
