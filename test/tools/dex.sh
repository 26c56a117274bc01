#!/usr/bin/env bash
# Installs Dex, an OpenID Connect provider, and prints its path.
exec "$(dirname "$0")/gotool.sh" dex github.com/dexidp/dex/cmd/dex "$(dirname "$0")/../servers/dexserver/server.go"
