#!/usr/bin/env bash
# Checks for a C compiler, which only the race detector needs. If there is none, apt.sh installs one or says how to.
set -euo pipefail

command -v gcc >/dev/null || command -v clang >/dev/null || "$(dirname "$0")/apt.sh" gcc libc6-dev
