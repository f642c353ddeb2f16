package sfo.it.kernel;

import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Wait;

/** The DRBD resource {@code r0}, which an administrator has configured on a and b. */
public final class ManualDrbd {
    static final String FILE = "/etc/drbd.d/r0.res";

    private static final String CONFIGURE = """
            cat >FILE <<EOF
            resource r0 {
              device /dev/drbd0;
              disk BACKING;
              meta-disk internal;
              net { protocol C; }
              disk { c-plan-ahead 0; resync-rate 40M; }
              on a { address 10.78.0.11:7788; }
              on b { address 10.78.0.12:7788; }
            }
            EOF
            """.replace("FILE", FILE);

    private ManualDrbd() {}

    /** Machines that have booted with the resource on their disks. The group has no volume. */
    static ClusterSpec onDisks(int mebibytes) {
        return Machines.withDisks(mebibytes)
                .beforeStart(cluster -> create(cluster, cluster.home().disk().device()));
    }

    /** Boots the machines and connects the resource. It needs no resync, because the backings are blank. */
    public static void create(Cluster cluster, String backing) {
        Machines.atBoot(cluster, CONFIGURE.replace("BACKING", backing));
        Machines.boot(cluster);
        cluster.members().forEach(member -> member.sh("drbdadm create-md --force r0; drbdadm up r0"));
        cluster.home().sh("drbdadm wait-connect r0; drbdadm new-current-uuid --clear-bitmap r0");
    }

    /** @param query such as {@code cstate} or {@code dstate} */
    static String state(Node node, String query) {
        return node.output("drbdadm", query, "r0").strip();
    }

    static void await(Node node, String query, String wanted) {
        Wait.until("r0 is " + wanted + " on " + node, () -> state(node, query), wanted::equals);
    }
}
