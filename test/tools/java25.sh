#!/usr/bin/env bash
# Prints the path of java from a development kit of version 25 or later, which Trino needs. If the
# machine has none, it installs conda-forge's outside of the checkout.
set -euo pipefail

folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/java-25
for java in "$(command -v java || true)" "${JAVA_HOME:-}"/bin/java /usr/lib/jvm/*/bin/java "$folder/bin/java"; do
	if [ -x "$java" ] && [ -x "$(dirname "$(readlink -f "$java")")/javac" ] &&
		[ "$("$java" -version 2>&1 | sed -nE 's/.* version "([0-9]+).*/\1/p')" -ge 25 ]; then
		echo "$java"
		exit
	fi
done
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
[ -x "$folder/bin/java" ] || "$(dirname "$0")/conda.sh" "$folder" 'openjdk>=25'
echo "$folder/bin/java"
