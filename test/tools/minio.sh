#!/usr/bin/env bash
# Installs MinIO, an S3 server with a Security Token Service, and prints its path. It takes the
# program on PATH if there is one, then conda-forge's, and otherwise builds it from source.
set -euo pipefail

here=$(dirname "$0")
version=$(sed -n 's/^const Version = "\(v[^"]*\)"$/\1/p' "$here/../servers/minioserver/server.go")
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/minio-$version

mkdir -p "$folder"
exec 8>"$folder/lock"
flock 8
if [ ! -x "$folder/minio" ]; then
	if found=$(command -v minio); then
		ln -sf "$found" "$folder/minio"
	elif command -v micromamba >/dev/null &&
		micromamba create -y -q -p "$folder/conda" -c conda-forge minio-server=2025.01.20.14.49.07 >&2; then
		ln -sf "$folder/conda/bin/minio" "$folder/minio"
	else
		"$here/gotool.sh" minio github.com/minio/minio "$version" >&2
	fi
fi
echo "$folder/minio"
