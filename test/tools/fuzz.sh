#!/usr/bin/env bash
# Runs each fuzz target of the module for a limited time: fuzz.sh [TIME]. TIME has one unit, as in 30s or 5m.
set -euo pipefail

each=${1:-30s}
# An interrupt ends each run. With -fuzztime, Go 1.26 sometimes reports its own deadline as a failure (go.dev/issue/75804).
interrupt="timeout --foreground --preserve-status --signal INT $each"
failed=0
while IFS=: read -r file line; do
	target=$(sed -E 's/^func (Fuzz[A-Za-z0-9_]+).*/\1/' <<<"$line")
	package=./$(dirname "$file")
	echo "== $package $target ($each)"
	# By default, Go may spend a minute on shrinking each input that adds coverage, which leaves no time to fuzz.
	go test -vet=off -run '^$' -fuzz "^$target\$" -exec "$interrupt" -fuzzminimizetime 100x "$package" || failed=1
done < <(grep -rHE --include='*_test.go' '^func Fuzz[A-Za-z0-9_]+\(' . | sed 's|^\./||')
exit $failed
