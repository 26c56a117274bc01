#!/usr/bin/env bash
# Process 1 of a box: box.sh ADDRESS
set -euo pipefail
address=$1

resolver=$(realpath -m /etc/resolv.conf)
bash "$(dirname "$0")/mount.sh" /
printf 'nameserver %s\nsearch cluster.local\noptions ndots:3\n' "$address" >/run/box.resolv.conf
if [[ $resolver == /run/* ]]; then
	install -D -m 644 /run/box.resolv.conf "$resolver"
else
	mount --bind /run/box.resolv.conf "$resolver"
fi
echo "127.0.0.1 localhost $HOSTNAME" >/run/box.hosts
mount --bind /run/box.hosts /etc/hosts

ip link set lo up
# Without a fixed MAC, the bridge takes that of a machine and loses it with the machine.
ip link add lan address 02:00:00:00:00:01 up type bridge
ip address add "$address/24" dev lan

echo ready
sleep infinity &
wait # also reaps orphans
