#!/bin/sh
# The first process of a light machine. Its root is the host's, read-only, below a layer in memory.
# The kernel's command line sets: name, number, and shared, the directory that the machine shares with the host.
set -e
: "${name:?}" "${number:?}" "${shared:?}"
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root TMPDIR=/tmp
mount -t proc none /proc
mount -t tmpfs none /run
insmod "/usr/lib/uml/modules/$(uname -r)/kernel/fs/overlayfs/overlay.ko"
mkdir /run/upper /run/work /run/new
mount -t overlay -o lowerdir=/,upperdir=/run/upper,workdir=/run/work none /run/new
cd /run/new
mount --move /dev dev
mount --move /proc proc
mount -t sysfs none sys
pivot_root . mnt
cd /
umount --lazy /mnt

mount -t tmpfs none /run
mkdir -p /run/lock /dev/shm /dev/pts /lib/modules
mount -t tmpfs none /dev/shm
mount -t devpts none /dev/pts
mount --bind /usr/lib/uml/modules /lib/modules
ln -s /proc/self/fd /dev/fd
ln -s fd/0 /dev/stdin
# The new mount API has no unnamed options.
LIBMOUNT_FORCE_MOUNT2=always mount -t hostfs -o "$shared" none "$shared"
# As systemd does.
mount --make-rshared /
# RNDADDENTROPY: without a seed, the first programs that need random numbers wait.
perl -0777 -ne 'open R, "/dev/random" and ioctl R, 0x40085203, $s = pack "i i/a*", 512, $_ or die $!' "$shared/$name/seed"

hostname "$name"
cp --remove-destination "$shared/hosts" "$shared/resolv.conf" /etc
echo "10.77.0.$number $name" >>/etc/hosts
{
    echo "link set lo up"
    for nic in 0 1 2; do
        [ ! -e "/sys/class/net/vec$nic" ] || echo "link set vec$nic name eth$nic"
        echo "addr add 10.$((77 + nic)).0.$number/24 dev eth$nic"
        echo "link set eth$nic up"
    done
} | ip -batch -
perl "$shared/$name/remote.pl" serve "10.79.0.$number:7000" &
wait
