#!/bin/sh
# nfs-server.sh FOLDER [MONITOR GRACE]
# The group's rpcbind and D-Bus, at once, which return when they listen; then its NFS server in their place.
# With MONITOR, the state directory of status-monitor.sh, NFSv3 locks are served too.
set -e
rpcbind &
rpcbind=$!
# NFS-Ganesha 6 exits without CAP_SYS_RESOURCE unless that is allowed. Its RPC library shuts a UDP socket down after the
# first request and then spins, which fails a kernel client's mount. Version 4 has neither fault. See NfsGlobals.
case $(ganesha.nfsd -v) in
*"Release = V"[234].*) ;;
*) sed -i 's/^    Enable_UDP = /    Allow_Set_Io_Flusher_Fail = true; Enable_UDP = false; #&/' "$1/ganesha.conf" ;;
esac &
options=$!
bus=$(dbus-daemon --config-file="$1/dbus.conf" --fork --print-pid)
{ wait $options && wait $rpcbind; } || {
    # nothing of a server that did not start is left
    kill "$bus"
    exit 1
}
if [ -n "${2:-}" ]; then
    /bin/sh "$1/status-monitor.sh" "$1" "$2" "$3" || {
        own=$(readlink /proc/self/ns/mnt)
        for process in /proc/[0-9]*; do
            pid=${process#/proc/}
            if [ "$pid" != $$ ] && [ "$(readlink "$process/ns/mnt")" = "$own" ]; then kill "$pid"; fi
        done
        exit 1
    }
fi
DBUS_SYSTEM_BUS_ADDRESS="unix:path=$1/dbus.sock"
export DBUS_SYSTEM_BUS_ADDRESS
exec /bin/sh "$1/preload.sh" ganesha.nfsd -F -f "$1/ganesha.conf" -p "$1/ganesha.pid" -L "$1/ganesha.log"
