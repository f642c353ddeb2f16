# shellcheck shell=sh
# A start script sources this before it first needs a volume. On a standby, it waits here until the agent unlocks the file
# "gate" in the script's directory (see ParkedServers). It then reads the variables that depend on the volume.
if { read -r mark <"${0%/*}/gate"; } 2>/dev/null; then
    { flock --shared 9 9<"${0%/*}/gate"; } 2>/dev/null || :
    if [ -e "${0%/*}/gate" ]; then
        # The agent has ended without opening the gate. End the helper daemons too.
        # shellcheck disable=SC2013  # a word is a process ID
        for process in $(grep -lsF " - tmpfs $mark " /proc/[0-9]*/mountinfo | cut -d / -f 3); do
            [ "$process" = $$ ] || kill -KILL "$process" 2>/dev/null || :
        done
        exit 1
    fi
fi
# shellcheck source=/dev/null
[ ! -e "${0%/*}/environment" ] || . "${0%/*}/environment"
