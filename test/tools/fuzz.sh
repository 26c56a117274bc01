#!/usr/bin/env bash
# Runs each fuzz target of the module for a limited time: fuzz.sh [TIME].
set -euo pipefail

each=${1:-30s}
failed=0
while IFS=: read -r file line; do
	target=$(sed -E 's/^func (Fuzz[A-Za-z0-9_]+).*/\1/' <<<"$line")
	package=./$(dirname "$file")
	echo "== $package $target ($each)"
	# By default, Go may spend a minute on shrinking each input that adds coverage, which leaves no time to fuzz.
	go test -vet=off -run '^$' -fuzz "^$target\$" -fuzztime "$each" -fuzzminimizetime 100x "$package" || failed=1
done < <(grep -rHE --include='*_test.go' '^func Fuzz[A-Za-z0-9_]+\(' . | sed 's|^\./||')
exit $failed
