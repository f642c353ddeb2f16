# shellcheck shell=bash disable=SC2004,SC2034,SC2154  # check-systemd declares the variables
# A client with a kernel of its own, which mounts the share and writes numbered files.

# The client sees this machine's files read-only, and the directory $work/client as /run/client.
boot_client() {
    mkdir -p "$work/client/written"
    touch "$work/client/acknowledged"
    install /dev/stdin "$work/client/init" <<INIT
#!/bin/sh -e
export PATH=/usr/sbin:/usr/bin
mount -t proc none /proc
mount -t tmpfs none /run
mkdir /run/client /run/lib
mount -t hostfs -o $work/client none /run/client
ln -s /usr/lib/uml/modules /run/lib/modules
printf '#!/bin/sh\nexec /usr/sbin/modprobe --dirname /run "\$@"\n' >/run/modprobe
chmod +x /run/modprobe
echo /run/modprobe >/proc/sys/kernel/modprobe
/run/modprobe cifs
ip address add 10.77.0.50/24 dev eth0
ip link set eth0 up
cd /run/client
while sleep 0.3; do
    mv command running 2>/dev/null || continue
    sh running >output 2>&1 && echo 0 >status || echo 1 >status
done
INIT
    cat >"$work/client/write" <<'WRITE'
number=0
while sleep 0.2; do
    number=$((number + 1))
    head -c 20000 /dev/urandom >written/$number
    if dd if=written/$number of=/mnt/$number bs=20000 conv=fsync status=none; then
        echo $number >>acknowledged
    else
        echo $number >>failed
    fi
done
WRITE
    ip tuntap add dev port-client mode tap
    ip link set port-client master br0 up
    TMPDIR=/run setsid "$repository/it-tests/bin/uml/linux.uml" mem=128M quiet con=null con0=null,fd:1 ssl=null root=/dev/root rootfstype=hostfs \
        rootflags=/ ro "init=$work/client/init" uml_dir=/run eth0=tuntap,port-client,02:5f:00:00:00:50 \
        </dev/null >"$work/client.console" 2>&1 &
    client=$!
    disown
}

on_client() {
    rm -f "$work/client/status"
    echo "$1" >"$work/client/next"
    mv "$work/client/next" "$work/client/command"
    await "the client has run: $1" test -s "$work/client/status"
    cat "$work/client/output"
    [ "$(cat "$work/client/status")" = 0 ]
}

acknowledged() { wc -l <"$work/client/acknowledged"; }
has_written() { [ "$(acknowledged)" -ge "$1" ]; }
await_writes() { await "the client writes" has_written $(($(acknowledged) + 3)); }
failed_writes() { [ ! -e "$work/client/failed" ] || xargs <"$work/client/failed"; }

# survived DESCRIPTION: the client writes again, and another client reads back every acknowledged file
survived() {
    local number numbers copy
    await_writes
    numbers=$(cat "$work/client/acknowledged")
    copy=$(mktemp -d "$work/copy.XXXXXX")
    timeout 60 smbclient --configfile=/dev/null --no-pass "//$address/docs" --command "lcd $copy; prompt; mget *" \
        >"$work/copy.log" 2>&1 || fail "cannot read the share: $(tail "$work/copy.log")"
    for number in $numbers; do
        cmp "$work/client/written/$number" "$copy/$number" || fail "acknowledged file $number is lost"
    done
    passed "$1; $(wc -w <<<"$numbers") acknowledged files are intact"
}
