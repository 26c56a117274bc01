#!/usr/bin/env bash
# Prints the path of Chromium. If it is missing, apt.sh installs it or says how to.
set -euo pipefail

command -v chromium >/dev/null || "$(dirname "$0")/apt.sh" chromium
command -v chromium
