#!/bin/sh
# private-view.sh MOUNTS KEEP... -- COMMAND [ARGUMENT...]
# Gives the command a view of files in which there is, of what travels, only what lies at KEEP, and a /run of its own, made
# by the table MOUNTS. Expects a mount namespace of its own, made by unshare. The source of that /run is how the agent finds
# the processes of this server again: it shows in their mountinfo, and goes with the last. The ID of the server's main process is
# written to the file "begun" beside MOUNTS when the view is complete or has failed.
# A volume of another group that stayed in this view would stay mounted here after that group had left this host.
set -e
# The agent's working directory may not be part of the view.
cd /
mounts=$1
begun=${mounts%/*}/begun
trap 'echo $$ >"$begun"' EXIT
shift
keeps=
while [ "$1" != -- ]; do
    keeps="$keeps$1
"
    shift
done
shift
# From here on, a word is a line. The shell's "read" would take one system call for each byte.
set -f
IFS='
'
# true if the mount point leads to a kept path, or lies below one
kept() {
    for keep in $keeps; do
        case $keep/ in "$1"/*) return 0 ;; esac
        case $1/ in "$keep"/*) return 0 ;; esac
    done
    return 1
}
forget=
points=$(cut -d ' ' -f 5 /proc/self/mountinfo)
# the kernel writes a space in a path as \040, which printf knows as \0040
for point in $points; do
    case $point in
    *\\*) point=$(printf '%b' "$(printf '%s' "$point" | sed 's/\\\([0-7]\)/\\0\1/g')") ;;
    esac
    case $point in
    / | /proc* | /sys* | /dev* | /usr* | /lib* | /bin* | /sbin* | /etc* | /opt* | /tmp | /run) continue ;;
    /var/*/*) ;;
    /var*) continue ;;
    esac
    if ! kept "$point"; then
        forget="$forget$point
"
    fi
done
# -n: the table of mounts in userspace belongs to the host; a failure is one that went with the mount it lay on
# -i, -c: no helper and no path lookup, which would wait for a network file system that this very server is to serve
if [ -n "$forget" ]; then
    # shellcheck disable=SC2086  # a word is a line
    umount -n -l -i -c $forget 2>/dev/null || :
fi
mount -n -a -T "$mounts"
# Unless the host collects core files in one place, Samba would leave one in /run for each crash.
{ read -r pattern </proc/sys/kernel/core_pattern; } 2>/dev/null || :
# shellcheck disable=SC3045  # dash, bash and BusyBox have this option
case ${pattern:-} in [/\|@]*) ;; *) ulimit -c 0 ;; esac
# The agent's protection from the OOM killer must not extend to a server that leaks.
echo 0 2>/dev/null >/proc/self/oom_score_adj || :
echo $$ >"$begun"
exec "$@"
