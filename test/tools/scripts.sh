#!/usr/bin/env bash
# Checks all Python and shell files, and the types of the Python files that are not tests.
set -euo pipefail
cd "$(dirname "$0")/../.."

shellcheck=$(test/tools/shellcheck.sh)
python=$(test/tools/python.sh test/tools/requirements.txt)
# The programs in deploy/ import PyIceberg, so mypy looks for its types there.
pyiceberg=$(test/tools/python.sh test/conformance/pyiceberg/requirements.txt)

# Some scripts have no extension.
mapfile -t shell < <({
	git ls-files '*.sh'
	git grep -nIE '^#!.*[/ ](ba|da)?sh( |$)' | sed -nE 's/^([^:]+):1:.*/\1/p'
} | sort -u)
mapfile -t typed < <(git ls-files '*.py' ':!test/' ':!*/testdata/*')

status=0
"$shellcheck" "${shell[@]}" || status=1
"$python" -m ruff check --no-cache . || status=1
"$python" -m ruff format --no-cache --check . || status=1
"$python" -m mypy --strict --cache-dir /dev/null --python-executable "$pyiceberg" "${typed[@]}" || status=1
exit $status
