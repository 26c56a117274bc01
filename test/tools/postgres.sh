#!/usr/bin/env bash
# Prints the directory with PostgreSQL's server programs. If they are missing, apt.sh installs them or says how to.
set -euo pipefail

# Debian keeps them out of the PATH.
find_initdb() { compgen -G '/usr/lib/postgresql/*/bin/initdb' || command -v initdb; }

find_initdb >/dev/null || "$(dirname "$0")/apt.sh" postgresql
dirname "$(find_initdb | tail -n 1)"
