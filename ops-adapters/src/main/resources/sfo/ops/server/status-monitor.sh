#!/bin/sh
# status-monitor.sh FOLDER [FALLBACK]
# Starts rpc.statd for a group's NFS server, and returns when it listens. Runs after rpcbind and before the server, in a copy of
# the server's view that unshare has made.
# FOLDER is the server's runtime directory. SFO_NFS_MONITOR is the directory that StatusMonitor prepared on the volume. If there
# is none, the monitor uses FALLBACK, or does not start.
# In the background, it then waits for the failover addresses and asks the previous server's clients to reclaim their locks.
set -e
folder=$1 fallback=${2:-}
work=/run/status-monitor

# An /etc without DNS: the monitor starts before the network is up, and clients are recorded by their addresses.
mkdir -p $work/etc
set --
for name in netconfig protocols services rpc passwd group ld.so.cache hosts.allow hosts.deny; do
    if [ -e /etc/$name ]; then set -- "$@" /etc/$name; fi
done
cp -L "$@" $work/etc
printf 'hosts: files\npasswd: files\ngroup: files\n' >$work/etc/nsswitch.conf
printf '127.0.0.1 localhost\n::1 localhost\n' >$work/etc/hosts
mount -n --bind $work/etc /etc
# These settings belong to the whole kernel, and so to the host's own NFS client and server.
if [ -d /proc/sys/fs/nfs ]; then mount -n -t tmpfs none /proc/sys/fs/nfs; fi

# The daemons run as the owner of their directory. The ID of statd can differ between appliances.
user=$(id -u statd 2>/dev/null || echo 65534)
install -m 755 "$folder/status-callout.sh" $work/callout
# shellcheck source=/dev/null
. "$folder/gate.sh"
state=${SFO_NFS_MONITOR:-$fallback} grace=$SFO_NFS_GRACE
[ -n "$state" ] || exit 0
mount -n --bind "$state/current" /var/lib/nfs
find /var/lib/nfs ! -uid "$user" -exec chown "$user:65534" {} +
# Distributions build rpc.statd with different default directories.
rpc.statd --state-directory-path /var/lib/nfs --no-notify --port 32765 --ha-callout $work/callout

# A client accepts a notification only from the address that it mounted, so each address notifies all clients of its family.
notify_from() {
    device=$1 address=$2
    case $address in
    *:*) family=-6 ;;
    *) family=-4 ;;
    esac
    # An interface gets its routes when it opens. IPv6 has a link-local route earlier.
    until ip $family route show dev "$device" 2>/dev/null | grep -qv '^fe80:'; do sleep 0.05; done
    own=$work/$address
    mkdir -p "$own/sm" "$own/sm.bak"
    cp /var/lib/nfs/state "$own"
    for record in "$state"/previous/*; do
        case ${record##*/} in
        *.*) [ $family = -4 ] || continue ;;
        *) [ $family = -6 ] || continue ;;
        esac
        cp "$record" "$own/sm.bak"
    done
    : >"$own/open"
    if [ -n "$(ls "$own/sm.bak")" ]; then
        chown -R "$user:65534" "$own"
        echo "$address $address" >>/etc/hosts
        sm-notify -d -n -m 15 -P "$own" -v "$address" 2>"$own/log" || echo "not all clients answered $address; see $own/log"
    fi
}

notify() {
    # A client that finds no lock manager waits for seconds before it tries again.
    until rpcinfo -T tcp 127.0.0.1 nlockmgr 4 >/dev/null 2>&1; do sleep 0.05; done
    ip -o addr show scope global >$work/addresses
    while read -r _ device _ address _; do
        notify_from "$device" "${address%/*}" &
    done <$work/addresses
    while read -r _ _ _ address _; do
        until [ -e "$work/${address%/*}/open" ]; do sleep 0.05; done
    done <$work/addresses
    # A client does not report that it has reclaimed everything, so it gets 10 s after it has answered. If it has not
    # reached the lock manager, it gets 45 s, for a network break and the retry after it.
    # Until its record is removed, the server protects its locks, and another failover notifies it again.
    mkdir $work/answered
    for second in $(seq "$grace"); do
        sleep 1
        [ -n "$(ls "$state/previous")" ] || break
        for record in "$state"/previous/*; do
            answered=$work/answered/${record##*/}
            set -- "$work"/*/sm.bak/"${record##*/}"
            if [ -e "$answered" ]; then
                read -r since <"$answered"
                [ -e "$answered.returned" ] && limit=9 || limit=44
                [ $((second - since)) -lt "$limit" ] || rm -f "$record"
                [ ! -e "/var/lib/nfs/sm/${record##*/}" ] || : >"$answered.returned"
            elif [ ! -e "$1" ]; then
                echo "$second" >"$answered"
            fi
        done
    done
    rm -f "$state"/previous/*
    wait
}

set -- "$state"/previous/*
if [ -e "$1" ]; then
    notify </dev/null &
fi
