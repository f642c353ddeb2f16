# shellcheck shell=bash disable=SC2154  # check-systemd sets the variables
# Stand-ins for the services that the manual expects at a site. They run on the gateway and record into $work.

# serve PORT FUNCTION: the function handles each connection on its standard input and output
serve() {
    { declare -p work && declare -f "$2" && echo "$2"; } >"$work/$2"
    socat "TCP-LISTEN:$1,bind=$gateway,fork,reuseaddr" "EXEC:bash $work/$2" &
    listeners+=($!)
}

receive_webhook() {
    local line length=0
    while read -r line && [ ${#line} -gt 1 ]; do
        if [[ ${line,,} =~ ^content-length:\ ([0-9]+) ]]; then length=${BASH_REMATCH[1]}; fi
    done
    { head -c "$length" && echo; } >>"$work/webhook.received"
    printf 'HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n'
}

receive_mail() {
    local line
    printf '220 ready\r\n'
    while read -r line; do
        case $line in
        DATA*) printf '354 go on\r\n' && sed -u '/^\.\r$/q' >>"$work/mail.received" ;;
        QUIT*) printf '221 bye\r\n' && return ;;
        esac
        printf '250 ok\r\n'
    done
}

# The management controller of appliance a. It reads a fence agent's options, and really ends the container.
control_power() {
    local options pid
    options=$(sed -u '/^action=/q')
    pid=$(cat "$work/a.pid")
    [[ $options = *ip=10.79.0.11* && $options = *passwd=SECRET* ]] || return
    if [[ $options = *action=off ]]; then
        ip link set port-a down
        pkill -KILL -P "$pid"
        tail --pid="$pid" --sleep-interval=0.1 --follow /dev/null
    fi
    if kill -0 "$pid" 2>/dev/null; then echo 'Status: ON'; else echo 'Status: OFF'; fi
}

start_services() {
    local name
    serve 80 receive_webhook
    serve 25 receive_mail
    serve 623 control_power
    for name in a b; do
        printf '#!/bin/sh\ncat >>/command.received\n' | install /dev/stdin "$work/$name/usr/local/bin/notify"
    done
    install /dev/stdin "$work/b/usr/sbin/fence_ipmilan" <<EOF
#!/bin/bash
exec 3<>/dev/tcp/$gateway/623 && cat >&3 && read -r status <&3 && echo "\$status" || exit 1
[ "\$status" = 'Status: ON' ] || exit 2
EOF
}

# all_channels_received REGEX
all_channels_received() {
    grep -qE "$1" "$work/webhook.received" && grep -qE "$1" "$work/mail.received" && grep -qE "$1" "$work/b/command.received"
}
