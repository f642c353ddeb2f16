#!/bin/sh
# kernel-nfs.sh start|queue|change|drain|silence|stop FOLDER [GROUP STATE]
# The kernel's NFS server in the group host, which knows nothing of the host's own. In FOLDER: "binds" and "exports", tables of what is
# exported, "covers", directories to hide, and "gone", paths that are exported no more. STATE is where nfsdcld keeps which clients may reclaim.
set -e

# Mounts an empty file system on each directory to hide, and prints its export.
cover() {
    while IFS=$(printf '\t') read -r point export; do
        # The agent may need these two later, and only what exists can be covered. A snapshot or a full volume refuses them.
        case ${point##*/}:$(stat -f -c %T "${point%/*}") in
        luns:* | .snapshots:btrfs) [ -e "$point" ] || mkdir -m 700 "$point" || : ;;
        esac
        if [ -d "$point" ] && [ ! -L "$point" ]; then
            mountpoint -q "$point" || mount -n -t tmpfs -o ro,mode=555 cover "$point"
            printf '%s\n' "$export"
        fi
    done
}

exported() {
    if [ -s "$1/gone" ]; then xargs -d '\n' umount -n -l <"$1/gone"; fi
    mount -n -a -T "$1/binds"
    cat "$1/exports" >/etc/exports
    cover <"$1/covers" >>/etc/exports
    exportfs -r
}

# nothing of a server that did not start is left
end() {
    own=$(readlink /proc/self/ns/mnt)
    for process in /proc/[0-9]*; do
        pid=${process#/proc/}
        if [ "$pid" != $$ ] && [ "$(readlink "$process/ns/mnt")" = "$own" ]; then kill "$pid"; fi
    done
}

# Drops new requests for some seconds, and waits for those that are being executed. TCP's acknowledgements still pass.
drain() {
    nft -f - <<END || return
table inet sfo_nfsd {
    set draining { type inet_service; flags timeout; }
    chain drain { type filter hook input priority 0; }
}
flush chain inet sfo_nfsd drain
add rule inet sfo_nfsd drain iif != lo tcp dport @draining meta length > 100 drop
add element inet sfo_nfsd draining { 2049 timeout 10s }
END
    for _ in $(seq 15); do
        sleep 0.05
        grep -qs '^[0-9]* (nfsd[-a-z]*) [RD]' /proc/[0-9]*/stat || break
    done
}

case $1 in
start)
    trap end EXIT
    # shellcheck source=/dev/null
    . "$2/gate.sh"
    # clients that reclaim ask for the server that they left
    printf '%s' "$3" >/proc/sys/kernel/hostname
    mkdir -p /run/rpc_pipefs /run/nfs /run/exported
    /bin/sh "$2/own-etc.sh" nfs.conf nfs.conf.d exports exports.d
    cp "$2/nfs.conf" /etc/nfs.conf
    mount -n -t nfsd none /proc/fs/nfsd
    mount -n -t rpc_pipefs none /run/rpc_pipefs
    mount -n --bind /run/nfs /var/lib/nfs
    rpcbind
    nfsdcld -p /run/rpc_pipefs -s "$4"
    rpc.mountd
    exported "$2"
    # If the monitor cannot record a client, lockd refuses each NFSv3 lock at once.
    mkdir -p /run/no-locks/current /run/no-locks/previous
    mkdir -m 500 /run/no-locks/current/sm
    unshare --mount --propagation unchanged /bin/sh "$2/status-monitor.sh" "$2" /run/no-locks ||
        [ -z "${SFO_NFS_MONITOR:-}" ] || printf 'rpc.statd did not start; see %s' "$2/output.log" >"$2/no-monitor"
    # The host's /run is often mounted noexec.
    install "$2/nfsd-recovery" /run
    /run/nfsd-recovery || {
        echo "nfsd-recovery has failed; grace periods will wait for all clients"
        rm -f "$SFO_NFS_STATE/nfs-holders" "$2/waits"
        sync --data "$SFO_NFS_STATE"
        nft delete table inet sfo_nfsd 2>/dev/null || : # It may be absent.
        rpc.nfsd
        : >"$2/ready"
    }
    trap - EXIT
    # a unit of systemd's lives as long as its first process
    exec sleep infinity
    ;;
queue)
    # Replies wait for nfsd-recovery, which marks one to let its connection bypass the queue.
    nft -f - <<END
table inet sfo_nfsd {
    set busy4 { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 1s; }
    set busy6 { type ipv6_addr . inet_service; flags dynamic, timeout; timeout 1s; }
    chain hold {
        type filter hook output priority 0
        ip daddr . tcp dport @busy4 accept
        ip6 daddr . tcp dport @busy6 accept
        tcp sport 2049 queue num 2049
    }
    chain released {
        type filter hook output priority 1
        meta mark 2049 update @busy4 { ip daddr . tcp dport }
        meta mark 2049 update @busy6 { ip6 daddr . tcp dport }
    }
}
END
    ;;
change) exported "$2" ;;
drain) drain ;;
silence)
    nft get element inet sfo_nfsd draining '{ 2049 }' >/dev/null 2>&1 || drain || echo "cannot hold back new requests" >&2
    ip -4 rule add priority 2049 ipproto tcp sport 2049 blackhole
    [ ! -e /proc/net/if_inet6 ] || ip -6 rule add priority 2049 ipproto tcp sport 2049 blackhole
    : >"$2/stopping"
    ;;
stop)
    mount -n -t nfsd none /proc/fs/nfsd
    # Linux 6.12 rejects this write unless threads are running, although it closes the sockets.
    if [ "$(cat /proc/fs/nfsd/threads /proc/fs/nfsd/portlist)" != 0 ]; then
        echo 0 >/proc/fs/nfsd/threads || [ "$(cat /proc/fs/nfsd/threads)" = 0 ]
    fi
    # Each of these may be absent.
    nft delete table inet sfo_nfsd 2>/dev/null || :
    for family in -4 -6; do ip $family rule delete priority 2049 2>/dev/null || :; done
    # it holds on to folders that it knows from requests, until a time that has passed
    for cache in nfsd.export nfsd.fh auth.unix.ip auth.unix.gid; do
        date -d '1 second' +%s >/proc/net/rpc/$cache/flush
    done
    ;;
esac
