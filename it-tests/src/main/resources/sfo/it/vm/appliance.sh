#!/bin/sh
# The first process of a machine: its root is the real machine's own, read-only, below a layer in memory. Words of the kernel's
# command line: appliance=NAME number=N home=FOLDER [zfs=FOLDER].
set -e
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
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

for word in $(cat /proc/cmdline); do
    case $word in appliance=* | number=* | home=* | zfs=*) eval "${word%%=*}=\${word#*=}" ;; esac
done
hostname "$appliance"
for folder in /run /dev/shm /dev/pts /lib/modules /var/lib/drbd "$home/data"; do mkdir -p "$folder"; done
mount -t tmpfs none /run
mount -t tmpfs none /dev/shm
mount -t tmpfs none /var/lib/drbd
mount -t devpts none /dev/pts
mount --bind /usr/lib/uml/modules /lib/modules
mkdir -p /run/lock /run/home
# what is written here is on the real machine
# The new mount API has no unnamed options.
LIBMOUNT_FORCE_MOUNT2=always mount -t hostfs -o "$home" none /run/home
printf '127.0.0.1 localhost\n10.77.0.11 a\n10.77.0.12 b\n10.77.0.50 client\n' >/etc/hosts
printf 'nameserver 127.0.0.1\noptions attempts:1 timeout:1\n' >/etc/resolv.conf
cp "$home/drbd.conf" /etc/drbd.conf
modprobe -a ext4 fuse macvlan loop
modprobe drbd
mount -t ext4 /dev/ubda "$home/data"
if [ -n "${zfs:-}" ]; then
    for module in spl zavl znvpair zunicode zlua zzstd icp zcommon zfs; do insmod "$zfs/modules/$module.ko"; done
    cp "$zfs"/sbin/* /sbin/
    cp -rT "$zfs/share" /usr/share/zfs
    cp -P "$zfs"/lib/* /usr/lib/x86_64-linux-gnu/
    ldconfig
    printf "sfo$appliance" >/etc/hostid
fi
ip link set lo up
# the first namespace of a boot leaves a mount behind, which is none of the agent's
ip netns add first && ip netns del first
for nic in 0 1 2; do
    ip addr add "10.7$((nic + 7)).0.$number/24" dev "eth$nic"
    ip link set "eth$nic" up
done
# a command line for the testbed, and the agent's control socket; what is left running keeps no connection
# The exit code is always 0, because socat discards pending output when its child fails.
printf '#!/bin/sh\ntyped=$(cat)\n/bin/sh -c "$typed" </dev/null 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-\nexit 0\n' >/run/typed
chmod 755 /run/typed
socat -t 900 TCP-LISTEN:7000,fork,reuseaddr EXEC:/run/typed,stderr &
socat -t 900 TCP-LISTEN:7001,fork,reuseaddr "UNIX-CONNECT:$(sed -n 's/^ *socket = "\(.*\)"/\1/p' "$home/sfo.conf")" &
until grep -q ':1B58 ' /proc/net/tcp; do sleep 0.05; done
echo "READY after $(cut -d' ' -f1 /proc/uptime) s"
while :; do wait; sleep 1; done
