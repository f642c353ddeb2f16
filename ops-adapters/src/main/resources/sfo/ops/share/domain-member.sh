#!/bin/sh
# domain-member.sh serve FOLDER COMMAND... | join FOLDER USER
# Samba as a member of the domain that FOLDER/smb.conf names, with that domain's names and users in the place of the host's. Expects a
# mount namespace of its own. Who joins has a password on standard input.
set -e
verb=$1
folder=$2
conf=$folder/smb.conf
shift 2

setting() {
    sed -n "s/^ *$1 = //p" "$conf"
}

# own NAME: standard input is /etc/NAME here
own() {
    cat >"$folder/$1"
    chmod 644 "$folder/$1"
    # it may be a link into /run, of which a server has an empty one
    file=$(readlink -m "/etc/$1")
    [ -e "$file" ] || install -D -m 644 /dev/null "$file"
    mount -n --bind "$folder/$1" "$file"
}

realm=$(setting realm)
# shellcheck disable=SC2046  # a word is an address
{ printf 'nameserver %s\n' $(setting 'sfo:name servers') && printf 'search %s\noptions timeout:2\n' "$realm"; } | own resolv.conf
sources=$(sed -E '/^hosts:/d; /^(passwd|group):/ { s/#.*//; s/ winbind//; s/$/ winbind/ }' /etc/nsswitch.conf)
printf '%s\nhosts: files dns\n' "$sources" | own nsswitch.conf
# by this it knows the name that it enters at the name servers, with the addresses of its interfaces
name=$(setting 'netbios name')
printf '127.0.0.1 localhost\n127.0.1.1 %s.%s %s %s\n' "$name" "$realm" "$name" "$(uname -n)" | own hosts
export KRB5_CONFIG="$folder/krb5.conf"
printf '[libdefaults]\ndefault_realm = %s\ndns_lookup_kdc = true\n' "$realm" >"$KRB5_CONFIG"

case $verb in
join) PASSWD_FD=0 exec net --configfile="$conf" ads join --user="$1" ;;
serve)
    mkdir -p /run/samba
    # no child of smbd: the agent is told of its end
    winbindd=$(winbindd --foreground --no-process-group --configfile="$conf" >&2 & echo $!)
    # smbd asks it as it starts
    until [ -S /run/samba/winbindd/pipe ]; do
        kill -0 "$winbindd"
        sleep 0.02
    done
    exec "$@"
    ;;
esac
