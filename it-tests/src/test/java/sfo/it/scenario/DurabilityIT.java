package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/** The durability setting and the warnings before a move, on a real pair. */
@Tag("I4")
@LongTest
class DurabilityIT extends Scenario {
    @Test
    void copyAndRenameSurviveAFailoverAfterTheOptOutIsWithdrawn() throws Exception {
        reuse(realServers());
        a.sfo.must("group set demo --durability relaxed --nfs-lease 30");
        b.sfo.awaitCheck(check -> check.out().contains("DURABILITY-RELAXED"));
        a.sfo.must("group set demo --durability strict");
        cluster.awaitReady(a);
        assertThat(a.sfo.check().out()).doesNotContain("DURABILITY-RELAXED", "CHANGES-NOT-DURABLE");

        Path text = Files.writeString(cluster.folder().resolve("text"), "saved");
        String save = "put " + text + " draft; scopy draft copy; rename draft document";
        assertThat(StockClients.of(cluster).smbError("s", save)).isEmpty();
        cluster.failOverTo(b);
        assertThat(b.sh("cd " + TANK + "/data; grep -H . *").lines()).containsExactly("copy:saved", "document:saved");
        assertThat(b.sfo.status().group().at("/definition/servers/nfsLease").asInt())
                .isEqualTo(30);
    }

    @Test
    void moveReportsOpenSmbFilesButCheckDoesNot() {
        reuse(realServers());
        a.sh("cd " + TANK + "/data; touch one; chmod 666 one");
        b.sfo.awaitDryRun("move demo");
        assertThat(b.sfo.must("move demo --dry-run").out()).doesNotContain("SMB-FILES-OPEN");
        client().spawn("(echo open one; sleep 600) | smbclient -s /dev/null -N //" + ADDRESS + "/s");
        b.sfo.awaitDryRun(reply -> reply.out().contains("SMB-FILES-OPEN"), "move demo");
        assertThat(a.sfo.check().out()).doesNotContain("SMB-FILES-OPEN");
        assertThat(b.sfo.must("move demo").out()).contains("SMB-FILES-OPEN");
        assertThat(b.sfo.status().serves()).isTrue();
    }
}
