#!/bin/sh
# kernel-nfs.sh start|change|stop FOLDER [GROUP STATE]
# The kernel's NFS server in the group host, which knows nothing of the host's own. In FOLDER: "binds" and "exports", tables of what is
# exported, and "gone", paths that are exported no more. STATE is where nfsdcld keeps which clients may reclaim.
set -e

exported() {
    if [ -s "$1/gone" ]; then xargs -d '\n' umount -n -l <"$1/gone"; fi
    mount -n -a -T "$1/binds"
    cat "$1/exports" >/etc/exports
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

case $1 in
start)
    trap end EXIT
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
    rpc.nfsd
    # no lock of NFSv3 is reclaimed; until that ends those of NFSv4 would wait for it
    echo Y >/proc/fs/lockd/nlm_end_grace
    : >"$2/ready"
    trap - EXIT
    # a unit of systemd's lives as long as its first process
    exec sleep infinity
    ;;
change) exported "$2" ;;
stop)
    mount -n -t nfsd none /proc/fs/nfsd
    # Linux 6.12 rejects this write unless threads are running, although it closes the sockets.
    if [ "$(cat /proc/fs/nfsd/threads /proc/fs/nfsd/portlist)" != 0 ]; then
        echo 0 >/proc/fs/nfsd/threads || [ "$(cat /proc/fs/nfsd/threads)" = 0 ]
    fi
    # it holds on to folders that it knows from requests, until a time that has passed
    for cache in nfsd.export nfsd.fh auth.unix.ip auth.unix.gid; do
        date -d '1 second' +%s >/proc/net/rpc/$cache/flush
    done
    ;;
esac
