package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.lab.Capture;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Speakers;
import sfo.it.harness.WallClock;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/**
 * However the failed one comes back, it says nothing in the failover address's name until the group is given back to it, and
 * nothing is lost. {@link RebootsIT} has these on embedded hosts, and more.
 */
@Tag("I1")
@Tag("I4")
@Tag("I7")
@LongTest
class ReturnsOnHostsIT extends LabStories {
    private Path journal() {
        return lab.folder().resolve("a/data/journal");
    }

    private Path aside(String name) {
        return lab.folder().resolve(name);
    }

    /** Cuts a's power under a client, plays that until a runs and is connected again, and lets b give the group back. */
    private void lostAndBack(String file, LeaseStories.Befalls takenOverAndReturned) throws Exception {
        String mac = failoverMac();
        Workload client = client(file);
        awaitMore(client, 50);
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = new Speakers(capture, Lab.ADDRESS, mac);
            lab.cutPower("a");
            Instant cut = Instant.now();
            takenOverAndReturned.happen();
            aStandsBy();
            // An agent that has formed its own cluster restarts internally to join the other, which would fail the
            // undo.
            sfo.await(
                    "a",
                    "a has joined the cluster of b",
                    LIMIT,
                    status -> status.path("members").findValuesAsText("state").equals(List.of("up", "up")));
            awaitMore(client, 20);
            awaitMirrors("b", "a");
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            Instant undo = Instant.now();
            assertThat(speakers.times("b")).anyMatch(cut::isBefore);
            assertThat(speakers.times("a")).noneMatch(cut::isBefore);
            sfo.must("b", "undo", Lab.GROUP);
            awaitMore(client, 20);
            awaitMirrors("a", "b");
            assertThat(speakers.times("a")).anyMatch(undo::isBefore);
        }
        assertNothingLost(client);
    }

    @Test
    void withAJournalFromBeforeAnEarlierFailover() throws Exception {
        lab.killAgent("a");
        exec.need(
                Call.within(LIMIT),
                "cp",
                "-a",
                journal().toString(),
                aside("old").toString());
        lab.startAgent("a");
        awaitMirrors("a", "b");
        lostAndBack("earlier", () -> {
            mustFailover();
            lab.powerOn("a");
        });
        lostAndBack("records", () -> {
            mustFailover();
            Files.move(journal(), aside("new"));
            Files.move(aside("old"), journal());
            lab.powerOn("a");
        });
    }

    @Test
    void withoutAJournalAndCutOffAtFirst() throws Exception {
        lostAndBack("records", () -> {
            mustFailover();
            Files.move(journal(), aside("lost"));
            lab.isolate("a");
            lab.powerOn("a");
            until("a runs", () -> type("a", "status").ok());
            assertThat(type("a", "status").out()).contains("Waiting for b to respond");
            lab.join();
        });
    }

    /** Of the agent, and of all that it starts. */
    @ParameterizedTest
    @ValueSource(strings = {"+1h", "-1h"})
    void withItsClockAnHourOff(String offset) throws Exception {
        WallClock.assumePossible();
        Path clock = Files.writeString(aside("clock"), offset);
        lostAndBack("records", () -> {
            mustFailover();
            lab.boot("a");
            lab.startAgent("a", WallClock.of(clock));
        });
        assertThat(WallClock.isOff(sfo.status("a").path("members"))).isTrue();
    }

    @Test
    void cutOffItWaitsAndSaysHowToEndThat() throws Exception {
        lostAndBack("records", () -> {
            mustFailover();
            lab.isolate("a");
            lab.powerOn("a");
            sfo.await(
                    "a",
                    "a says what it waits for",
                    LIMIT,
                    s -> Sfo.group(s).path("waiting").asText().contains("sfo resume " + Lab.GROUP));
            lab.join();
        });
    }

    @Test
    void inTheMiddleOfTheFailover() throws Exception {
        lostAndBack("records", () -> {
            fault("group-host", "hang-ms 8000");
            CompletableFuture<Exec.Output> failover = CompletableFuture.supplyAsync(this::failover);
            until("it hangs", () -> !Files.exists(faults().resolve("group-host")));
            lab.powerOn("a");
            assertThat(failover).isNotDone();
            assertThat(failover.get(LIMIT.toSeconds(), TimeUnit.SECONDS).exit()).isZero();
        });
    }
}
