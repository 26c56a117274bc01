#!/usr/bin/env bash
# Mounts the kernel's file systems below a root directory: mount.sh ROOT
# Only the settings of the own network and the own cgroups are writable.
set -euo pipefail
: "${HIERARCHIES:?run this script through isolate.sh}"
cd "$1"

mount -n -t tmpfs -o mode=755 run run
mount -t sysfs -o ro sys sys
mount -t tmpfs -o mode=755 cgroup sys/fs/cgroup
for controllers in $HIERARCHIES; do
	name=${controllers#name=}
	mkdir "sys/fs/cgroup/$name"
	mount -t cgroup -o "${controllers/#name=/none,name=}" cgroup "sys/fs/cgroup/$name"
done
mount --bind proc/sys proc/sys
mount --bind proc/sys/net proc/sys/net
mount -o remount,bind,ro proc/sys
