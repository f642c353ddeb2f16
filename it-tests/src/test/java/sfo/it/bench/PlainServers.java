package sfo.it.bench;

import java.util.ArrayList;
import java.util.List;
import sfo.it.cluster.Node;

/** Samba, NFS-Ganesha and tgt with their default behaviour, on an appliance's own address. */
final class PlainServers {
    /**
     * A script that formats and mounts a device, and resets its dirty page limit. A loop device can still have the
     * limit that a killed appliance set for its volume.
     */
    private static final String MOUNT = """
            mkfs.ext4 -q -E nodiscard,assume_storage_prezeroed=1 "$0"
            mount --mkdir "$0" "$1"
            mkdir -m 777 "$1/smb" "$1/nfs"
            cd "/sys/class/bdi/$(mountpoint -d "$1")"
            echo 100 >max_ratio
            [ ! -e strict_limit ] || echo 0 >strict_limit
            """;

    private static final String START = """
            address=$0 size=$1 run=/run/plain; shift
            mkdir -p $run /run/rpcbind; cd $run
            exec </dev/null >start.log
            printf '%s\\n' '[global]' "interfaces = $address" 'bind interfaces only = yes' \\
                'map to guest = Bad User' "log file = $run/smb.log" >smb.conf
            printf "%s = $run\\n" {lock,state,cache,pid}' directory' {private,ncalrpc}' dir' >>smb.conf
            echo "NFS_CORE_PARAM { Bind_addr = $address; mount_path_pseudo = true; Enable_NLM = false; Enable_RQUOTA = false; }
                NFSv4 { Graceless = true; RecoveryRoot = $run; }" >nfs.conf
            rpcbind
            tgtd -C 21 --iscsi portal=$address:3260 2>&1
            until tgtadm -C 21 -m system -o show 2>&1; do sleep 0.1; done
            for name; do
                root=/srv/$name id=$((id + 1))
                printf '%s\\n' "[$name-smb]" "path = $root/smb" 'guest ok = yes' 'read only = no' >>smb.conf
                echo "EXPORT { Export_Id = $id; Path = $root/nfs; Pseudo = /$name-nfs; Access_Type = RW; SecType = sys;
                    FSAL { Name = VFS; } }" >>nfs.conf
                truncate -s $size $root/lun
                tgtadm -C 21 -L iscsi -t $id -m target -o new -T iqn.2024-07.internal.simple-failover:$name:vm
                tgtadm -C 21 -L iscsi -t $id -m logicalunit -o new -l 1 -b $root/lun
                tgtadm -C 21 -L iscsi -t $id -m target -o bind -I ALL
            done
            smbd -D -s $run/smb.conf 2>&1
            ganesha.nfsd -f $run/nfs.conf -L $run/nfs.log -p $run/nfs.pid 2>&1
            """;

    private final Node node;
    private final List<String> names = new ArrayList<>();

    PlainServers(Node node) {
        this.node = node;
    }

    /** Formats a blank device, which {@link #start} will serve under this name, and returns its mount point. */
    String add(String name, String device) {
        names.add(name);
        node.output("sh", "-ec", MOUNT, device, "/srv/" + name);
        return "/srv/" + name;
    }

    /** Starts the servers, without waiting for them to answer. */
    void start(int lunMebibytes) {
        List<String> argv = new ArrayList<>(List.of("bash", "-ec", START, node.address(), lunMebibytes + "M"));
        argv.addAll(names);
        node.output(argv.toArray(String[]::new));
    }
}
