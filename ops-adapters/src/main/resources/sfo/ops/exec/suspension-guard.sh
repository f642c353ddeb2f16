#!/bin/bash
# Suspends something, and resumes it when standard input closes or the time is up.
# Usage: suspension-guard RECORD WAIT_SECONDS [LIMIT_SECONDS COUNT SUSPEND... RESUME...]
# COUNT is the number of arguments in SUSPEND. With two arguments, it only resumes what a killed guard has left.
# RECORD holds the resume command for as long as it may be needed. Its lock admits one guard at a time.
trap '' HUP INT PIPE TERM
record=$1

# The commands inherit the lock, so the next guard also waits for a command that outlives this one.
lock() {
    exec 3>>"$record" || exit 1
    if ! flock --wait "$1" 3; then
        echo "an earlier suspension has not ended yet" >&2
        exit 1
    fi
}

lock "$2"
# The previous guard removes the file that this one has waited for. /dev/fd does not exist without udev.
while [[ -e /proc/self/fd/3 && ! /proc/self/fd/3 -ef $record ]]; do
    lock "$2"
done

resume() {
    local argv
    mapfile -d '' argv <"$record"
    # The command may be killed, too. An empty record makes this a no-op.
    "${argv[@]}" || "${argv[@]}" 2>/dev/null || "${argv[@]}" 2>/dev/null
} </dev/null >&2

resume
status=0
if (($# > 2)); then
    printf '%s\0' "${@:5+$4}" >"$record" && "${@:5:$4}" </dev/null >&2
    status=$?
    if ((status == 0)); then
        echo suspended
        read -r -t "$3"
        resume || status=1
    elif ((status > 128)); then
        resume # A killed command may have taken effect. After a refusal, the suspension is someone else's.
    fi
fi
rm -f -- "$record"
((status == 0))
