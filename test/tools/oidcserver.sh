#!/usr/bin/env bash
# Installs the OpenID Connect provider of zitadel/oidc and prints its path.
exec "$(dirname "$0")/gotool.sh" zitadel-oidc github.com/zitadel/oidc/v3/example/server "$(dirname "$0")/../servers/oidcserver/server.go"
