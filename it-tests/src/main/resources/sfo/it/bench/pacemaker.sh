# pacemaker.sh start|serve ADDRESS RESOURCES, on an appliance in namespaces: started on each; then, on a, until that has them all.
case $1 in
start)
    for own in /dev/shm /etc/corosync /var/lib/corosync /var/lib/pacemaker /var/log; do mount -t tmpfs none $own; done
    install -d -o hacluster -g haclient /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/log/pacemaker /run/resource-agents
    tr ';' '\n' >/etc/corosync/corosync.conf <<END
totem {; version: 2; cluster_name: bench; }
system {; sched_rr: no; move_to_root_cgroup: no; allow_knet_handle_fallback: yes; }
quorum {; provider: corosync_votequorum; two_node: 1; }
nodelist {
  node {; name: a; nodeid: 1; ring0_addr: 10.77.0.11; }
  node {; name: b; nodeid: 2; ring0_addr: 10.77.0.12; }
}
END
    corosync
    setsid --fork pacemakerd </dev/null >/var/log/pacemakerd 2>&1
    ;;
serve)
    until crm_mon -1 2>&1 | grep -q 'Online: . a b '; do sleep 1; done
    crm_attribute --name stonith-enabled --update false
    cibadmin --modify --allow-create --scope configuration --xml-pipe <<END
<configuration>
  <resources><group id="all">
    $(seq -f '<primitive id="share%g" class="ocf" provider="heartbeat" type="Dummy"/>' "$3")
    <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="of-address"><nvpair id="ip" name="ip" value="$2"/></instance_attributes>
    </primitive>
  </group></resources>
  <constraints><rsc_location id="home" rsc="all" node="a" score="100"/></constraints>
</configuration>
END
    until ip addr show eth0 | grep -q " $2/"; do sleep 1; done
    crm_resource --wait
    ;;
esac
