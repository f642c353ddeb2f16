package sfo.it.release;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.protocol.json.Json;

/** Runs a release's agents and saves what they store. Called by {@code it-tests/bin/pin-release}. */
public final class FixtureRecorder {
    private final Release release;
    private final Path out;

    private FixtureRecorder(Release release, Path out) {
        this.release = release;
        this.out = out;
    }

    /** Arguments: the release's built checkout, and the output directory. */
    public static void main(String[] arguments) throws Exception {
        FixtureRecorder recorder = new FixtureRecorder(new Release(Path.of(arguments[0])), Path.of(arguments[1]));
        recorder.recordPair("normal");
        recorder.recordPair("failed-over");
        recorder.recordMirror();
    }

    /** Archives an embedded pair after a power cut of both appliances, with what the active one reported last. */
    private void recordPair(String state) throws Exception {
        Path folder = Files.createTempDirectory("sfo-fixture");
        try (Pair pair = Pair.off(folder)) {
            String keys = folder.resolve("keys").toString();
            Release.run(List.of("rm", "-r", keys));
            Release.run(List.of(release.launcher().toString(), "agent", "keys", "--out", keys, "a", "b"));
            pair.all.forEach(appliance -> appliance.useBuild(release.checkout()));
            pair.serve();
            pair.a.must("target", "create", Pair.GROUP, "disk", "--volume", "tank", "--size", "16M");
            pair.a.must("auto", "create", Pair.GROUP, "scrub", "--scrub", "--volume", "tank", "--at", "@monthly");
            pair.a.must("auto", "disable", "scrub");
            pair.a.must("backup", "now");
            Appliance active = pair.a;
            if (state.equals("normal")) {
                Files.write(out.resolve("json-output.txt"), JsonOutput.fields(pair));
            } else {
                pair.failedOver();
                active = pair.b;
            }
            pair.write("records", state);
            Files.writeString(
                    folder.resolve("reported.json"),
                    Json.text(Map.of(
                            "group", pair.group(active),
                            "history", active.must("history").json(),
                            "backups", active.must("backup", "list").json())));
            pair.all.forEach(Appliance::kill);
            pair.all.forEach(pair::cutPower);
            Release.run(List.of(
                    "tar",
                    "-czSf",
                    out.resolve(state + ".tar.gz").toString(),
                    "-C",
                    folder.toString(),
                    "--exclude=reserve*",
                    "--exclude=*.so",
                    "--exclude=ca.key",
                    "reported.json",
                    "keys",
                    "world",
                    "a/data",
                    "b/data"));
        } finally {
            Release.run(List.of("rm", "-rf", folder.toString()));
        }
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
