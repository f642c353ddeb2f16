#!/bin/sh
# Runs smartd once on a simulated disk, and prints its output and the mail that it sends. Needs a mount namespace of its own.
#   smartd.sh healthy|failing onecheck|showtests    in a directory that has smartd.conf and ata-disk.so
set -eu

# Hide the machine's disks and RAID controllers.
mount --bind /dev/null /proc/devices
for directory in /dev /sys /var/lib/smartmontools /mnt; do mount -t tmpfs tmpfs "$directory"; done
touch /dev/hda /dev/null

# Debian's runner calls /usr/bin/mail by that path.
cat >/mnt/mail <<END
#!/bin/sh
{ echo "mail \$*"; cat; } >>"$PWD/mail"
END
chmod 755 /mnt/mail
mount -t overlay -o lowerdir=/mnt:/usr/bin overlay /usr/bin

: >mail
DISK_HEALTH=$1 LD_PRELOAD=$PWD/ata-disk.so smartd --configfile="$PWD/smartd.conf" --quit="$2"
cat mail
