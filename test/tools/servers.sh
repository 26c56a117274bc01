#!/usr/bin/env bash
# Prints the product's packages that have a test which starts a server. make test skips those tests.
set -euo pipefail
cd "$(dirname "$0")/../.."

go list -f '{{.ImportPath}} {{join .TestImports " "}} {{join .XTestImports " "}}' ./... |
	awk '$1 !~ /\/floeberg\/test\// && /\/test\/servers\/(s3server|oidcserver)( |$)/ { print $1 }'
