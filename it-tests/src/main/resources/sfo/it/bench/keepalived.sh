# keepalived.sh start|serve ADDRESS, on an appliance in namespaces: started on each; then, on a, until that has the address.
case $1 in
start)
    cat >/run/keepalived.conf <<END
vrrp_instance bench {
  interface eth0
  virtual_router_id 77
  priority $([ "$(hostname)" = a ] && echo 200 || echo 100)
  virtual_ipaddress {
    $2/24
  }
}
END
    keepalived --vrrp --use-file /run/keepalived.conf
    ;;
serve) until ip addr show eth0 | grep -q " $2/"; do sleep 0.2; done ;;
esac
