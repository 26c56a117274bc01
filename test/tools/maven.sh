#!/usr/bin/env bash
# Downloads the jars that a pom lists, outside of the checkout, and prints their folder:
# maven.sh POM. The folder's name has the hash of the list, so a second run returns at once. It needs Maven 3.10.
set -euo pipefail

list=${1:?usage: maven.sh POM}
tools=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}
folder=$tools/jars-$(sha256sum <"$list" | cut -c1-16)
mkdir -p "$tools"

# Several tests may ask for them at the same time: the first one downloads them.
exec 9>"$folder.lock"
flock 9
if [ ! -e "$folder/complete" ]; then
	java=$("$(dirname "$0")/java.sh")
	export JAVA_HOME=${java%/bin/java}
	version=$(mvn --batch-mode --quiet --version) || version=0
	if ! printf '3.10\n%s\n' "$version" | sort --version-sort --check=quiet; then
		echo 'missing on this machine: Maven 3.10 or later. See https://maven.apache.org/install.html' >&2
		exit 1
	fi
	echo "downloading the jars of $list to $folder" >&2
	rm -rf "$folder"
	mvn --batch-mode --quiet --no-transfer-progress -Dstyle.color=never --file "$list" dependency:copy-dependencies "-DoutputDirectory=$folder" >&2
	touch "$folder/complete"
fi
echo "$folder"
