#!/usr/bin/env bash
# Prints the arguments for go test that select the tests that use test/helpers/long. It fails if another function uses that
# package, because no target would run its long form.
set -euo pipefail
cd "$(dirname "$0")/../.."

mapfile -t files < <(git grep --untracked -lF "\"$(go list -m)/test/helpers/long\"" -- '*.go')
tests=$(awk '
	/^func / { name = $2; sub(/\(.*/, "", name) }
	/(^|[^A-Za-z0-9_.])long\.(Only|Size|Subtests|UnderRace)[[(]/ {
		if (name !~ /^Test/ || name == "TestMain") {
			print FILENAME ":" FNR ": use test/helpers/long only in the body of a Test function" >"/dev/stderr"
			status = 1
		} else if (!/long\.UnderRace/) print name, FILENAME # make long runs all of make race anyway
	}
	/^}/ { name = "" }
	END { exit status }' "${files[@]}")
echo "-run ^($(cut -d ' ' -f 1 <<<"$tests" | sort -u | paste -sd '|'))\$"
sed -E 's|^[^ ]+ (.*)/[^/]+$|./\1|' <<<"$tests" | sort -u
