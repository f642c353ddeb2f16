package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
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

    private static List<JsonNode> changes(Node member) {
        return member.sfo
                .must("history demo")
                .json()
                .valueStream()
                .filter(row -> row.path("reason").asText().startsWith("ticket-"))
                .toList();
    }
}
