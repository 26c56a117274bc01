#!/usr/bin/env bash
# Installs fake-gcs-server, an emulator of Google Cloud Storage, and prints its path.
exec "$(dirname "$0")/gotool.sh" fake-gcs-server github.com/fsouza/fake-gcs-server "$(dirname "$0")/../servers/gcsserver/server.go"
