# shellcheck shell=sh
# Process 1 of an appliance in namespaces: sh -c THIS sfo-demo NAME [DIR:TARGET ...]
# Killing it removes the whole appliance. It exits when its standard input is closed, that is, with the lab's process.
set -eu
hostname "$1"
shift
mount -t sysfs sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/lock /run/netns
for pair in "$@"; do
  [ -e "${pair%%:*}" ] || mkdir -p "${pair%%:*}"
  mount --bind "${pair%%:*}" "${pair#*:}"
done
# As systemd does. The mounts were made private first, so nothing propagates to the real machine.
mount --make-rshared /
ip link set lo up
exec 3<&0 </dev/null
trap 'exit 0' TERM
{ cat <&3 >/dev/null; kill -TERM 1; } &
echo ready
# reap orphaned processes, as init does
while :; do sleep 3600 & wait $!; done
