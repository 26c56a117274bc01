#!/usr/bin/env bash
# Runs a command in the namespaces and cgroups that isolate.sh made: enter.sh PID-FILE COMMAND...
set -euo pipefail
pid=$(<"$1")
shift

# shellcheck disable=SC2016 # the inner shell expands them
exec nsenter --target "$pid" --net --mount --ipc --uts --cgroup --pid="/proc/$pid/ns/pid_for_children" \
	/bin/sh -ec 'for group in /sys/fs/cgroup/*/cgroup.procs; do echo 0 >"$group"; done; exec "$@"' enter "$@"
