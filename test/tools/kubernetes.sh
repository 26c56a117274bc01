#!/usr/bin/env bash
# Installs conda-forge's Kubernetes with kubectl, etcd and CoreDNS, and prints the folder that has the programs.
set -euo pipefail

version=1.34.3
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/kubernetes-cluster-$version

mkdir -p "$(dirname "$folder")"
exec 8>"$folder.lock"
flock 8
[ -x "$folder/bin/kubelet" ] || "$(dirname "$0")/conda.sh" "$folder" kubernetes-{server,node,client}="$version" etcd=3.4.16 coredns=1.8.4
echo "$folder/bin"
