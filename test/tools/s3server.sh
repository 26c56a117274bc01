#!/usr/bin/env bash
# Installs VersityGW, an S3 server, and prints its path.
exec "$(dirname "$0")/gotool.sh" versitygw github.com/versity/versitygw/cmd/versitygw "$(dirname "$0")/../servers/s3server/server.go"
