#!/usr/bin/env bash
# Builds golangci-lint and prints its path. It can only check code for the Go that has built it, or for an older one.
exec "$(dirname "$0")/gotool.sh" golangci-lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint v2.16.0
