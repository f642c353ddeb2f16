package sfo.it.bench.pacemaker;

import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.machine.LeaseModules;
import sfo.protocol.model.Engine;

/** Software that serves the export {@code export}, the share {@code docs} and the target {@code vm} from two machines. */
interface Contender {
    int LUN_MEBIBYTES = 96;

    /** Creates the mirror and the shares, on machines that have not booted yet. */
    void setUp();

    /** Starts the cluster software on a member that has just booted. */
    void rejoin(Node member);

    /** Waits until one member serves and the other would take over by itself. Returns the one that serves. */
    Node awaitReady();

    void move(Node from, Node to);

    void failBack(Node from, Node to);

    /** Two machines with a disk each, and a host for the third vote. Nothing has power yet. */
    static ClusterSpec machines(int diskMebibytes) {
        return ClusterSpec.needing(Need.REAL_SERVERS)
                .tools("linux.uml", "gcc", "sqlite3", "tgtd", "iscsiadm", "mount.nfs", "mount.cifs")
                .nodes("a", "b", Cluster.WITNESS)
                .group("--lease 3 --auto-failover on")
                .engine(Engine.DRBD)
                .disks(diskMebibytes)
                .withoutVolume()
                .beforeStart(LeaseModules::install);
    }
}
