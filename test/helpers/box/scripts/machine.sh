#!/usr/bin/env bash
# Process 1 of a machine: machine.sh NAME DEBIAN BOX-DIRECTORY TOOLS NAMESERVER HOST-DIRECTORY...
# The box's directory and the tools keep their paths. Each HOST-DIRECTORY is read-only below /host.
set -euo pipefail
: "${HIERARCHIES:?run this script through isolate.sh}"
name=$1 debian=$2 box=$3 tools=$4 nameserver=$5
shift 5

disk=$box/machines/$name
rm -rf "$disk/work"
mkdir -p "$disk"/{upper,work,root,lib}
# Unless it is volatile, an overlay syncs the whole disk of the host when it ends.
mount -t overlay -o "lowerdir=$debian,upperdir=$disk/upper,workdir=$disk/work,volatile" overlay "$disk/root"
cd "$disk/root"
mkdir -p proc sys dev run tmp root var/{lib,log,tmp} old ".$box" ".$tools"
mount --bind "$disk/lib" var/lib # the runtimes can't put their overlays on an overlay
mount --bind "$box" ".$box"
mount --bind -o ro "$tools" ".$tools"
for directory; do
	mkdir -p "host$directory"
	mount --bind -o ro "$directory" "host$directory"
done

# The scripts of the packages have not run.
for link in ip{,6}tables{,-save,-restore}; do
	ln -sf xtables-nft-multi "usr/sbin/$link"
done
if [ ! -L var/run ]; then
	rm -rf var/run
	ln -s /run var/run
fi
rm -f etc/resolv.conf
echo "nameserver $nameserver" >etc/resolv.conf
echo "127.0.0.1 localhost $name" >etc/hosts
echo 'root:x:0:0::/root:/bin/bash' >etc/passwd
echo 'root:x:0:' >etc/group
md5sum <<<"$name" | cut -c -32 >etc/machine-id
hostname "$name"

mount -t proc proc proc
bash "$(dirname "$0")/mount.sh" .

mount -t tmpfs -o mode=755 dev dev
cp -a /dev/{null,zero,full,random,urandom,tty,fd,stdin,stdout,stderr} dev
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
mount -t tmpfs shm dev/shm
ln -s pts/ptmx dev/ptmx
mkfifo dev/kmsg

# A kubelet requires these global settings. It reads plain files in their place, and the kernel's values stay.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
	kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
	file=$(mktemp -p run)
	echo "${setting#*=}" >"$file"
	mount --bind "$file" "proc/sys/${setting%=*}"
done
echo 1 >proc/sys/net/ipv4/ip_forward

pivot_root . old
cd /
PATH=/usr/sbin:/usr/bin
umount --lazy /old
mount --make-rshared /
echo ready
exec catatonit -P
