#!/bin/sh
# announce.sh FOLDER ID NAME [ALIAS...]
# Announces a group's names with those daemons that are installed. Runs in a view of its own (private-view.sh), so they
# share no file or socket with the host's daemons. FOLDER has their configuration files.
set -e
folder=$1 id=$2 name=$3
shift 3
/bin/sh "$folder/own-etc.sh" avahi machine-id samba
umask 022
# wsdd2 takes its identity from this file. Windows would otherwise list the group once for each appliance.
echo "$id" >/etc/machine-id
mkdir -p /etc/avahi/services /etc/samba /run/nmbd
# wsdd2 reads the workgroup from this file too.
cat "$folder/nmbd.conf" >/etc/samba/smb.conf
cat "$folder/avahi.conf" >/etc/avahi/avahi-daemon.conf
cat "$folder/avahi.service" >/etc/avahi/services/sfo.service

# repeat PROGRAM COMMAND...: also starts a daemon that is installed later, or has ended.
repeat() {
    program=$1
    shift
    while :; do
        if command -v "$program" >/dev/null; then "$@" || echo "$program exited with $?"; fi
        sleep 10
    done
}

unprivileged() {
    setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=+net_raw --ambient-caps=+net_raw "$@"
}

repeat avahi-daemon avahi-daemon --no-chroot --no-rlimits &
repeat nmbd nmbd --foreground --no-process-group &
# wsdd2 1.8.7 does not answer for aliases, so each gets a process that speaks only LLMNR.
for alias in "$@"; do repeat wsdd2 unprivileged wsdd2 -l -u -H "$alias" -N "$alias" & done
repeat wsdd2 unprivileged wsdd2 -H "$name"
