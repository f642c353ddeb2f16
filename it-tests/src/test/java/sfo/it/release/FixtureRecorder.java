package sfo.it.release;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.it.vm.DrbdFixtureRecorder;
import sfo.testing.Released;

/** Runs a release's agents and saves what they store. Called by {@code it-tests/bin/pin-release}. */
public final class FixtureRecorder {
    private final Release release;
    private final Path out;
    private final boolean format2;

    private FixtureRecorder(Release release, Path out) {
        this.release = release;
        this.out = out;
        this.format2 = !out.endsWith(Released.V0_1_0_SNAPSHOT.commit);
    }

    /** Arguments: the release's built checkout, and the output directory. */
    public static void main(String[] arguments) throws Exception {
        FixtureRecorder recorder = new FixtureRecorder(new Release(Path.of(arguments[0])), Path.of(arguments[1]));
        recorder.recordPair("normal");
        recorder.recordPair("failed-over");
        recorder.recordMirror();
        if (recorder.format2) {
            recorder.recordAutomaticFailover();
            DrbdFixtureRecorder.main(arguments);
        }
    }

    /** Archives an embedded pair after a power cut of both appliances, with what the active one reported last. */
    private void recordPair(String state) throws Exception {
        Path folder = Files.createTempDirectory("sfo-fixture");
        try (Pair pair = Pair.off(folder)) {
            serve(pair, folder);
            pair.a.must("target", "create", Pair.GROUP, "disk", "--volume", "tank", "--size", "16M");
            pair.a.must("auto", "create", Pair.GROUP, "scrub", "--scrub", "--volume", "tank", "--at", "@monthly");
            pair.a.must("auto", "disable", "scrub");
            if (format2) {
                editUntilCompacted(pair);
            }
            pair.a.must("backup", "now");
            Appliance active = pair.a;
            if (state.equals("normal")) {
                Files.write(out.resolve("json-output.txt"), JsonOutput.fields(pair));
            } else {
                pair.failedOver();
                active = pair.b;
            }
            archive(pair, active, folder, state);
        } finally {
            Release.run(List.of("rm", "-rf", folder.toString()));
        }
    }

    /** Three members after an automatic failover to b, which has moved the replica to the spare c. */
    private void recordAutomaticFailover() throws Exception {
        Path folder = Files.createTempDirectory("sfo-fixture");
        try (Pair three = Pair.off(folder, "a", "b", "c")) {
            Fixtures.enableAlerts(folder, "b");
            serve(three, folder, "--lease", "4");
            three.a.must("group", "set", Pair.GROUP, "--auto-failover", "on");
            three.a.must("backup", "now");
            three.until("b is ready", three::isNormal);
            three.cutPower(three.a);
            three.until("b serves", () -> three.serves(three.b));
            three.until("c has the replica", () -> three.replicating(three.appliance("c"), "SECONDARY"));
            three.until(
                    "b has stored an alert", () -> Files.exists(three.b.data().resolve("alerts.json")));
            archive(three, three.b, folder, "automatic");
        } finally {
            Release.run(List.of("rm", "-rf", folder.toString()));
        }
    }

    private void serve(Pair pair, Path folder, String... options) throws Exception {
        String keys = folder.resolve("keys").toString();
        Release.run(List.of("rm", "-r", keys));
        List<String> command = new ArrayList<>(List.of(release.launcher().toString(), "agent", "keys", "--out", keys));
        pair.all.forEach(appliance -> command.add(appliance.name()));
        Release.run(command);
        pair.all.forEach(appliance -> appliance.useBuild(release.checkout()));
        pair.serve(options);
    }

    private static void editUntilCompacted(Pair pair) throws Exception {
        for (int edit = 0; edit < 55; edit++) {
            pair.a.must("share", "create", Pair.GROUP, "passing", "--nfs", "--volume", "tank");
            pair.a.must("share", "destroy", Pair.GROUP, "passing", "-y");
        }
        for (Appliance appliance : pair.all) {
            Release.run(List.of(
                    "grep",
                    "-rqi",
                    "compacted",
                    appliance.data().resolve("journal").toString()));
        }
    }

    private void archive(Pair pair, Appliance active, Path folder, String state) throws Exception {
        pair.write("records", state);
        Fixtures.writeReport(
                folder,
                pair.group(active),
                active.must("history").json(),
                active.must("backup", "list").json());
        pair.all.forEach(Appliance::kill);
        pair.all.forEach(pair::cutPower);
        List<String> directories = new ArrayList<>(List.of("world"));
        pair.all.forEach(appliance -> directories.add(appliance.name() + "/data"));
        Fixtures.pack(folder, out.resolve(state + ".tar.gz"), directories);
    }

    /** Saves the records of a real mirror in each role, and the claim file on its volume. */
    private void recordMirror() throws Exception {
        try (NamespaceLab lab = NamespaceLab.make(false)) {
            release.serve(lab);
            saveRecord(lab, "a", "primary");
            saveRecord(lab, "b", "secondary");
            lab.cutPower("a");
            new Sfo(lab).awaitDone("b", Duration.ofMinutes(1), "failover", Lab.GROUP);
            saveRecord(lab, "b", "promoted");
            Files.writeString(
                    out.resolve("claim"),
                    Release.run(lab.inside("b", List.of("cat", "/srv/sfo/demo/tank/.sfo/claim"))));
        }
    }

    private void saveRecord(NamespaceLab lab, String appliance, String role) throws IOException {
        Files.write(
                out.resolve("mirror-" + role + ".json"),
                Files.readAllBytes(lab.folder().resolve(appliance + "/data/mirror/mirror/demo/tank.json")));
    }
}
