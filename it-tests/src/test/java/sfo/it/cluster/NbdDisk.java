package sfo.it.cluster;

/** A disk whose write cache is the memory of an nbdkit process on its appliance. */
public final class NbdDisk implements Disk {
    /** The kernel detaches the loop device when its last user has gone, so it lasts as long as the appliance's power. */
    private static final String ATTACH = """
            run=$0 link=$1
            mkdir $run; : >$run/file
            nbdkit -P $run/pid -U $run/nbd --filter=error --filter=cache file $link.platter cache=writeback error=EIO \\
                error-pwrite-rate=100% error-pwrite-file=$run/no-writes error-zero-rate=100% error-zero-file=$run/no-writes \\
                error-pread-rate=100% error-pread-file=$run/no-reads
            nbdfuse $run/file "nbd+unix:///?socket=$run/nbd" >$run/log 2>&1 &
            while [ "$(stat -c %s $run/file)" = 0 ]; do sleep 0.02; done
            device=$(losetup --find --show $run/file)
            exec 9<$device
            sleep infinity >/dev/null 2>&1 &
            losetup --detach $device
            ln -sfn $device $link
            """;

    private final Node node;
    private final String device;
    private final String run;

    public NbdDisk(Node node, String name, int mebibytes) {
        this.node = node;
        this.device = node.home().resolveSibling("disk-" + node + "-" + name).toString();
        this.run = "/run/disk-" + name;
        Shell.LOCAL.output("truncate", "-s", mebibytes + "M", device + ".platter");
    }

    @Override
    public String device() {
        return device;
    }

    @Override
    public void attach() {
        node.output("sh", "-ec", ATTACH, run, device);
    }

    @Override
    public void failWrites() {
        node.output("touch", run + "/no-writes");
    }

    @Override
    public void failReadsAndWrites() {
        node.output("touch", run + "/no-writes", run + "/no-reads");
    }

    @Override
    public void hang() {
        node.sh("kill -STOP $(cat " + run + "/pid)");
    }

    @Override
    public void repair() {
        node.sh("cd " + run + "; rm -f no-*; kill -CONT $(cat pid)");
    }
}
