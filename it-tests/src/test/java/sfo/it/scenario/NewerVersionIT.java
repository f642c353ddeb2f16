package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.demo.Tethered;
import sfo.it.cluster.Scenario;
import sfo.it.harness.NewerVersion;
import sfo.it.harness.TestAgent;
import sfo.it.harness.Tree;
import sfo.it.harness.WireWatch;
import sfo.protocol.events.StoredEvent;
import sfo.testing.LongTest;

/** Events, messages and backups from a newer version are reported and kept, and do not affect service. */
@Tag("I5")
@Tag("I8")
@LongTest
class NewerVersionIT extends Scenario {
    private static final String ENTITY = "group-demo";

    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
        embedded().write("acknowledged");
    }

    @Test
    void unknownEventStopsTheStartAndIsKept() throws Exception {
        embedded().failOver();
        embedded().write("on b");
        b.stopAgent();
        b.sh("cd " + b.home() + "; cp -a data/journal old-journal");
        NewerVersion.addEvent(b.data(), ENTITY);
        Tree before = embedded().tree(b);
        WireWatch watch = embedded().watch();

        b.start();
        assertThat(b.local().exitCode()).isEqualTo(3);
        assertThat(b.endOfLog()).contains(NewerVersion.Moved.class.getName(), ENTITY, "Install that version");
        before.assertUnchangedIn(embedded().tree(b));
        a.start();
        a.sfo.await("the claim is unconfirmed", status -> !status.waiting().isEmpty());
        embedded().assertServes(b, "on b");
        List<StoredEvent> kept = NewerVersion.events(b.data(), ENTITY);
        assertThat(kept).endsWith(new NewerVersion.Moved(kept.size(), "c"));

        // A readable journal stands in for installing the newer version.
        b.sh("cd " + b.home() + "; rm -r data/journal; mv old-journal data/journal");
        b.start();
        b.sfo.awaitState("FAILED_OVER");
        cluster.awaitMirrors(b, a);
        watch.assertUninterrupted(b);
        embedded().assertServes(b, "on b");
    }

    @Test
    void unknownMessageIsLoggedAndIgnored() {
        embedded().failOver();
        embedded().write("on b");
        WireWatch watch = embedded().watch();
        a.agent.useMain(TestAgent.class);
        a.start();
        until("b logs the unknown message", () -> {
            // Send repeatedly, because messages are dropped until the agents are connected.
            TestAgent.tell(a, "say b later");
            return b.log().contains(TestAgent.Word.class.getName());
        });
        assertThat(b.sfo.status().state()).isEqualTo("FAILED_OVER");

        a.killAgent();
        a.agent.useMain(Tethered.class);
        a.agent.useCurrentBuild();
        embedded().prepareUndo();
        watch.assertUninterrupted(b);
        b.sfo.must("undo demo");
        embedded().assertServes(a, "on b");
    }

    @Test
    void backupInANewerFormatIsSetAsideAndThePreviousOneIsUsed() throws Exception {
        Path backups = b.data().resolve("backups/a");
        b.killAgent();
        NewerVersion.addBackup(backups, cluster.folder().resolve("keys/a.key"));
        cluster.restore();
        assertThat(b.sfo.must("backup list --of a").json())
                .filteredOn(backup -> backup.path("keptBy").asText().equals("b")
                        && !backup.path("good").asBoolean())
                .singleElement()
                .satisfies(backup -> assertThat(backup.path("detail").asText())
                        .contains("format 2", "supports up to format 1", "upgrade"));
        b.sfo.must("check demo");

        embedded().failOver();
        embedded().assertServes(b, "acknowledged");
        assertThat(backups).isDirectoryContaining("glob:**.bad");
    }
}
