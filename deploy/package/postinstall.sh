#!/bin/sh
# dpkg keeps the owner of a directory that exists. The purge of older packages gave both directories to root, and left the
# files in them without an owner. The arguments are "configure" and no version when a deb is newly installed.
if [ "$1" = configure ] && [ -z "$2" ]; then
	if [ "$(stat -L -c %G /etc/floeberg)" = root ]; then
		chgrp floeberg /etc/floeberg
		find /etc/floeberg/ -nouser -exec chown -h floeberg {} +
		find /etc/floeberg/ -nogroup -exec chgrp -h floeberg {} +
	fi
	[ "$(stat -L -c %U /var/lib/floeberg)" != root ] || chown -R floeberg:floeberg /var/lib/floeberg/
	[ -e /etc/floeberg/floeberg.toml ] || install -m 0640 -g floeberg /usr/share/floeberg/floeberg.toml /etc/floeberg/
	[ -e /etc/floeberg/environment ] || install -m 0600 /usr/share/floeberg/environment /etc/floeberg/
fi

# Restarts the node and the worker after an upgrade if they are running. Nothing starts them after an installation.
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
systemctl try-restart floeberg.service || echo "floeberg: the node did not restart; see journalctl -u floeberg" >&2
systemctl try-restart floeberg-worker.service || echo "floeberg: the worker did not restart; see journalctl -u floeberg-worker" >&2
