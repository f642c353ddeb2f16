#!/bin/sh
# Runs NUT for two hosts on a simulated UPS, and prints what happens. Needs mount, network and PID namespaces of its own.
#   nut.sh battery|rehearsal    in a directory whose subdirectories a and b have each host's files of /etc/nut
set -eu

await() { until "$@"; do sleep 0.2; done; }
reports() { [ "$(upsc ups@10.77.0.11 "$1" 2>/dev/null)" = "$2" ]; }
both_are_logged_in() { [ "$(upsc -c ups@10.77.0.11 | wc -l)" = 2 ]; }

# A shutdown only leaves a note.
configure() {
    mount -t tmpfs tmpfs /run
    install -d -o nut -g nut /run/nut
    mount -t tmpfs tmpfs /etc/nut
    install -m 640 -g nut "$1"/* /etc/nut
    cat >>/etc/nut/upsmon.conf <<END
SHUTDOWNCMD "echo $1 shuts down >>$PWD/shutdowns"
POWERDOWNFLAG /run/killpower
POLLFREQ 1
POLLFREQALERT 1
END
}

ups() {
    printf 'battery.runtime: %s\nups.status: %s\n' "$2" "$1" >/etc/nut/next
    mv /etc/nut/next /etc/nut/ups.dev
    await reports battery.runtime "$2"
    status=$(upsc ups@10.77.0.11 ups.status)
    # The primary may already have answered a low battery with FSD, the order to shut down.
    echo "$2 s remain: ${status#FSD }"
}

if [ "$1" = b ]; then
    configure b
    exec upsmon -F
fi

ip link set lo up
ip address add 10.77.0.11/32 dev lo
configure a
printf 'battery.runtime: 3600\nups.status: OL\n' >/etc/nut/ups.dev
upsdrvctl start >&2
upsd >&2
await reports ups.status OL
upsmon -F >&2 &
primary=$!
unshare --mount sh "$0" b >&2 &
await both_are_logged_in

if [ "$1" = battery ]; then
    ups OB 610
    ups OB 590
else
    upsmon -c fsd >&2
fi
wait "$primary"
cat shutdowns
if upsmon -K >&2; then echo "a turns the UPS off"; fi
