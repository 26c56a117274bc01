#!/usr/bin/env bash
# Prints the path of HAProxy. If it is missing, apt.sh installs it or says how to.
set -euo pipefail

export PATH=$PATH:/usr/sbin:/usr/local/sbin # often only in root's PATH
command -v haproxy >/dev/null || "$(dirname "$0")/apt.sh" haproxy
command -v haproxy
