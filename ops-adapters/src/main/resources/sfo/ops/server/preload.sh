#!/bin/sh
# preload.sh COMMAND [ARGUMENT...]
# Runs the command with the libraries that are in this script's directory. Runs in the server's view.
# The libraries are copied to the server's own /run, because the host's is often mounted noexec.
set -e
LD_PRELOAD=
for library in "${0%/*}"/*.so; do
    if [ -e "$library" ]; then
        LD_PRELOAD="$LD_PRELOAD /run/${library##*/}"
    fi
done
[ -z "$LD_PRELOAD" ] || cp "${0%/*}"/*.so /run
# shellcheck source=/dev/null
. "${0%/*}/gate.sh"
export LD_PRELOAD SFO_SERVER_RUN="${0%/*}" SFO_FLUSH_RULES="${0%/*}/flush-rules"
exec "$@"
