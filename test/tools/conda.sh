#!/usr/bin/env bash
# Installs packages of conda-forge into a folder: conda.sh FOLDER PACKAGE... It needs micromamba, but no root.
set -euo pipefail

folder=$1
shift
if ! command -v micromamba >/dev/null; then
	echo "missing on this machine: micromamba, to install $* from conda-forge. See https://mamba.readthedocs.io" >&2
	exit 1
fi
micromamba create -y -q -p "$folder" -c conda-forge "$@" >&2
