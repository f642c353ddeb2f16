package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Capture;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.it.harness.Labs;
import sfo.it.harness.Speakers;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** I1 for three members on real networks; {@link ThreeIT} has the refusals. */
@Tag("I1")
@Tag("I7")
@LongTest
class ThreeOnHostsIT extends LeaseStories {
    ThreeOnHostsIT() {
        super(List.of("a", "b", "c"), "--member a --member b --member c --nic a=eth0 --nic b=eth0 --nic c=eth0");
    }

    private CompletableFuture<Exec.Output> failover(String survivor) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return type(survivor, "failover", Lab.GROUP, "--reason", "typed on " + survivor);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @Test
    void ofTwoSurvivorsThatCommandAtTheSameMomentOneSpeaks() throws Exception {
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = speakers(capture);
            lab.cutPower("a");
            CompletableFuture<Exec.Output> onB = failover("b");
            CompletableFuture<Exec.Output> onC = failover("c");
            Exec.Output ofB = onB.get(START.toSeconds(), TimeUnit.SECONDS);
            Exec.Output ofC = onC.get(START.toSeconds(), TimeUnit.SECONDS);
            System.out.println("b: " + ofB + "\nc: " + ofC);
            assertThat(List.of(ofB.exit(), ofC.exit())).containsOnlyOnce(0);
            String winner = ofB.exit() == 0 ? "b" : "c";
            String loser = winner.equals("b") ? "c" : "b";
            // both had begun: they wait for the lease of a
            assertThat((winner.equals("b") ? ofC : ofB).exit()).isEqualTo(7);
            await("the winner speaks")
                    .atMost(START)
                    .until(() -> !speakers.times(winner).isEmpty());
            assertThat(speakers.times(loser)).isEmpty();
            assertThat(state(sfo.status(winner))).isEqualTo("FAILED_OVER");

            lab.powerOn("a");
            sfo.await("a", "a stands by", START, status -> state(status).equals("STANDING_BY"));
            sfo.await(loser, "so does the other", START, status -> state(status).equals("STANDING_BY"));
            goHome(winner);
            assertThat(speakers.times(loser)).isEmpty();
        }
    }

    /** Without a lease, which is renewed by a majority and nobody else. */
    @Test
    void oneAloneSpeaksOnlyForAReasonInWords() throws Exception {
        sfo.must("a", "group", "set", Lab.GROUP, "--lease", "off", "-y");
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = speakers(capture);
            lab.cutPower("c");
            lab.cutPower("a");
            Exec.Output alone = type("b", "failover", Lab.GROUP, "--json");
            assertThat(alone.exit()).as("%s", alone).isEqualTo(3);
            assertThat(alone.out()).contains("NO-MAJORITY");
            assertThat(speakers.times("b")).isEmpty();

            sfo.must("b", "failover", Lab.GROUP, "--override", "the rack of a and c burnt down");
            Instant open = Speakers.intended(lab.folder(), "b", "open.");
            lab.powerOn("a");
            lab.powerOn("c");
            for (String other : List.of("a", "c")) {
                sfo.await(
                        other,
                        other + " stands by",
                        START,
                        status -> state(status).equals("STANDING_BY"));
            }
            assertThat(speakers.times("b")).isNotEmpty();
            assertThat(speakers.times("a")).allMatch(open::isAfter);
            assertThat(speakers.times("c")).isEmpty();
            sfo.must("b", "resolve", Lab.GROUP, "--reason", "a and c are well");
            goHome("b");
        }
        sfo.must("a", "group", "set", Lab.GROUP, "--lease", "5", "-y");
    }

    @Test
    void aDiskThatAllThreeReachTravels() throws Exception {
        String disk = Labs.sharedDisk(lab, List.of("a", "b", "c"));
        sfo.must("a", "group", "remove", Lab.GROUP, "c", "-y");
        sfo.must("a", "cdp", "create", Lab.GROUP + "/disk", "--size", "64M", "--shared", disk);
        sfo.must("a", "group", "add", Lab.GROUP, "c", "--nic", "eth0", "-y");
        String file = "/srv/sfo/" + Lab.GROUP + "/disk/data/file";
        inside("a", "sh", "-c", "echo kept >" + file + " && sync");
        sfo.must("a", "backup", "now");
        lab.cutPower("a");
        sfo.awaitDone("c", START, "failover", Lab.GROUP, "--override", "a has no power");
        assertThat(inside("c", "cat", file)).isEqualTo("kept\n");
        inside("c", "sh", "-c", "echo written on c >" + file + " && sync");
        lab.powerOn("a");
        sfo.must("c", "resolve", Lab.GROUP, "--reason", "a is well");
        goHome("c");
        assertThat(inside("a", "cat", file)).isEqualTo("written on c\n");
        sfo.must("a", "cdp", "destroy", Lab.GROUP + "/disk", "-y");
    }

    /** No channel shows b a sign of life, and no lease runs; c hears both. */
    @Test
    void whoAloneIsCutOffFromTheHolderTakesNothing() throws Exception {
        sfo.must("a", "group", "set", Lab.GROUP, "--lease", "off", "-y");
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = speakers(capture);
            atSwitch(
                    "nft",
                    "table bridge apart { chain f { type filter hook forward priority 0;"
                            + " iifname { p0a, p1a } oifname { p0b, p1b } drop;"
                            + " iifname { p0b, p1b } oifname { p0a, p1a } drop; }; }");
            Exec.Output atOnce = type("b", "failover", Lab.GROUP);
            assertThat(atOnce.exit()).as("%s", atOnce).isEqualTo(3);
            await("b knows by others that a lives").atMost(START).untilAsserted(() -> {
                Exec.Output typed = type("b", "failover", Lab.GROUP, "--dry-run", "--json");
                assertThat(typed.exit()).as("%s", typed).isEqualTo(3);
                assertThat(typed.out()).contains("PEER-ALIVE").contains("other members: they received");
            });
            atSwitch("nft", "delete", "table", "bridge", "apart");
            sfo.await(
                    "b",
                    "b stands by",
                    START,
                    status -> allUp(status) && state(status).equals("STANDING_BY"));
            sfo.await("a", "a serves", START, status -> state(status).equals("NORMAL"));
            assertThat(speakers.times("a")).isNotEmpty();
            assertThat(speakers.times("b")).isEmpty();
        }
        sfo.must("a", "group", "set", Lab.GROUP, "--lease", "5", "-y");
    }

    @Test
    void theHolderIsCutOffFromBoth() throws Exception {
        takenOverByBWhileAIsIsolated(() -> {});
        sfo.await(
                "c",
                "c knows who serves",
                START,
                status -> Sfo.group(status)
                        .path("claim")
                        .path("appliance")
                        .asText()
                        .equals("b"));
        home();
    }
}
