package sfo.it.bench.pacemaker;

import java.util.Optional;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Node;
import sfo.it.cluster.Operator;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;

/** simple-failover with managed DRBD, a witness and a lease of 3 s. */
record Product(Cluster cluster) implements Contender {
    @Override
    public void setUp() {
        cluster.closeAtEnd(() -> cluster.nodes().forEach(node -> Comparison.keepLog(node.name(), node.log())));
        cluster.serve();
        createStorage(Cluster.GROUP, cluster.home().disk());
    }

    /** @param disk a disk whose device has the same name on both members */
    void createStorage(String group, Disk disk) {
        Operator sfo = cluster.home().sfo;
        sfo.must("cdp create %s/tank --engine drbd --backing a=%s --backing b=%2$s".formatted(group, disk.device()));
        sfo.must("share create " + group + " export --nfs --path export --create-directories --client 10.77.0.0/24");
        sfo.must("share create " + group + " docs --smb --guest --path docs --create-directories");
        sfo.must("target create " + group + " vm --client 10.77.0.0/24 --volume tank --size " + LUN_MEBIBYTES + "M");
    }

    @Override
    public void rejoin(Node member) {
        member.start();
    }

    @Override
    public Node awaitReady() {
        Node active = Wait.until("the group is served", cluster::active, Optional::isPresent)
                .orElseThrow();
        cluster.awaitReady(active);
        // A second automatic failover within an hour suspends the next one.
        active.sfo.must("group set demo --auto-failover on");
        active.sfo.await("the replica vote is in force", Status::holdsWrites);
        cluster.awaitPrepared(cluster.peerOf(active), 3);
        return active;
    }

    @Override
    public void move(Node from, Node to) {
        from.sfo.whenReady("move demo --to " + to);
    }

    @Override
    public void failBack(Node from, Node to) {
        from.sfo.whenReady("undo demo");
    }
}
