package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.lab.Capture;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.it.harness.Speakers;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * I1 on real networks that pass some frames and not others: while any channel shows life a failover is refused, and when
 * all is healed there is one view and one holder. What is cut is what b hears; the client's way is not.
 */
@Tag("I1")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
@LongTest
@HostTest
class PartitionsIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String WORDS = "ether type ip ether saddr { 02:5f:00:00:00:0b, 02:5f:00:00:01:0b }";

    private static final String SHARED_BY_THE_DISTRIBUTION = """
            [global]
            map to guest = Bad User
            [by-fstab]
            path = /srv/by-fstab
            guest ok = yes
            """;

    private final Exec exec = new Exec();
    private NamespaceLab lab;
    private Sfo sfo;
    private Workload client;

    @BeforeAll
    void aServes() throws Exception {
        Labs.assumePossible();
        lab = NamespaceLab.make(false);
        sfo = new Sfo(lab);
        for (String appliance : Lab.APPLIANCES) {
            lab.powerOn(appliance);
        }
        sfo.createGroup(LIMIT);
        onA("cdp create demo/tank --size 96M");
        onA("share create demo n --nfs --volume tank");
        onA("share create demo s --smb --guest --volume tank");
        sfo.awaitMirrors("a", "b", LIMIT);
        client = lab.nfsClient("n", "records");
        client.start();
    }

    @BeforeEach
    void allIsWell() throws IOException {
        oneViewAndOneHolder();
    }

    @AfterEach
    void heal() throws Exception {
        // fails where there is none
        exec.run(Call.within(LIMIT), lab.inside("b", List.of("nft", "flush", "ruleset")), "");
    }

    @AfterAll
    void nothingIsLost() throws IOException {
        if (client != null) {
            client.stop();
            Workload.Verdict verdict = client.verify();
            client.close();
            lab.close();
            assertThat(lab.folder()).doesNotExist();
            assertThat(verdict.acknowledged()).isPositive();
            assertThat(verdict.lost()).isEmpty();
        } else if (lab != null) {
            lab.close();
        }
    }

    private void onA(String words) throws IOException {
        sfo.must("a", words.split(" "));
    }

    private void oneViewAndOneHolder() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            sfo.await(appliance, "one view on " + appliance, LIMIT, Sfo::allUp);
        }
        sfo.awaitMirrors("a", "b", LIMIT);
        sfo.await("a", "a serves", LIMIT, s -> serves(s));
        assertThat(serves(sfo.status("b"))).isFalse();
        goesOn();
    }

    private static boolean serves(com.fasterxml.jackson.databind.JsonNode status) {
        return Sfo.group(status).path("servedHere").asBoolean();
    }

    private void goesOn() {
        int then = client.log().count();
        until("the client goes on", () -> client.log().count() > then + 10);
    }

    private static void until(String what, Callable<Boolean> wanted) {
        await(what).atMost(LIMIT).pollDelay(Duration.ZERO).until(wanted);
    }

    /** From now on b drops what these rules say. */
    private void cut(String rules) throws HostException {
        exec.need(Call.within(LIMIT), lab.inside("b", List.of("nft", "-f", "-")), rules);
    }

    /** What comes in on that NIC, of these words; and, if they are none, what goes out. */
    private static String on(String nic, String what) {
        String in = "table netdev cut_" + nic + " { chain in { type filter hook ingress device " + nic + " priority 0; "
                + what + " drop; }; }\n";
        String out = "table inet cut_" + nic + " { chain out { type filter hook output priority 0; oifname " + nic
                + " drop; }; }\n";
        return what.isEmpty() ? in + out : in;
    }

    private void refused(String... codes) throws IOException {
        Exec.Output reply = lab.sfo("b", LIMIT, List.of("failover", Lab.GROUP, "--accept-loss"));
        assertThat(reply.exit()).as("%s", reply).isEqualTo(3);
        assertThat(reply.out() + reply.err()).contains(codes);
        assertThat(serves(sfo.status("a"))).isTrue();
        assertThat(serves(sfo.status("b"))).isFalse();
        goesOn();
    }

    private void awaitMirrorLost() throws IOException {
        sfo.await("b", "b has lost its mirror", LIMIT, s -> !Sfo.replicating(s, "SECONDARY"));
    }

    private void awaitUnreachable() throws IOException {
        sfo.await("b", "b does not reach a", LIMIT, s -> !Sfo.allUp(s));
    }

    @Test
    void betweenTheAgentsOnly() throws Exception {
        String ports = "meta l4proto tcp th dport { 7800, 7801 } drop; meta l4proto tcp th sport { 7800, 7801 } drop;";
        cut("table inet cut { chain in { type filter hook input priority 0; " + ports + " };\n"
                + " chain out { type filter hook output priority 0; " + ports + " }; }\n");
        awaitUnreachable();
        refused("PEER-ALIVE", "ADDRESS-ANSWERS");
        heal();
        oneViewAndOneHolder();
    }

    @Test
    void theStorageNetworkOnly() throws Exception {
        cut(on("eth1", ""));
        awaitMirrorLost();
        refused("PEER-ALIVE", "ADDRESS-ANSWERS");
        heal();
        oneViewAndOneHolder();
    }

    @Test
    void theClientsNetworkOnly() throws Exception {
        cut(on("eth0", ""));
        awaitUnreachable();
        refused("PEER-ALIVE");
        heal();
        oneViewAndOneHolder();
    }

    /** Of a, b gets frames that carry no IP: the wire itself shows that somebody has the address. */
    @Test
    void oneWayAndOnlyForWords() throws Exception {
        cut(on("eth0", WORDS) + on("eth1", WORDS));
        awaitUnreachable();
        awaitMirrorLost();
        refused("ADDRESS-ANSWERS");
        heal();
        oneViewAndOneHolder();
    }

    /** a hears nothing of b: no question is answered, and what a says by itself is all that tells of it. */
    @Test
    void oneThatIsHeardAndHearsNothing() throws Exception {
        String mute = "table bridge mute { chain f { type filter hook forward priority 0;"
                + " iifname { p0b, p1b } oifname { p0a, p1a } drop; }; }\n";
        exec.need(Call.within(LIMIT), lab.atSwitch(List.of("nft", "-f", "-")), mute);
        try {
            awaitUnreachable();
            awaitMirrorLost();
            for (int again = 0; again < 10; again++) {
                refused("cannot fail over");
            }
        } finally {
            exec.need(Call.within(LIMIT), lab.atSwitch(List.of("nft", "delete", "table", "bridge", "mute")), "");
        }
        oneViewAndOneHolder();
    }

    /** What ends while b hands the group back to a, from some moment of that on, until b has said what became of it. */
    private enum Cut {
        MIRROR(on("eth1", "")),
        WORDS_OF_THE_RECEIVER(on("eth0", WORDS) + on("eth1", WORDS)),
        WORDS_OF_THE_GIVER("table inet cut { chain out { type filter hook output priority 0;"
                + " ip daddr { 10.77.0.11, 10.78.0.11 } drop; }; }\n");

        private final String rules;

        Cut(String rules) {
            this.rules = rules;
        }
    }

    @ParameterizedTest
    @EnumSource
    void whileTheGroupIsHandedBack(Cut what) throws Exception {
        long moment = ThreadLocalRandom.current().nextLong(1200);
        String mac = macOfTheGroup();
        lab.cutPower("a");
        sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP);
        lab.powerOn("a");
        sfo.awaitMirrors("b", "a", LIMIT);
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = new Speakers(capture, Lab.ADDRESS, mac);
            CompletableFuture<Exec.Output> undo = CompletableFuture.supplyAsync(() -> {
                try {
                    return lab.sfo("b", LIMIT, List.of("undo", Lab.GROUP));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            TimeUnit.MILLISECONDS.sleep(moment);
            cut(what.rules);
            Exec.Output reply = undo.join();
            heal();
            String story = what + " after " + moment + " ms: " + reply;
            assertThat(reply.exit()).as(story).isIn(0, 3, 4, 5);
            until(story + ": one serves", () -> serves(sfo.status("a")) != serves(sfo.status("b")));
            goesOn();
            // b, then a; or b again, after a had asked the gateway in vain
            assertThat(speakers.turns()).as(story).hasSizeLessThanOrEqualTo(3);
        }
        if (serves(sfo.status("b"))) {
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            sfo.must("b", "undo", Lab.GROUP);
        }
        oneViewAndOneHolder();
    }

    /** Each time for less than a proof of death takes. */
    @Test
    void oneThatComesAndGoes() throws Exception {
        String flaps =
                "i=0; while [ $i -lt 60 ]; do printf '%s' \"$0\" | nft -f -; sleep 0.1; nft flush ruleset; sleep 0.1; i=$((i+1)); done";
        CompletableFuture<String> flapping = CompletableFuture.supplyAsync(() -> {
            try {
                return inside("b", "sh", "-c", flaps, on("eth0", "") + on("eth1", ""));
            } catch (HostException e) {
                throw new IllegalStateException(e);
            }
        });
        while (!flapping.isDone()) {
            refused("PEER-ALIVE");
        }
        flapping.join();
        oneViewAndOneHolder();
    }

    /**
     * Before its agent runs a's distribution has given the host the failover address, which the gate's unit keeps off the
     * wire, has mounted what the volume lies on, as its fstab said, and has shared that.
     */
    @Test
    void oneThatReturnsWithAllThatItsDistributionWasToldToStart() throws Exception {
        String mac = macOfTheGroup();
        lab.cutPower("a");
        sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP);
        goesOn();
        lab.boot("a");
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = new Speakers(capture, Lab.ADDRESS, mac);
            // This is what sfo-gate.service does.
            inside("a", "nft", "-f", lab.folder().resolve("a/data/gate.nft").toString());
            inside("a", "ip", "addr", "add", Lab.ADDRESS + "/24", "dev", "eth0");
            String image = inside("a", "find", lab.folder().resolve("a").toString(), "-name", "tank.img")
                    .strip();
            inside("a", "mkdir", "-p", "/srv/by-fstab");
            inside("a", "mount", "-o", "loop", image, "/srv/by-fstab");
            Path shares = Files.writeString(lab.folder().resolve("a/smb.conf"), SHARED_BY_THE_DISTRIBUTION);
            inside("a", "mkdir", "-p", "/var/lib/samba/private", "/run/samba"); // as its package does
            inside("a", "smbd", "-D", "-s", shares.toString());
            until("it is shared", () -> sharesOf("10.77.0.11").contains("Disk|by-fstab"));
            exec.run(
                    Call.within(LIMIT),
                    lab.inside("a", List.of("ping", "-c2", "-W1", "-I", Lab.ADDRESS, "10.77.0.254")),
                    "");
            lab.startAgent("a");
            sfo.await(
                    "b",
                    "b says why a takes no writes",
                    LIMIT,
                    status -> Sfo.group(status)
                            .path("mirrors")
                            .path(0)
                            .path("detail")
                            .asText()
                            .contains(image + ", is in use by this host"));
            assertThat(serves(sfo.status("a"))).isFalse();
            assertThat(sharesOf(Lab.ADDRESS)).contains("Disk|s|").doesNotContain("by-fstab");
            goesOn();

            inside("a", "umount", "/srv/by-fstab");
            sfo.awaitMirrors("b", "a", LIMIT);
            Exec.Output check = lab.sfo("a", LIMIT, List.of("check", Lab.GROUP, "--json"));
            assertThat(check.out() + check.err()).contains("TAKEN-HERE", "ip addr del " + Lab.ADDRESS);
            Exec.Output taken = lab.sfo("b", LIMIT, List.of("undo", Lab.GROUP));
            assertThat(taken.exit()).as("%s", taken).isEqualTo(3);
            assertThat(taken.out() + taken.err()).contains("TAKEN-HERE");
            goesOn();
            assertThat(speakers.times("a")).isEmpty();
        }
        inside("a", "ip", "addr", "del", Lab.ADDRESS + "/24", "dev", "eth0");
        sfo.awaitMirrors("b", "a", LIMIT);
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP);
        oneViewAndOneHolder();
        assertThat(sharesOf(Lab.ADDRESS)).contains("Disk|s|").doesNotContain("by-fstab");
        assertThat(sharesOf("10.77.0.11")).contains("Disk|by-fstab").doesNotContain("Disk|s|");
    }

    /** What a client is told there. */
    private String sharesOf(String address) throws HostException {
        List<String> asked = List.of("smbclient", "-s", "/dev/null", "-N", "-g", "-L", address);
        return exec.run(Call.within(LIMIT), lab.atClient(asked), "").out();
    }

    /** While a serves. */
    private String macOfTheGroup() throws HostException {
        inside("b", "ping", "-c1", "-W5", Lab.ADDRESS);
        return inside("b", "ip", "neigh", "show", Lab.ADDRESS)
                .split("lladdr ")[1]
                .split(" ")[0];
    }

    private String inside(String appliance, String... argv) throws HostException {
        return exec.need(Call.within(LIMIT), lab.inside(appliance, List.of(argv)), "");
    }
}
