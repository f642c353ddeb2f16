#!/bin/sh
# user-folder.sh home USER PARENT
# user-folder.sh bin USER SHARE SHARED OWN [AGE]
# Samba runs this as root before a client uses a share. It creates the user's private home folder PARENT/USER, or recycle
# bin SHARE/SHARED/OWN. Files that have been in any bin for AGE, such as "30 days", are deleted.
#
# Clients can rename and link these folders meanwhile. So no link is followed, and no owner or mode is ever changed.
set -eu
unset LD_PRELOAD
umask 022
kind=$1 name=$2
cd -P -- "$3"

# Samba has replaced each apostrophe in the name.
user=$name
id -u -- "$user" >/dev/null 2>&1 || user=$(printf %s "$name" | tr _ "'")
uid=$(id -u -- "$user")

require_name() {
    case $1 in '' | . | .. | */*) exit 1 ;; esac
}

exists() { [ -e "./$1" ] || [ -L "./$1" ]; }

create_private() {
    require_name "$1"
    exists "$1" || setpriv --reuid "$uid" --regid "$(id -g -- "$user")" --clear-groups \
        --inh-caps +dac_override --ambient-caps +dac_override mkdir -m 700 "./$1"
}

# Whoever else owns a bin could read what others delete, or close it so that Samba deletes their files for good.
set_aside_unless_of() {
    require_name "$2"
    if exists "$2" && [ "$(stat -c '%u %F' "./$2")" != "$1 directory" ]; then
        mv -nT "./$2" "./$2.before-$(date -u +%Y-%m-%dT%H%M%S.%N)"
    fi
}

enter() {
    require_name "$1"
    exists "$1" || mkdir "./$1"
    expected=$PWD/$1
    cd -P "./$1"
    [ "$PWD" = "$expected" ]
}

# Runs in the background, at most once an hour. The move into the bin has set each file's change time.
expire() {
    stamp=/run/expired-$(stat -c %d-%i .)
    if [ -z "$(find "$stamp" -mmin -60 2>/dev/null)" ]; then
        touch "$stamp"
        nice find . -xdev -mindepth 2 ! -newerct "$1 ago" \( ! -type d -o -empty \) -delete 9>&- &
    fi
}

export LC_ALL=C
exec 9>/run/user-folder.lock
flock 9
if [ "$kind" = home ]; then
    create_private "$name"
    exit
fi

rest=$4
while [ -n "$rest" ]; do
    part=${rest%%/*}
    case $rest in */*) rest=${rest#*/} ;; *) rest= ;; esac
    # A visible folder further up may be an ordinary one.
    if [ -z "$rest" ] || [ "${part#.}" != "$part" ]; then set_aside_unless_of 0 "$part"; fi
    enter "$part"
done
[ -z "$4" ] || set_aside_unless_of "$uid" "$5"
create_private "$5"
[ -z "${6-}" ] || expire "$6"
