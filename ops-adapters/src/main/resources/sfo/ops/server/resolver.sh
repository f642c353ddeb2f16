#!/bin/sh
# resolver.sh
# Replaces /etc/resolv.conf with standard input. Run it only in a server's mount namespace (see private-view.sh).
set -e
umask 022
own=/run/sfo-resolv.conf
cat >$own
target=$(readlink -m /etc/resolv.conf)
if [ ! -e "$target" ]; then
    case $target in
    /run/host-etc/*) exit 0 ;;
    # The link's target is hidden by the server's private /run.
    /run/*) mkdir -p "${target%/*}" && : >"$target" ;;
    # The appliance has no resolv.conf.
    *) exit 0 ;;
    esac
fi
if [ "$(stat -c %d:%i "$target")" != "$(stat -c %d:%i $own)" ]; then
    mount -n --bind $own "$target"
fi
