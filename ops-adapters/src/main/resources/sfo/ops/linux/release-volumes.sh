#!/bin/sh
# release-volumes.sh ROOT
# At a system shutdown, releases the volumes that are still mounted at ROOT/GROUP/VOLUME because no agent was running.
# The network is still up, so the last writes reach the replicas. systemd limits the time.
set -u
root=$1

[ "$(systemctl is-system-running)" = stopping ] || exit 0

# An unmount under a running server would show its clients an empty share.
await_servers() {
    while systemctl list-units --no-legend --state=active,deactivating "sfo-$1-*.service" | grep -q .; do
        sleep 0.2
    done
}

# Like DrbdPrimary.shutDown.
demote() {
    resource=$(drbdsetup events2 --now | sed -n "s/^exists device name:\([^ ]*\) .* minor:$1 .*/\1/p")
    case $(drbdadm dstate "$resource") in
    */UpToDate) drbdadm secondary "$resource" ;;
    *) drbdsetup down "$resource" ;;
    esac
}

release() {
    point=$1 type=$2 source=$3
    group=$(basename "$(dirname "$point")")
    await_servers "$group"
    devices=$source
    if [ "$type" = zfs ] && [ "$source" = "$group.${point##*/}" ]; then
        devices=$(zpool status -LP "$source")
        until zpool export "$source"; do sleep 1; done
    else
        sync --file-system "$point"
        while findmnt --mountpoint "$point" >/dev/null && ! umount --recursive "$point"; do sleep 1; done
    fi
    # The source of a subvolume ends in brackets. Its device is not ours.
    for minor in $(echo "$devices " | sed -n 's,.*/dev/drbd\([0-9][0-9]*\) .*,\1,p'); do
        until demote "$minor"; do sleep 1; done
    done
    echo "Released $point"
}

findmnt --raw --noheadings --output TARGET,FSTYPE,SOURCE | grep "^$root/[^/ ]*/[^/ ]* " | {
    while read -r point type source; do
        release "$point" "$type" "$source" &
    done
    wait
}
