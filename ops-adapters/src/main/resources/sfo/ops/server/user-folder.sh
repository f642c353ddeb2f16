#!/bin/sh
# user-folder.sh home USER PARENT [LIMITED [bin ...]]
# user-folder.sh bin USER SHARE SHARED OWN [AGE]
# Samba runs this as root before a client uses a share. It creates the user's private home folder PARENT/USER, or recycle
# bin SHARE/SHARED/OWN. Files that have been in any bin for AGE, such as "30 days", are deleted.
# LIMITED is empty, or PARENT's path in its volume. A home folder is then a subvolume with the limit that VolumeLimits.java recorded.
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

as_user() {
    setpriv --reuid "$uid" --regid "$(id -g -- "$user")" --clear-groups \
        --inh-caps +dac_override --ambient-caps +dac_override "$@"
}

# Without a bin, nobody could delete anything from a folder whose quota is used up. See make_room in keep-deleted.c.
with_room() {
    "$@" && return
    limits=$(btrfs qgroup show -rf --raw . | awk '$1 ~ /^0\// && $4 != "none" { print $2, $4 }')
    [ -n "$limits" ]
    subvolume=0/$(btrfs inspect-internal rootid .)
    btrfs qgroup limit $((${limits% *} + 1048576)) "$subvolume" .
    "$@" && status=0 || status=$?
    btrfs qgroup limit "${limits#* }" "$subvolume" .
    return "$status"
}

create_private() {
    require_name "$1"
    exists "$1" || with_room as_user mkdir -m 700 "./$1"
}

# If this is interrupted, or the limit is not recorded yet, the agent sets it within seconds.
create_limited() {
    require_name "$1"
    exists "$1" && return
    limit=$(directory=$2 awk '$0 == $1 " each " ENVIRON["directory"] { print $1 }' "${PWD%/"$2"}/.sfo/quotas") || :
    (umask 077 && as_user btrfs subvolume create "./$1")
    enter "$1"
    btrfs qgroup limit "${limit:-none}" .
    btrfs filesystem sync .
}

# Whoever else owns a bin could read what others delete, or close it so that Samba deletes their files for good.
set_aside_unless_of() {
    require_name "$2"
    if exists "$2" && [ "$(stat -c '%u %F' "./$2")" != "$1 directory" ]; then
        with_room mv -nT "./$2" "./$2.before-$(date -u +%Y-%m-%dT%H%M%S.%N)"
    fi
}

enter() {
    require_name "$1"
    exists "$1" || with_room mkdir "./$1"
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
    if [ -n "${4-}" ]; then create_limited "$name" "$4"; else create_private "$name"; fi
    [ $# -gt 4 ] || exit 0
    shift 4
    exec /bin/sh "$0" "$@"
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
