#!/usr/bin/env bash
# Tests the packages that differ from a commit, and then the packages that depend on them: check.sh COMMIT TAG,TAG... GO-TEST...
set -euo pipefail
cd "$(dirname "$0")/../.."

base=$1 tags=$2
shift 2
changed=$(git diff --name-only --no-renames "$base" -- && git ls-files --others --exclude-standard)
mapfile -t files <<<"$changed"

groups=$(go run ./test/tools/findtests affected "${files[@]}")
if [ -z "$groups" ]; then
	echo 'No untagged test depends on a changed file.'
else
	while read -ra packages; do
		"$@" -short -failfast "${packages[@]}" </dev/null | test/tools/quiet.sh
	done <<<"$groups"
fi

# go vet also finds the compile errors in tagged files. It comes last, because its first run analyses all dependencies.
all=$(go list -tags "$tags" ./... | sed "s|^$(go list -m)|.|")
mapfile -t packages < <(sed -nE 's|^(.*)/[^/]*\.go$|./\1|p' <<<"$changed" | sort -u | grep -xF "$all")
if [ ${#packages[@]} -gt 0 ]; then
	go vet -tags "$tags" "${packages[@]}"
fi
echo 'make check passed. It runs no test with a build tag; make integration has those that need a server (test/README.md).'
