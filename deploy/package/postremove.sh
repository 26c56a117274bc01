#!/bin/sh
# Removes the configuration and the user when a deb is purged. Data and keys are never removed. The user stays with
# them: otherwise the next new user would get its number, and with it these files.
[ "$1" = purge ] || exit 0
rm -f /etc/floeberg/floeberg.toml /etc/floeberg/environment
rmdir /etc/floeberg 2>/dev/null
kept=
for folder in /var/lib/floeberg /etc/floeberg; do
	[ -n "$(ls -A "$folder" 2>/dev/null)" ] || continue
	echo "floeberg: $folder is not empty and was kept, with the user floeberg; delete both if you don't need the data and keys" >&2
	kept=yes
done
[ -n "$kept" ] || ! id floeberg >/dev/null 2>&1 || userdel floeberg
