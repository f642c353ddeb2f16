#!/bin/sh
# Does what Debian's NFS units do, on a machine without systemd. The packaged init script omits nfsdcld, without which
# every grace period would run to its end.
set -eu
case $1 in
start)
    mkdir -p /run/rpc_pipefs
    mountpoint -q /run/rpc_pipefs || mount -t rpc_pipefs none /run/rpc_pipefs
    nfsdcld --pipefsdir /run/rpc_pipefs
    exportfs -r
    rpc.mountd
    rpc.nfsd
    ;;
stop)
    rpc.nfsd 0
    exportfs -au
    exportfs -f
    while pkill -x 'rpc.mountd|nfsdcld'; do sleep 0.05; done
    ;;
status) [ "$(cat /proc/fs/nfsd/threads)" -gt 0 ] || exit 3 ;;
esac
