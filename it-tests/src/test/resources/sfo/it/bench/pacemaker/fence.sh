#!/bin/sh
# A fence agent for the test cluster's power switches. It returns as soon as the machine has stopped.
set -eu
action='' port=''
while IFS='=' read -r key value; do
    case $key in
    action) action=$value ;;
    port) port=$value ;;
    esac
done
case $action in
metadata)
    echo '<resource-agent name="fence_bench"><parameters><parameter name="port"/></parameters>
        <actions><action name="off"/><action name="monitor"/></actions></resource-agent>'
    ;;
off)
    printf off >"/run/machines/$port/power"
    [ "$port" = a ] && number=11 || number=12
    while ping -q -c 1 -W 0.3 "10.79.0.$number"; do sleep 0.1; done
    ;;
monitor) ;;
*) exit 1 ;;
esac
