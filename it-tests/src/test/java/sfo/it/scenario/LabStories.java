package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** Two appliances in namespaces, with real mirrors, mounts, servers and networks; a serves a volume by NFS and SMB. */
@Timeout(3600)
@HostTest
abstract class LabStories {
    private static final long SMALLEST_VOLUME = 96L << 20;

    static final Duration LIMIT = Duration.ofMinutes(2);

    final Exec exec = new Exec();
    private final List<Workload> clients = new ArrayList<>();
    NamespaceLab lab;
    Sfo sfo;

    @BeforeAll
    static void inNamespaces() throws Exception {
        Labs.assumePossible("tcpdump");
    }

    @BeforeEach
    void aServes() throws Exception {
        lab = NamespaceLab.make(false);
        sfo = new Sfo(lab);
        Files.createDirectories(faults());
        beforeTheyStart();
        lab.powerOn("a");
        lab.boot("b");
        lab.startAgent("b", "sfo.faults=" + faults());
        sfo.createGroup(LIMIT);
        onA("cdp create demo/tank " + volume());
        onA("share create demo n --nfs --volume tank");
        onA("share create demo s --smb --guest --volume tank");
        awaitMirrors("a", "b");
    }

    String volume() {
        return "--size 96M";
    }

    /** Settings are there, and can be changed. */
    void beforeTheyStart() throws IOException {}

    @AfterEach
    void end() {
        clients.forEach(Workload::close);
        if (lab != null) {
            lab.close();
            assertThat(lab.folder()).doesNotExist();
        }
    }

    final void onA(String words) throws IOException {
        sfo.must("a", words.split(" "));
    }

    final void awaitMirrors(String primary, String secondary) throws IOException {
        sfo.awaitMirrors(primary, secondary, LIMIT);
    }

    /** b as it is when it has noticed that a has no power. */
    final NavigableMap<String, NavigableSet<String>> withoutA() throws IOException {
        // who heard nothing of a since it was given the group back can't know how long to wait for its lease
        sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
        lab.cutPower("a");
        sfo.await("b", "b has lost its mirror", LIMIT, s -> !Sfo.replicating(s, "SECONDARY"));
        sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP, "--dry-run");
        return lab.dump("b");
    }

    final void assertUndone(String what, NavigableMap<String, NavigableSet<String>> before) throws IOException {
        assertUndone(what, before, lab.dump("b"));
    }

    final void assertUndone(
            String what,
            NavigableMap<String, NavigableSet<String>> before,
            NavigableMap<String, NavigableSet<String>> after)
            throws IOException {
        assertThat(HostDump.differences(before, after))
                .as("b, after %s, and all was undone", what)
                .isEmpty();
        JsonNode group = Sfo.group(sfo.status("b"));
        assertThat(group.path("claim").path("appliance").asText()).as(what).isEqualTo("a");
        assertThat(group.path("state").asText()).as(what).isEqualTo("STANDING_BY");
    }

    /** a is back. */
    final void goHome() throws IOException {
        awaitMirrors("b", "a");
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        sfo.must("b", "undo", Lab.GROUP);
        awaitMirrors("a", "b");
    }

    final void aStandsBy() throws IOException {
        sfo.await(
                "a",
                "a stands by",
                LIMIT,
                s -> Sfo.group(s).path("state").asText().equals("STANDING_BY"));
    }

    final Path faults() {
        return lab.folder().resolve("faults");
    }

    /** It strikes once. */
    final void fault(String kind, String what) throws IOException {
        Files.writeString(faults().resolve(kind), what);
    }

    /** At work when this returns. */
    final Workload client(String file) throws IOException {
        return atWork(lab.nfsClient("n", file));
    }

    /** Until the story ends. */
    final Workload atWork(Workload client) throws IOException {
        clients.add(client);
        client.start();
        return client;
    }

    /** Stock clients of SMB, each a new connection. */
    static final Workload smb(Lab lab) throws IOException {
        return lab.clients().stream()
                .filter(client -> client.name().startsWith("SMB"))
                .findFirst()
                .orElseThrow();
    }

    static final void awaitMore(Workload client, int records) {
        int then = client.log().count();
        until(records + " more records", () -> client.log().count() >= then + records);
    }

    static final void until(String what, Callable<Boolean> wanted) {
        await(what).atMost(LIMIT).pollDelay(Duration.ZERO).until(wanted);
    }

    static final void assertNothingLost(Workload client) throws IOException {
        client.stop();
        Workload.Verdict verdict = client.verify();
        assertThat(verdict.acknowledged()).isPositive();
        assertThat(verdict.lost()).as("of %d", verdict.acknowledged()).isEmpty();
    }

    final Exec.Output type(String appliance, String... words) throws IOException {
        return lab.sfo(appliance, LIMIT, List.of(words));
    }

    /** On b; a busy machine may be too slow to prove anything. */
    final Exec.Output failover(String... more) {
        String[] words =
                Stream.concat(Stream.of("failover", Lab.GROUP), Stream.of(more)).toArray(String[]::new);
        List<Exec.Output> replies = new ArrayList<>();
        until("a failover that begins", () -> {
            Exec.Output reply = type("b", words);
            replies.add(reply);
            return !(reply.out() + reply.err()).contains("LOOK-FAILED");
        });
        return replies.get(replies.size() - 1);
    }

    final void mustFailover(String... more) {
        Exec.Output reply = failover(more);
        assertThat(reply.exit()).as("%s", reply).isZero();
    }

    final String inside(String appliance, String... argv) throws Exception {
        return exec.need(Call.within(Duration.ofSeconds(20)), lab.inside(appliance, List.of(argv)), "");
    }

    final String failoverMac() throws Exception {
        inside("b", "ping", "-c1", "-W5", Lab.ADDRESS);
        return inside("b", "ip", "neigh", "show", Lab.ADDRESS)
                .split("lladdr ")[1]
                .split(" ")[0];
    }

    final boolean serves(String appliance) throws IOException {
        return Sfo.group(sfo.status(appliance)).path("servedHere").asBoolean();
    }

    /** Of the whole lab, but for what is on its volumes: journals, logs, backups, settings. */
    final List<String> filesWith(String secret) throws IOException {
        try (Stream<Path> all = Files.walk(lab.folder())) {
            return all.filter(Files::isRegularFile)
                    .filter(file -> contains(file, secret))
                    .map(file -> lab.folder().relativize(file).toString())
                    .toList();
        }
    }

    private static boolean contains(Path file, String secret) {
        try {
            return Files.size(file) < SMALLEST_VOLUME
                    && new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).contains(secret);
        } catch (IOException gone) {
            return false;
        }
    }
}
