#!/usr/bin/env bash
# Shortens the output of go test -v for several packages: go test -v PACKAGE... | quiet.sh
# Of the tests that passed, it keeps only the times of the slow ones, which .ci/run ranks.
exec awk '
function top(name) { sub(/\/.*/, "", name); return name }
function flush(   i) {
	for (i = 0; i < count; i++) if (!(owner[i] in passed)) print line[i]
	count = 0; current = ""; split("", passed)
	fflush()
}
BEGIN { count = 0 }
/^=== [A-Z]+ / { current = top($3); if ($2 == "RUN" || $2 == "PAUSE") next }
/^ *--- (PASS|SKIP): / {
	if (/^-/) passed[$3] = 1
	current = ""
	if (substr($NF, 2) + 0 < 5) next
}
/^ *--- FAIL: |^panic: |^fatal error: |^WARNING: DATA RACE/ { current = "" }
/^PASS$|\[no test files\]$/ { next }
/^(ok|FAIL) *\t/ { flush(); print; fflush(); next }
{ owner[count] = current; line[count++] = $0 }
END { flush() }'
