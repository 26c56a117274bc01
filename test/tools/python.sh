#!/usr/bin/env bash
# Creates the Python environment of requirements files, outside of the checkout, and prints
# the path of its interpreter: python.sh REQUIREMENTS…. The folder's name has the hash of the
# requirements, so a second run returns at once. PYTHON selects another interpreter than that of .python-version.
set -euo pipefail

[ $# -gt 0 ] || { echo "usage: python.sh REQUIREMENTS…" >&2; exit 1; }
tools=${FLOEBERG_TOOLS:-$HOME/.cache/floeberg-tools}
here=$(dirname "$0")
name=python$(<"$here/../../.python-version")
install=$here/apt.sh

# A version manager, such as pyenv, only finds .python-version from within the checkout.
interpreter() { (cd "$here" && "${PYTHON:-$name}" -c 'import sys; print(sys.executable)'); }
python=$(interpreter) || { "$install" "$name" "$name-venv"; python=$(interpreter); }

hash=$({ cat "$@"; "$python" -V; } | sha256sum | cut -c1-16)
folder=$tools/python-$hash
mkdir -p "$tools"

# Several tests may ask for it at the same time: the first one creates it.
exec 9>"$folder.lock"
flock 9
if [ ! -x "$folder/bin/python" ] || [ ! -e "$folder/complete" ]; then
	echo "creating the Python environment $folder" >&2
	rm -rf "$folder"
	"$python" -m venv "$folder" >&2 || { rm -rf "$folder"; "$install" "$name-venv"; "$python" -m venv "$folder" >&2; }
	"$folder/bin/python" -m pip install --quiet --disable-pip-version-check --no-input --only-binary :all: "${@/#/--requirement=}" >&2
	touch "$folder/complete"
fi
echo "$folder/bin/python"
