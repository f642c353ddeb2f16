#!/bin/sh
# The first process of an installed machine. Like an initramfs, it mounts the root disk and starts systemd.
# The kernel's command line sets: name, number, and shared, the directory that the machine shares with the host.
set -e
: "${name:?}" "${number:?}" "${shared:?}"
export PATH=/usr/sbin:/usr/bin
mount -t proc none /proc
mount -t ext4 /dev/ubda /run
cd /run
mount --move /dev dev
mount --move /proc proc
pivot_root . mnt
cd /
umount --lazy /mnt
# The new mount API has no unnamed options.
LIBMOUNT_FORCE_MOUNT2=always mount --mkdir -t hostfs -o "$shared" none "$shared"
# RNDADDENTROPY: without a seed, the first programs that need random numbers wait.
perl -0777 -ne 'open R, "/dev/random" and ioctl R, 0x40085203, $s = pack "i i/a*", 512, $_ or die $!' "$shared/$name/seed"

# What an installer would do.
configure_system() {
    echo "$name" >/etc/hostname
    cp "$shared/hosts" "$shared/resolv.conf" /etc
    echo '10.77.0.254 chat.example.com' >>/etc/hosts
    for nic in 0 1 2; do
        printf 'auto eth%s\niface eth%s inet static\n    address 10.%s.0.%s/24\n' $nic $nic $((77 + nic)) "$number"
    done >>/etc/network/interfaces
    printf '%s\n' 'KERNEL=="vd?", SYMLINK+="disk/by-id/%k"' 'KERNEL=="vec?", NAME="eth%n"' >/etc/udev/rules.d/70-test.rules
    mkdir -p /var/log/journal
}

configure_units() {
    cd /etc/systemd/system
    # The stock smbd keeps running, as it does for a reader of the manual. These would only slow the boot down.
    rm -f ./*.wants/nfs-* ./*.wants/nmbd.* ./*.wants/tgt.* ./*.wants/rpcbind.* ./*.wants/*.timer
    for unit in getty.target tmp.mount; do ln -s /dev/null $unit; done
    # The shared directory may be in /tmp.
    ln -s /dev/null /etc/tmpfiles.d/tmp.conf
    # After a reboot in place, user-mode Linux cannot open its NICs, so the test switches it on again.
    mkdir systemd-reboot.service.d
    printf '[Unit]\nSuccessAction=poweroff-force\n' >systemd-reboot.service.d/test.conf
    cat >test-commands.service <<END
[Unit]
After=multi-user.target
[Service]
WorkingDirectory=/root
Environment=HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive
IgnoreSIGPIPE=no
ExecStart=/bin/sh -c 'socat -t 86400 TCP-LISTEN:7001,fork,nodelay,backlog=64 UNIX-CONNECT:/run/sfo/control.sock 2>/dev/null & \\
    exec perl "$shared/$name/remote.pl" serve 10.79.0.$number:7000'
END
    ln -s ../test-commands.service multi-user.target.wants
}

if [ ! -e /etc/systemd/system/test-commands.service ]; then
    configure_system
    configure_units
    sync
fi
exec /sbin/init
