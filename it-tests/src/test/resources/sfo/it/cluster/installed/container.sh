#!/bin/sh
# Boots a container in an appliance's namespaces and a new cgroup namespace. Ends when the container does.
#   container.sh HOME IMAGE ADDRESS CGROUP DISK [NSPAWN_OPTION...]    DISK is a link to a loop device, or empty
set -eu
home=$1 image=$2 address=$3 cgroup=$4 disk=$5
shift 5
name=${home##*/}
umask 022
cd "$home"

# Without "volatile", a power cut would flush the host's file system. It needs a new work directory for each mount.
rm -rf work block
mkdir -p changes work root block
mount -t overlay -o "lowerdir=$image,upperdir=changes,workdir=work,volatile" none root

mkdir -p root/var/log/journal
echo "$name" >root/etc/hostname
{ cat ../hosts && echo '10.77.0.254 chat.example.com smtp.example.com'; } >root/etc/hosts
# The system starts and stops its network itself, so that the order of the units matters.
printf 'auto eth0\niface eth0 inet static\n    address %s/24\n' "$address" >root/etc/network/interfaces
for nic in eth0 eth1; do
    ip address flush dev $nic
    ip link set $nic down
done

# Prints the number of a new loop device over a file, which stays attached as long as the appliance has power.
# A reused device keeps its I/O counters, and the agent would conclude that something has written to the disk since the boot.
attach_new_device() {
    for number in $(seq 1000 1099); do
        # LOOP_CTL_REMOVE, which leaves a device in use alone, and LOOP_CTL_ADD.
        perl -e 'open C, "/dev/loop-control"; $n = 0 + shift; ioctl C, 0x4C81, $n; exit !ioctl C, 0x4C80, $n' "$number" || continue
        losetup "/dev/loop$number" "$1" || continue
        setsid -f sleep infinity <"/dev/loop$number" >/dev/null
        losetup --detach "/dev/loop$number"
        echo "$number"
        return
    done
    echo "no free loop device from /dev/loop1000 to /dev/loop1099" >&2
    return 1
}

# Like a server, each container sees only its own devices: loop0 is its disk, and loop1 and loop2 are free.
# On the host, the free ones have numbers that follow from the disk's, so no two containers share one.
if [ -n "$disk" ]; then
    first=$(attach_new_device "$(losetup --noheadings --output BACK-FILE "$(readlink "$disk")")")
    inside=0
    for number in "$first" $((first + 100)) $((first + 200)); do
        if [ ! -b "/dev/loop$number" ]; then
            losetup --read-only "/dev/loop$number" "$image/usr/bin/true"
            losetup --detach "/dev/loop$number"
        fi
        ln -s "/sys/devices/virtual/block/loop$number" block/loop$inside
        set -- "$@" "--bind=/dev/loop$number:/dev/loop$inside"
        inside=$((inside + 1))
    done
    echo "L /dev/disk/by-id/${disk##*/} - - - - /dev/loop0" >root/etc/tmpfiles.d/disk.conf
fi
printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Service]' Type=oneshot RemainAfterExit=yes \
    "ExecStart=/bin/mount --bind /mnt/$name/block /sys/block" >root/etc/systemd/system/own-disks.service
ln -sf ../own-disks.service root/etc/systemd/system/sysinit.target.wants/

# systemd-nspawn leaves out what a server has in /sys/fs.
[ ! -d /sys/fs/btrfs ] || set -- "$@" --bind-ro=/sys/fs/btrfs

mount -t cgroup2 none /sys/fs/cgroup
mkdir "$cgroup"
echo $$ >"$cgroup/cgroup.procs"
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=network SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
exec systemd-nspawn --quiet --boot --register=no --keep-unit --link-journal=no --resolv-conf=off --machine="$name" \
    --directory=root --network-namespace-path=/proc/1/ns/net --capability=CAP_NET_ADMIN,CAP_IPC_LOCK \
    --system-call-filter='pidfd_getfd open_by_handle_at' --bind=/dev/fuse --bind="${home%/*}:/mnt:norbind" "$@" </dev/null
