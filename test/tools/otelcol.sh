#!/usr/bin/env bash
# Builds an OpenTelemetry Collector, and prints its path.
exec "$(dirname "$0")/gotool.sh" otelcol "$(dirname "$0")/../servers/otelcol/collector" "$(dirname "$0")/../servers/otelcol/server.go"
