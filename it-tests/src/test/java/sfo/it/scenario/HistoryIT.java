package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.testing.LongTest;

@LongTest
class HistoryIT extends Scenario {
    @Test
    void changesAreTheSameOnBothMembersAndSurviveTheLossOfOne() {
        create(simulatedHosts());
        cluster.serve();
        a.sfo.must("share create demo old --smb --guest --volume tank --reason ticket-1");
        b.sfo.must("share destroy demo old -y --reason ticket-2");

        List<JsonNode> changes = changes(a);
        assertThat(changes).map(row -> row.path("kind").asText()).containsExactly("share destroy", "share create");
        assertThat(changes.getFirst().path("operator").asText()).endsWith(" on b");
        Wait.until("the standby has both changes", () -> changes(b), changes::equals);

        a.cutPower();
        b.sfo.whenReady("failover demo -y");
        assertThat(changes(b)).isEqualTo(changes);
        assertThat(b.sfo.text("history demo")).contains("ticket-2 (sfo share destroy demo old)");
    }

    @Test
    void eachOperationIsOneRowThatBothMembersShowAndNothingRewrites() {
        create(simulatedHosts());
        cluster.serve();
        Wait.until("the standby has the start", () -> kinds(b), kinds -> kinds.contains("start"));
        List<JsonNode> start = operations(a);

        a.cutPower();
        b.sfo.whenReady("failover demo -y --reason power");
        cluster.start();
        cluster.awaitMirrors(b, a);
        b.sfo.whenReady("undo demo --reason repaired");
        cluster.awaitMirrors(a, b);
        a.sfo.whenReady("move demo --to b --reason kernel");

        Wait.until(
                "both members show one row for each",
                () -> List.of(kinds(a), kinds(b)),
                both -> both.stream().allMatch(List.of("move", "undo", "stop", "failover", "start")::equals));
        Wait.until("both members show the same", () -> operations(b), rows -> rows.equals(operations(a)));
        assertThat(operations(b))
                .endsWith(start.getFirst())
                .map(row -> row.path("state").asText())
                .containsOnly("DONE");
        assertThat(operations(b))
                .map(row -> row.path("reason").asText())
                .startsWith("kernel (to b)", "repaired (to a)");
        assertThat(b.sfo.must("plan demo --undo")
                        .json()
                        .at("/body/estimatedMillis")
                        .asLong())
                .isIn(operations(b).stream()
                        .limit(2)
                        .map(row -> Duration.between(
                                        Instant.parse(row.path("started").asText()),
                                        Instant.parse(row.path("ended").asText()))
                                .toMillis())
                        .toList());
    }

    private static List<JsonNode> operations(Node member) {
        return member.sfo
                .must("history demo")
                .json()
                .valueStream()
                .filter(row -> !row.path("id").asText().startsWith("command-"))
                .toList();
    }

    private static List<String> kinds(Node member) {
        return operations(member).stream().map(row -> row.path("kind").asText()).toList();
    }

    private static List<JsonNode> changes(Node member) {
        return member.sfo
                .must("history demo")
                .json()
                .valueStream()
                .filter(row -> row.path("reason").asText().startsWith("ticket-"))
                .toList();
    }
}
