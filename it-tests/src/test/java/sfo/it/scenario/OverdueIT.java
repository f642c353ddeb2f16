package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.harness.WallClock;
import sfo.it.harness.WebhookReceiver;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A copy's destination is gone for days, and a failover happens meanwhile. */
@LongTest
@HostTest
class OverdueIT extends Scenario {
    @Test
    void theNewActiveApplianceReportsTheCopyAndItsCommandClearsTheAlert() throws IOException {
        WallClock.assumePossible();
        create(simulatedHosts().tools("rsync"));
        WebhookReceiver receiver = cluster.closeAtEnd(new WebhookReceiver());
        b.addSettings("sfo.alerts.webhooks = [ \"" + receiver.url() + "\" ]");
        b.setClock(Duration.ZERO);
        cluster.serve();
        Path copy = Files.createDirectory(cluster.folder().resolve("copy"));
        a.sfo.must("auto create demo offsite --sync --volume tank --at @daily --to " + copy);
        a.sfo.must("auto create demo nightly --snap --volume tank --at @daily --keep 2");
        String copied =
                a.sfo.must("auto run demo offsite").json().at("/body/started").asText();
        Path unplugged = Files.move(copy, copy.resolveSibling("unplugged"));

        cluster.awaitReady(a);
        b.setClock(Duration.ofDays(2));
        cluster.failOverTo(b);
        JsonNode alert = receiver.await(Map.of("kind", "SERVICE_OVERDUE", "subject", "demo/offsite"));
        assertThat(b.sfo.must("auto show demo offsite")
                        .json()
                        .path("lastSuccess")
                        .asText())
                .isEqualTo(copied);

        Files.move(unplugged, copy);
        b.sfo.must(alert.path("command").asText().substring("sfo ".length()));
        receiver.await(Map.of("kind", "SERVICE_OVERDUE", "state", "CLEARED"));
        assertThat(receiver.find(Map.of("subject", "demo/nightly")))
                .as("a service that caught up")
                .isEmpty();
    }
}
