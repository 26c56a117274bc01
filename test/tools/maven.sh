#!/usr/bin/env bash
# Downloads the jars that a pom lists, outside of the checkout, and prints their folder:
# maven.sh POM. The folder's name has the hash of the list, so a second run returns at once.
# If Maven or Java 17 or later is missing, apt.sh installs it or says how to.
set -euo pipefail

list=${1:?usage: maven.sh POM}
tools=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}
install=$(dirname "$0")/apt.sh

# java_version prints Java's major version, or 0 if it is missing.
java_version() {
	local version
	version=$(java -XX:-UsePerfData -version 2>&1 | sed -nE 's/.* version "([0-9]+).*/\1/p' | head -n 1) || true
	echo "${version:-0}"
}

if [ "$(java_version)" -lt 17 ]; then
	# Which version is the default differs by distribution.
	"$install" openjdk-17-jre-headless || "$install" default-jre-headless
	if [ "$(java_version)" -lt 17 ]; then
		echo "maven.sh: needs Java 17 or later in the PATH; found version $(java_version)" >&2
		exit 1
	fi
fi

folder=$tools/jars-$(sha256sum <"$list" | cut -c1-16)
mkdir -p "$tools"

# Several tests may ask for them at the same time: the first one downloads them.
exec 9>"$folder.lock"
flock 9
if [ ! -e "$folder/complete" ]; then
	command -v mvn >/dev/null || "$install" maven
	echo "downloading the jars of $list to $folder" >&2
	rm -rf "$folder"
	mvn --batch-mode --quiet --no-transfer-progress -Dstyle.color=never --file "$list" dependency:copy-dependencies "-DoutputDirectory=$folder" >&2
	touch "$folder/complete"
fi
echo "$folder"
