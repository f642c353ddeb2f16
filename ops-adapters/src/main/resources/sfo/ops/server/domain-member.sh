#!/bin/sh
# domain-member.sh serve FOLDER COMMAND... | join FOLDER USER | search FOLDER FILTER
# Samba as a member of the domain that FOLDER/smb.conf names, with that domain's names and users in the place of the host's. Expects a
# view of its own (private-view.sh). Who joins has a password on standard input.
set -e
verb=$1
folder=$2
conf=$folder/smb.conf
shift 2

setting() {
    sed -n "s/^ *$1 = //p" "$conf"
}

/bin/sh "$folder/own-etc.sh" resolv.conf nsswitch.conf hosts krb5.conf
umask 022
realm=$(setting realm)
# shellcheck disable=SC2046  # a word is an address
{ printf 'nameserver %s\n' $(setting 'sfo:name servers') && printf 'search %s\noptions timeout:2\n' "$realm"; } >/etc/resolv.conf
{ sed -E '/^hosts:/d; /^(passwd|group):/ { s/#.*//; s/ winbind//; s/$/ winbind/ }' /run/host-etc/nsswitch.conf &&
    echo 'hosts: files dns'; } >/etc/nsswitch.conf
# by this it knows the name that it enters at the name servers, with the addresses of its interfaces
name=$(setting 'netbios name')
printf '127.0.0.1 localhost\n127.0.1.1 %s.%s %s %s\n' "$name" "$realm" "$name" "$(uname -n)" >/etc/hosts
printf '[libdefaults]\ndefault_realm = %s\ndns_lookup_kdc = true\n' "$realm" >/etc/krb5.conf

case $verb in
join) PASSWD_FD=0 exec net --configfile="$conf" ads join --user="$1" ;;
search) exec net --configfile="$conf" --machine-pass ads search "$1" sAMAccountName ;;
serve)
    mkdir -p /run/samba
    # GuestOwner.java explains the cache time.
    # no child of smbd: the agent is told of its end
    winbindd=$(winbindd --foreground --no-process-group --option="idmap cache time=302400000" --configfile="$conf" >&2 & echo $!)
    # smbd asks it as it starts
    until [ -S /run/samba/winbindd/pipe ]; do
        kill -0 "$winbindd"
        sleep 0.02
    done
    exec "$@"
    ;;
esac
