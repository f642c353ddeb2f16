#!/bin/sh
# own-etc.sh NAME...
# Gives a server's view (see private-view.sh) an /etc that is the host's but for these names, which are free to be written.
# A mount on a single file would not do: it goes when the host replaces that file.
set -e
mkdir -m 755 /run/etc /run/host-etc
mount -n --rbind /etc /run/host-etc
cd /run/etc
ln -s /run/host-etc/* .
# what leads out of it by ".." has to begin here
find /etc -maxdepth 1 -type l -exec cp -P --remove-destination -t . {} +
rm -f "$@"
mount -n --bind /run/etc /etc
