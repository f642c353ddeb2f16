#!/bin/sh
# pin-modules.sh DIRECTORY... -- [COMMAND [ARGUMENT...]]
# Replaces directories of Samba modules by copies, and runs the command. Runs in the server's view (see private-view.sh).
# Samba loads a share's modules for each new client, and cannot load those that a package update has installed since its start.
# A later run only adds the modules that the copy lacks.
set -e
while [ "$1" != -- ]; do
    copy=/run/samba-${1##*/}-modules
    if [ -e "$1/.pinned" ]; then
        # shellcheck disable=SC2016  # expanded by the inner shell
        unshare --mount /bin/sh -ec '
            umount -n -l "$0"
            for module in "$0"/*.so; do
                [ ! -e "$module" ] || [ -e "$1/${module##*/}" ] || cp -p "$module" "$1"
            done' "$1" "$copy"
    else
        cp -RTp "$1" "$copy"
        : >"$copy/.pinned"
        mount -n --bind "$copy" "$1"
    fi
    shift
done
shift
exec "$@"
