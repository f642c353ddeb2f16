package sfo.it.release;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.EmbeddedCluster;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Wait;
import sfo.it.kernel.DrbdFixtureRecorder;
import sfo.testing.Released;

/** Runs a release's agents and saves what they store. Called by {@code it-tests/bin/pin-release}. */
public final class FixtureRecorder {
    private final Release release;
    private final Path out;

    private FixtureRecorder(Release release, Path out) {
        this.release = release;
        this.out = out;
    }

    /** Arguments: the release's built checkout, the output directory, and optionally the parts to record. */
    public static void main(String[] arguments) throws Exception {
        FixtureRecorder recorder = new FixtureRecorder(new Release(Path.of(arguments[0])), Path.of(arguments[1]));
        List<String> named = List.of(arguments).subList(2, arguments.length);
        for (String part : named.isEmpty() ? recorder.parts() : named) {
            System.out.println("Recording " + part);
            recorder.record(part);
        }
    }

    private boolean isAfter(Released earlier) {
        return EnumSet.range(Released.V0_1_0_SNAPSHOT, earlier).stream().noneMatch(each -> out.endsWith(each.commit));
    }

    private List<String> parts() {
        List<String> parts = new ArrayList<>(List.of("normal", "failed-over", "mirror"));
        if (isAfter(Released.V0_1_0_SNAPSHOT)) {
            parts.addAll(List.of("automatic", "drbd"));
        }
        if (isAfter(Released.V0_2_0)) {
            parts.addAll(List.of("site", "zfs"));
        }
        if (isAfter(Released.V0_3_0)) {
            parts.add("tiebreaker");
        }
        return parts;
    }

    private void record(String part) throws Exception {
        Path archive = out.resolve(part + ".tar.gz");
        switch (part) {
            case "normal", "failed-over" -> recordPair(part);
            case "mirror" -> recordMirror();
            case "automatic" -> recordAutomaticFailover();
            case "drbd" -> DrbdFixtureRecorder.record(release, archive, isAfter(Released.V0_2_0));
            case "site" -> {
                try (Cluster cluster =
                        SiteFixture.spec().beforeStart(release::install).serve()) {
                    SiteFixture.record(cluster, archive);
                }
            }
            case "zfs" -> {
                try (Cluster cluster =
                        ZfsFixture.spec().beforeStart(release::install).create()) {
                    ZfsFixture.record(cluster, archive);
                }
            }
            case "tiebreaker" -> {
                try (Cluster cluster =
                        TiebreakerFixture.spec().beforeStart(release::install).serve()) {
                    TiebreakerFixture.record(cluster, archive);
                }
            }
            default -> throw new IllegalArgumentException("part \"" + part + "\": expected one of " + parts());
        }
    }

    /**
     * Archives an embedded pair after a power cut of both appliances, together with the active appliance's last report.
     */
    private void recordPair(String state) throws Exception {
        try (EmbeddedCluster cluster = embeddedSpec().serve().embedded()) {
            Node a = cluster.node("a");
            Node b = cluster.node("b");
            a.sfo.must("target create web disk --client 10.77.0.0/24 --volume tank --size 16M");
            a.sfo.must("auto create web scrub --scrub --volume tank --at @monthly");
            a.sfo.must("auto disable scrub");
            if (isAfter(Released.V0_1_0_SNAPSHOT)) {
                editUntilCompacted(cluster);
            }
            a.sfo.must("backup now");
            if (state.equals("normal")) {
                Files.write(out.resolve("json-output.txt"), JsonOutput.fields(a, b));
                archive(cluster, a, state);
            } else {
                cluster.failOver();
                cluster.prepareUndo();
                archive(cluster, b, state);
            }
        }
    }

    /** Three members after an automatic failover to b, which has moved the replica to the spare c. */
    private void recordAutomaticFailover() throws Exception {
        ClusterSpec spec = embeddedSpec().nodes("a", "b", "c").group("--lease 5");
        spec.beforeStart(cluster -> Fixtures.enableAlerts(cluster.node("b")));
        try (EmbeddedCluster cluster = spec.serve().embedded()) {
            Node a = cluster.node("a");
            Node b = cluster.node("b");
            if (isAfter(Released.V0_2_0)) {
                a.sfo.must("group set web --nic b=eth0,no-mac-test --nic c=eth0,ipvlan -y");
                a.sfo.must("share create web vm --smb --guest --continuous --path vm --create-directories");
                storeLeaseExtension(cluster);
            }
            a.sfo.must("group set web --auto-failover on");
            a.sfo.must("backup now");
            cluster.awaitNormal();
            a.cutPower();
            b.sfo.awaitServing();
            cluster.awaitMirrors(b, cluster.node("c"));
            Wait.until("b has stored an alert", () -> Files.exists(b.data().resolve("alerts.json")));
            archive(cluster, b, "automatic");
        }
    }

    /** A cluster that runs the release. The release also generates the keys, because they are archived too. */
    private ClusterSpec embeddedSpec() {
        return ClusterSpec.needing(Need.SIMULATED_HOSTS)
                .groupName(Fixtures.GROUP)
                .beforeStart(cluster -> {
                    release.install(cluster);
                    Shell.LOCAL.sh("rm -r '%1$s'; '%2$s' agent keys --out '%1$s' %3$s"
                            .formatted(
                                    cluster.folder().resolve("keys"),
                                    release.launcher(),
                                    String.join(" ", cluster.spec.names())));
                });
    }

    private static void storeLeaseExtension(EmbeddedCluster cluster) {
        cluster.awaitNormal();
        cluster.home().stopAgent();
        Shell.LOCAL.output("grep", "-rq", "LeaseExtensions", cluster.node("b").data() + "/journal");
        cluster.start();
        cluster.awaitNormal();
    }

    private static void editUntilCompacted(Cluster cluster) {
        for (int edit = 0; edit < 55; edit++) {
            cluster.home().sfo.must("share create web passing --nfs --volume tank --path data --client 10.77.0.0/24");
            cluster.home().sfo.must("share destroy web passing -y");
        }
        cluster.nodes().forEach(node -> node.output("grep", "-rqi", "compacted", node.data() + "/journal"));
    }

    private void archive(EmbeddedCluster cluster, Node active, String state) throws Exception {
        cluster.write(state);
        Fixtures.writeReport(cluster.folder(), active);
        cluster.nodes().forEach(Node::killAgent);
        cluster.nodes().forEach(Node::cutPower);
        List<String> directories = new ArrayList<>(List.of("world"));
        cluster.nodes().forEach(node -> directories.add(node + "/data"));
        Fixtures.pack(cluster.folder(), out.resolve(state + ".tar.gz"), directories);
    }

    /** Saves the records of a real mirror in each role, and the claim file on its volume. */
    private void recordMirror() throws IOException {
        ClusterSpec spec = ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS);
        try (Cluster cluster = spec.beforeStart(release::install).serve()) {
            Node b = cluster.node("b");
            saveRecord(cluster.home(), "primary");
            saveRecord(b, "secondary");
            cluster.failOverTo(b);
            saveRecord(b, "promoted");
            Files.writeString(out.resolve("claim"), b.output("cat", Cluster.TANK + "/.sfo/claim"));
        }
    }

    private void saveRecord(Node node, String role) throws IOException {
        Files.write(
                out.resolve("mirror-" + role + ".json"),
                Files.readAllBytes(node.data().resolve("mirror/mirror/demo/tank.json")));
    }
}
