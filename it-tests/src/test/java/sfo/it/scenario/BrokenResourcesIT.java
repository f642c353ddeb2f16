package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.assertLetterServed;
import static sfo.it.scenario.HostFiles.awaitLetterServed;
import static sfo.it.scenario.HostFiles.occupyVolume;
import static sfo.it.scenario.HostFiles.writeLetter;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/** One broken share or LUN does not keep the rest of its group offline. */
@LongTest
class BrokenResourcesIT extends Scenario {
    @Test
    void brokenResourcesStayOfflineUntilRepaired() {
        serve(realServers().beforeStart(HostFiles::separateEtc));
        writeLetter(a, "data");
        missingDefaultDirectoryIsNotReplacedByAnEmptyOne();
        undoDryRunNamesABusyMount();
        intactSharesAndLunsAreServed();
    }

    private void missingDefaultDirectoryIsNotReplacedByAnEmptyOne() {
        a.sh("cd " + TANK + "; mv data moved; sync -f .");
        b.sfo.awaitCheck();
        assertThat(cluster.failOverTo(b).out()).contains("smb:s", "nfs:n");
        b.sh("cd " + TANK + "; test ! -e data; mv moved data");
        b.sfo.awaitState("FAILED_OVER");
        awaitLetterServed(cluster, "s", "n");
    }

    private void undoDryRunNamesABusyMount() {
        cluster.start();
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");
        String pid = occupyVolume(b);
        assertThat(b.sfo.must("plan demo --undo").out()).contains("MOUNT-BUSY", "process " + pid);
        assertThat(b.sfo.expect(3, "undo demo --dry-run").codes()).containsExactly("MOUNT-BUSY");
        b.sh("kill " + pid);
        cluster.failBack(b);
    }

    private void intactSharesAndLunsAreServed() {
        StockClients clients = StockClients.of(cluster);
        writeLetter(a, "data/d1");
        a.sfo.expect(4, "share create demo typo --smb --guest --path data/d2");
        a.sfo.must("share create demo inner --smb --guest --path data/d1");
        a.sfo.must("share create demo inner --nfs --path data/d1 --client 10.77.0.0/24");
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 16M --size 16M");
        a.sh("cd " + TANK + "; mv data/d1 data/moved; truncate -s 8M luns/vm-1; sync -f .");
        a.sfo.awaitState("DEGRADED");
        b.sfo.awaitCheck(check -> check.codes().contains("RESOURCE-OFFLINE"));

        assertThat(cluster.failOverTo(b, "--accept-loss").out()).contains("smb:inner", "nfs:inner", "lun:vm/1");
        b.sfo.awaitState("DEGRADED");
        assertLetterServed(cluster);
        assertThat(clients.lunAnswers("vm", 2)).isTrue();
        assertThat(clients.lunAnswers("vm", 1)).isFalse();
        assertThat(clients.smbRead("inner", "letter")).isNotEqualTo(LETTER);
        assertThat(clients.nfsRead("inner", "letter")).isNotEqualTo(LETTER);

        b.sh("cd " + TANK + "; test ! -e data/d1; mv data/moved data/d1; truncate -s 16M luns/vm-1");
        b.sfo.awaitState("FAILED_OVER");
        awaitLetterServed(cluster, "inner", "inner");
        until("the LUN is served", () -> clients.lunAnswers("vm", 1));
    }
}
