#!/bin/bash
# Configures a member that has just booted, and starts its cluster daemons.
#   member.sh stock|tuned DISK SHARED-DIRECTORY
set -eu
profile=$1 disk=$2 shared=$3
tuned() { [ "$profile" != tuned ] || printf '%s\n' "$@"; }

# The tuned profile declares a member dead after 3 s (token and consensus), which is the length of the product's lease.
cat >/etc/corosync/corosync.conf <<END
totem {
    version: 2
    cluster_name: bench
    $(tuned 'token: 1350' 'consensus: 1650')
}
system {
    move_to_root_cgroup: no
    allow_knet_handle_fallback: yes
}
logging {
    to_logfile: yes
    logfile: /var/log/corosync/corosync.log
    timestamp: hires
}
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        $(tuned 'timeout: 1800')
        net {
            host: 10.77.0.13
            algorithm: ffsplit
            tls: off
        }
    }
}
nodelist {
$(printf 'node {\nname: %s\nnodeid: %s\nring0_addr: 10.78.0.1%s\nring1_addr: 10.77.0.1%s\n}\n' a 1 1 1 b 2 2 2)
}
END

cat >/etc/drbd.d/r0.res <<END
resource r0 {
    device /dev/drbd0;
    disk $disk;
    meta-disk internal;
    net { protocol C; $(tuned 'ping-int 1; ping-timeout 20; timeout 50; ko-count 3;') }
    disk { on-io-error detach; fencing resource-and-stonith; al-extents 6007; c-fill-target 1M; c-min-rate 20M; }
    handlers {
        fence-peer /usr/lib/drbd/crm-fence-peer.sh;
        after-resync-target /usr/lib/drbd/crm-unfence-peer.sh;
    }
    on a { address 10.78.0.11:7788; }
    on b { address 10.78.0.12:7788; }
}
END

cat >/etc/samba/smb.conf <<END
[global]
netbios name = storage
map to guest = bad user
load printers = no
[docs]
path = /srv/tank/docs
guest ok = yes
read only = no
END
tuned '[nfsd]' 'lease-time = 10' 'grace-time = 10' >/etc/nfs.conf

install "$shared/fence.sh" /usr/sbin/fence_bench
install "$shared/nfs-server.sh" /etc/init.d/nfs-server
ln -s "$shared" /run/machines
for directory in /var/lib/{corosync,pacemaker,samba} /var/log; do mount -t tmpfs none "$directory"; done
install -d -o hacluster -g haclient /var/lib/pacemaker/{cib,pengine} /var/log/pacemaker
mkdir -p /run/{resource-agents,rpcbind,corosync-qdevice,samba} /var/log/{corosync,crmsh,samba} /var/lib/samba/private /srv/tank
ln -sf iptables-legacy /usr/sbin/iptables
# iptables 1.8.9 lists protocols by number, so Debian 12's agent would never find its own rule.
sed -i '/"^DROP/s/.{1}/[tcp6]*/' /usr/lib/ocf/resource.d/heartbeat/portblock
modprobe -a nfsd iptable_filter xt_multiport xt_tcpudp ipt_REJECT
mount -t nfsd none /proc/fs/nfsd

exec </dev/null >/var/log/daemons.log
rpcbind
tgtd 2>&1
corosync
until corosync-cmapctl -g totem.cluster_name 2>&1; do pidof corosync; sleep 0.2; done
corosync-qdevice
setsid --fork pacemakerd 2>&1
