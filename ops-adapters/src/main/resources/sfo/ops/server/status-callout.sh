#!/bin/bash
# status-callout.sh EVENT NAME ADDRESS STATE
# rpc.statd runs this before it answers a request.
set -e

# rpc.statd does not flush the directory, and no lock may be granted without a durable record.
[ "$1" = sm-notify ] || exec sync /var/lib/nfs/sm

# A client has rebooted. rpc.statd tells the lock manager over UDP only, which is off for newer versions of NFS-Ganesha,
# so make the same call (NLM 4, procedure 16) over TCP. The lock manager keeps the locks that have the new STATE.
record=/var/lib/nfs/sm/${3#::ffff:}
[ -f "$record" ] || exit 0
read -r _ _ _ _ _ client _ <"$record"

# Prints its arguments as 32-bit big-endian numbers.
numbers() {
    local number
    for number; do printf '%b' "$(printf '%08x' $((number & 0xffffffff)) | sed 's/../\\x&/g')"; done
}

padding=$((-${#client} & 3))
exec 3<>/dev/tcp/127.0.0.1/32803
{
    # Record mark, XID, call, RPC version, program, version, procedure, and no credentials or verifier
    numbers $((0x80000000 | 64 + ${#client} + padding)) 1 0 2 100021 4 16 0 0 0 0
    # The client's name, its state, and 16 private bytes
    numbers ${#client}
    printf '%s' "$client"
    head -c $padding /dev/zero
    numbers "$4" 0 0 0 0
} >&3
# The lock manager calls rpc.statd before it replies, so only a background process may wait for the reply.
timeout 30 head -c 1 <&3 >/dev/null &
