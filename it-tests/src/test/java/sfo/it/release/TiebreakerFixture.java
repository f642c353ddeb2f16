package sfo.it.release;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.ShareServer;
import sfo.it.cluster.Wait;
import sfo.it.cluster.host.Health;
import sfo.ops.api.HostException;

/**
 * The disks of a pair with real servers, and the files on its tie-breaker's share. The group has failed over to b, which
 * has overruled a change that only a had stored. Both members have recorded the volume's progress.
 */
final class TiebreakerFixture {
    static final String TEXT = "written on b";

    private TiebreakerFixture() {}

    static ClusterSpec spec() {
        return ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS);
    }

    static void record(Cluster cluster, Path archive) throws IOException, HostException {
        Node a = cluster.node("a");
        Node b = cluster.node("b");
        b.killAgent();
        a.sfo.must("share set demo s --read-only");
        a.cutPower();
        b.start();
        b.sfo.whenReady("failover demo -y --accept-loss");
        a.start();
        a.sfo.awaitReason("CHANGE-OVERRULED");
        cluster.awaitReady(b);

        ShareServer nas = cluster.real().nas();
        b.sfo.must("group set demo -y --lease 5 --auto-failover on" + nas.options("sfo"));
        Health.awaitReplicaVote(cluster, b);
        b.sh("printf '" + TEXT + "' >" + Cluster.TANK + "/data/file; sync -f " + Cluster.TANK);
        b.sfo.must("backup now");
        for (Node member : cluster.members()) {
            Wait.until(member + " has stored the progress", () -> Files.exists(progressFile(member)));
        }
        Fixtures.writeReport(cluster.folder(), b);
        cluster.nodes().forEach(Node::killAgent);
        cluster.nodes().forEach(Node::cutPower);
        String share = cluster.folder().relativize(nas.directory()).toString();
        Fixtures.pack(cluster.folder(), archive, List.of("a/data", "b/data", share));
    }

    static Path progressFile(Node member) {
        return member.data().resolve("progress/demo.json");
    }
}
