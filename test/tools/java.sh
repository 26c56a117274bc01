#!/usr/bin/env bash
# Prints the path of java from a development kit of version 25, or of another one for an engine that can't run on 25: java.sh [VERSION].
# If the machine has none, it installs conda-forge's outside of the checkout.
set -euo pipefail

version=${1:-25}
folder=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}/java-$version

# pick prints the first java that fits, without links, so that its grandparent is JAVA_HOME.
pick() {
	local java home
	for java in "$(command -v java || true)" "${JAVA_HOME:-}"/bin/java /usr/lib/jvm/*/bin/java "$folder/bin/java"; do
		[ -x "$java" ] || continue
		java=$(readlink -f "$java")
		home=${java%/bin/java}
		if [ -x "$home/bin/javac" ] && grep -qsE "^JAVA_VERSION=\"${version}[.\"]" "$home/release"; then
			echo "$java"
			return
		fi
	done
	return 1
}

pick && exit
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
[ -x "$folder/bin/java" ] || "$(dirname "$0")/conda.sh" "$folder" "openjdk=$version"
pick
