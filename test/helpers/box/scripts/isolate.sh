#!/usr/bin/env bash
# Runs a command as process 1 of new namespaces and cgroups: isolate.sh PID-FILE REMOVE COMMAND...
# When standard input ends, it kills all their processes, and removes the cgroups and the path REMOVE.
# So it also cleans up after a killed test.
set -euo pipefail
pid_file=$1 remove=$2
shift 2

groups=()
clean_up() {
	trap '' PIPE
	set +e
	jobs -pr | xargs -r kill -KILL
	wait 2>/dev/null
	local group deadline=$((SECONDS + 120))
	for group in "${groups[@]}"; do
		until find "$group" -depth -type d -delete 2>/dev/null; do
			[ $SECONDS -lt $deadline ] || { echo "processes remain in $group" >&2; exit 1; }
			sleep 0.1
		done
	done
	rm -rf --one-file-system "$remove" || exit
}
trap clean_up EXIT

if [ ! -e /sys/fs/cgroup/memory/tasks ]; then
	echo 'the tests with containers need cgroups v1; boot with systemd.unified_cgroup_hierarchy=0' >&2
	exit 1
fi
name=floeberg-test-$(</proc/sys/kernel/random/uuid)
export HIERARCHIES=
while IFS=: read -r _ controllers path; do
	mount=/sys/fs/cgroup/${controllers#name=}
	[ -e "$mount/tasks" ] || continue
	HIERARCHIES+=" $controllers"
	group=$mount$path/$name
	mkdir "$group"
	groups+=("$group")
	if [ -e "$group/cpuset.cpus" ]; then
		cat "$group/../cpuset.cpus" >"$group/cpuset.cpus"
		cat "$group/../cpuset.mems" >"$group/cpuset.mems"
		echo 1 >"$group/cgroup.clone_children"
	fi
	if [ -e "$group/cpu.shares" ]; then
		echo 4096 >"$group/cpu.shares" # by default, the whole group has the weight of one process
	fi
done </proc/self/cgroup

(
	for group in "${groups[@]}"; do
		echo 0 >"$group/cgroup.procs"
	done
	echo $BASHPID >"$pid_file"
	exec unshare --net --mount --pid --ipc --uts --cgroup --fork --kill-child --mount-proc "$@"
) </dev/null &
cat <&0 >/dev/null &
wait -n
