#!/bin/sh
# own-mtab.sh [COMMAND [ARGUMENT...]]
# Makes the file mtab in this script's directory the /etc/mtab of a server's view, and runs the command. Runs in that view.
set -e
[ -d /run/host-etc ] || /bin/sh "${0%/*}/own-etc.sh" mtab
# A copy, because Samba may read it as a client's user.
install -m 644 "${0%/*}/mtab" /run/etc/mtab.new
mv -f /run/etc/mtab.new /run/etc/mtab
exec "$@"
