#!/bin/sh
# nfs-server.sh FOLDER [locks]
# The group's rpcbind and D-Bus, at once, which return when they listen; then its NFS server in their place.
# With "locks", NFSv3 locks are served too. NfsGrace sets the SFO_NFS variables, which gate.sh reads.
set -e
rpcbind &
rpcbind=$!
ganesha.nfsd -v >"$1/version" &
version=$!
bus=$(dbus-daemon --config-file="$1/dbus.conf" --fork --print-pid)
wait $version || :
wait $rpcbind || {
    # nothing of a server that did not start is left
    kill "$bus"
    exit 1
}
read -r version <"$1/version" || :
# Without a lock manager, clients wait for ever. Without a status monitor, it refuses each lock at once.
options='s/^    Enable_NLM = false/    Enable_NLM = true; NLM_Port = 32803; #&/'
# By default, a file that a client has used stays open until descriptors run short, so tiering would never move it.
options="$options; s/^    Dir_Chunk = /    FD_LWMark_Percent = 0; LRU_Run_Interval = 10;&/"
# NFS-Ganesha 6 exits without CAP_SYS_RESOURCE unless that is allowed. Its RPC library shuts a UDP socket down after the
# first request and then spins, which fails a kernel client's mount. Version 4 has neither fault. See NfsGlobals.
case $version in
*"Release = V"[234].*) ;;
*) options="$options; s/^    Enable_UDP = /    Allow_Set_Io_Flusher_Fail = true; Enable_UDP = false; #&/" ;;
esac
# Another version could grant a lock that the preloaded library does not see.
case $version in
*"Release = V"[46].*) ;;
*) export SFO_NFS_UNKNOWN_VERSION=1 ;;
esac
if [ $# = 2 ]; then
    unshare --mount --propagation unchanged /bin/sh "$1/status-monitor.sh" "$1" || {
        # Before the gate has opened, a new start can try again.
        [ ! -e "$1/gate" ] || exit 1
        printf 'rpc.statd did not start; see %s' "$1/output.log" >"$1/no-monitor"
    }
fi
# shellcheck source=/dev/null
. "$1/gate.sh"
sed -i "$options" "$1/ganesha.conf"
DBUS_SYSTEM_BUS_ADDRESS="unix:path=$1/dbus.sock"
export DBUS_SYSTEM_BUS_ADDRESS
# ganesha-access.so needs every access check to read the file's mode again. The setting is kept out of ganesha.conf,
# so that an upgraded agent finds that file unchanged in a running server.
printf 'EXPORT_DEFAULTS {\n    Attr_Expiration_Time = 0;\n}\n%%include "%s"\n' "$1/ganesha.conf" >"$1/main.conf"
exec /bin/sh "$1/preload.sh" ganesha.nfsd -F -f "$1/main.conf" -p "$1/ganesha.pid" -L "$1/ganesha.log"
