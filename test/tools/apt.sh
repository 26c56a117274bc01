#!/usr/bin/env bash
# apt.sh PACKAGE... installs packages of the system, if INSTALL_PACKAGES=yes allows it. Otherwise it fails and prints the command.
# apt.sh --unpack FOLDER PACKAGE... only puts their files into a folder. That does not change the system and needs no root.
set -euo pipefail

if [ "$1" != --unpack ]; then
	if [ "${INSTALL_PACKAGES:-}" != yes ] || [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
		echo "missing on this machine: $*. On Debian, run: sudo apt-get install $*" >&2
		echo "(As root on Debian, INSTALL_PACKAGES=yes lets the tests install what they need.)" >&2
		exit 1
	fi
	apt-get update -qq >&2
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$@" >&2
	exit
fi

folder=$2
shift 2
command -v apt-get >/dev/null || { echo "missing on this machine: $*. Without apt-get, install it by hand." >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Only root can update the system's lists of packages, so these are in a folder of their own.
chmod 755 "$work" # root downloads them as the user _apt
mkdir -p "$work/lists/partial"
apt=(apt-get -qq -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work")
"${apt[@]}" update >&2
(cd "$work" && "${apt[@]}" download "$@") >&2
for package in "$work"/*.deb; do
	dpkg-deb -x "$package" "$folder"
done
