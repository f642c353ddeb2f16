# shellcheck shell=bash disable=SC2004,SC2034,SC2154  # check-systemd declares the variables
# Appliances as containers with systemd as pid 1.

# on APPLIANCE COMMAND...
on() {
    local init
    init=$(pgrep -x -P "${container[$1]}" systemd) || return
    nsenter --target "$init" --all env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "${@:2}" </dev/null
}

is_off() { ! kill -0 "${container[$1]}" 2>/dev/null; }
journal() { journalctl --directory "$work/$1/var/log/journal" --no-pager "${@:2}"; }

boot() {
    local name=$1 mount own cgroup joined=() devices=() device
    ip link del "port-$name" 2>/dev/null || :
    ip netns del "$name" 2>/dev/null || :
    ip netns add "$name"
    ip link add "port-$name" master br0 up type veth peer name eth0 address "02:5f:00:00:00:${host[$name]##*.}" netns "$name"
    # Each systemd needs a control group of its own, in the unified hierarchy and, if there is one, in the legacy one.
    while read -r mount; do
        own=$(sed -n 's/^0:://p' /proc/self/cgroup)
        [ "${mount##*/}" != systemd ] || own=$(sed -n 's/.*:name=systemd://p' /proc/self/cgroup)
        cgroup=$mount${own%/}/sfo-check-$$-$name-$SECONDS
        mkdir "$cgroup"
        joined+=("$cgroup")
    done < <(findmnt -nlo TARGET -t cgroup2; findmnt -nlo TARGET -t cgroup -O name=systemd)
    cgroups+=("${joined[@]}")
    for device in ${loops[$name]}; do devices+=("--bind=$device:/dev/loop${#devices[@]}"); done
    (
        for cgroup in "${joined[@]}"; do echo $BASHPID >"$cgroup/cgroup.procs"; done
        # The systemd of Debian 13 refuses to run on the legacy hierarchy.
        export SYSTEMD_NSPAWN_API_VFS_WRITABLE=network SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
        exec systemd-nspawn --quiet --boot --register=no --keep-unit --link-journal=no --resolv-conf=off \
            --machine="$name" --directory="$work/$name" --network-namespace-path="/run/netns/$name" \
            --capability=CAP_NET_ADMIN,CAP_IPC_LOCK --system-call-filter=pidfd_getfd --bind=/dev/fuse "${devices[@]}"
    ) </dev/null >>"$work/$name.console" 2>&1 &
    container[$name]=$!
    echo $! >"$work/$name.pid"
    await "$name has booted" has_booted "$name"
}

has_booted() {
    ! is_off "$1" || { tail "$work/$1.console" && return 1; }
    prints 'running|degraded' on "$1" systemctl is-system-running
}

# shut_down APPLIANCE reboot|poweroff
shut_down() {
    on "$1" systemctl "$2" || echo "systemctl $2 ended with its container"
    await "$1 is off" is_off "$1"
}

cut_power() {
    ip link set "port-$1" down
    pkill -KILL -P "${container[$1]}"
    await "$1 is off" is_off "$1"
}

# Prints a loop device that is attached to the file. High numbers stay clear of the devices that the host hands out.
attach() {
    local number
    for number in {200..255}; do
        losetup "/dev/loop$number" "$1" 2>/dev/null && echo "/dev/loop$number" && return
    done
    fail "no free loop device from /dev/loop200 to /dev/loop255"
}

create() {
    local root=$work/$1 number device
    mkdir "$root"
    cp -a "${image[$1]}/." "$root"
    echo "$1" >"$root/etc/hostname"
    printf '127.0.0.1 localhost\n%s %s\n%s chat.example.com smtp.example.com\n' "${host[$1]}" "$1" "$gateway" >"$root/etc/hosts"
    printf 'auto lo eth0\niface lo inet loopback\niface eth0 inet static\n address %s/24\n' "${host[$1]}" \
        >"$root/etc/network/interfaces"
    cp "$deb" "$tarball" "$root"
    mkdir -p "$root/var/log/journal" "$root/.block"

    # The containers share a kernel. Like a real server, each sees only its own devices: loop0 is its disk, and
    # loop1 and loop2 are free.
    truncate --size=128M "$work/$1.disk"
    for number in 0 1 2; do
        device=$(attach "$work/$1.disk")
        loops[$1]+="$device "
        ln -s "/sys/devices/virtual/block/${device##*/}" "$root/.block/loop$number"
    done
    echo "L /dev/disk/by-id/disk-of-$1 - - - - /dev/loop0" >"$root/etc/tmpfiles.d/disk.conf"
    printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Service]' Type=oneshot \
        'ExecStart=/bin/mount --bind /.block /sys/block' '[Install]' WantedBy=sysinit.target \
        >"$root/etc/systemd/system/own-disks.service"
    systemctl --quiet --root="$root" enable own-disks.service
}
