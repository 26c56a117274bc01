#!/usr/bin/env bash
# Prints the packages with a file that differs from a commit, or is new: changed.sh COMMIT
set -euo pipefail
cd "$(dirname "$0")/../.."

{ git diff --name-only "$1"; git ls-files --others --exclude-standard; } |
	sed -E 's#/testdata/.*#/file#; s#/[^/]*$##' | sort -u |
	{ grep -xFf <(go list -f '{{.Dir}}' ./... | sed "s|^$PWD/||") || true; } | sed 's|^|./|'
