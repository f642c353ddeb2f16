#!/bin/bash
# Prints the cluster's configuration for crmsh, with the timeouts that the agents advise.
#   resources.sh stock|tuned ADDRESS IQN
set -eu
profile=$1 address=$2 iqn=$3

# operations START STOP MONITOR [INTERVAL]
operations() { echo "op start timeout=$1 op stop timeout=$2 op monitor timeout=$3 interval=${4:-30}"; }
# By default, Pacemaker runs one action at a time on a busy machine.
[ "$profile" != tuned ] || unthrottled='load-threshold=0% node-action-limit=4'
ports="protocol=tcp portno=\"445,2049,3260\" ip=$address"
exported="clientspec=10.77.0.0/24 options=rw"

# The three servers start side by side. Their ports are blocked meanwhile, so that no client sees a missing share or LUN.
cat <<END
property stonith-enabled=true stonith-action=off ${unthrottled:-}
rsc_defaults resource-stickiness=200
primitive power stonith:fence_bench params pcmk_host_list="a b" op monitor interval=60
primitive drbd ocf:linbit:drbd params drbd_resource=r0 op start timeout=240 op stop timeout=100 \
    op promote timeout=90 op demote timeout=90 op notify timeout=90 \
    op monitor role=Promoted interval=29 timeout=20 op monitor role=Unpromoted interval=31 timeout=20
clone mirror drbd meta promotable=true promoted-max=1 clone-max=2 notify=true
primitive block ocf:heartbeat:portblock params $ports action=block $(operations 20 20 10)
primitive files ocf:heartbeat:Filesystem params device=/dev/drbd0 directory=/srv/tank fstype=ext4 options=noatime \
    $(operations 60 60 40)
primitive nfsd ocf:heartbeat:nfsserver params nfs_init_script=/etc/init.d/nfs-server nfs_shared_infodir=/srv/tank/nfs \
    nfs_server_scope=storage nfs_ip=$address $(operations 40 20 20)
primitive export ocf:heartbeat:exportfs params $exported directory=/srv/tank/exports fsid=0 $(operations 40 120 20)
primitive samba lsb:smbd $(operations 20 20 20)
primitive target ocf:heartbeat:iSCSITarget params implementation=tgt iqn="$iqn" tid=1 \
    allowed_initiators=10.77.0.0/24 $(operations 10 10 10 10)
primitive lun ocf:heartbeat:iSCSILogicalUnit params implementation=tgt target_iqn="$iqn" lun=1 path=/srv/tank/lun \
    tgt_bsoflags=sync $(operations 10 10 10)
primitive address ocf:heartbeat:IPaddr2 params ip=$address cidr_netmask=24 nic=eth0 $(operations 20 20 20)
primitive unblock ocf:heartbeat:portblock params $ports action=unblock tickle_dir=/srv/tank/tickle $(operations 20 20 10)
group base block files address
group nfs nfsd export
group iscsi target lun
colocation on-primary inf: base mirror:Promoted
colocation together inf: ( nfs samba iscsi unblock ) base
order promote-first Mandatory: mirror:promote base:start
order unblock-last Mandatory: base ( nfs samba iscsi ) unblock
END
