package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.testing.LongTest;

/** One broken share or LUN does not keep the rest of its group offline. */
@LongTest
class BrokenResourcesIT extends AdminScenario {
    @Test
    void brokenSharesAndLunsStayOfflineUntilRepaired() throws Exception {
        writeLetter("a", "data");
        writeLetter("a", "data/d1");
        expect(4, "a", "share create demo typo --smb --path data/d2");
        expect(0, "a", "share create demo inner --smb --guest --path data/d1");
        expect(0, "a", "share create demo inner --nfs --path data/d1");
        expect(0, "a", "target create demo vm --size 16M --size 16M");
        shell("a", "cd " + TANK + "; mv data/d1 data/moved; truncate -s 8M luns/vm-1; sync -f .");
        awaitState("a", "DEGRADED");
        until("the standby reports them", () -> check("b").contains("RESOURCE-OFFLINE"));

        fail("a", "b");
        assertThat(expect(0, "b", "failover demo --accept-loss").out()).contains("smb:inner", "nfs:inner", "lun:vm/1");
        awaitState("b", "DEGRADED");
        assertThat(List.of(smbReads("s"), nfsReads("n"), lunAnswers("vm", 2))).containsOnly(true);
        assertThat(List.of(smbReads("inner"), nfsReads("inner"), lunAnswers("vm", 1)))
                .containsOnly(false);

        shell("b", "cd " + TANK + "; test ! -e data/d1; mv data/moved data/d1; truncate -s 16M luns/vm-1");
        awaitState("b", "FAILED_OVER");
        until("all are served", () -> smbReads("inner") && nfsReads("inner") && lunAnswers("vm", 1));
    }

    @Test
    @LongTest
    void missingDefaultDirectoryIsNotReplacedByAnEmptyOne() throws Exception {
        writeLetter("a", "data");
        shell("a", "cd " + TANK + "; mv data moved; sync -f .");
        withoutA();
        assertThat(expect(0, "b", "failover demo").out()).contains("smb:s", "nfs:n");
        shell("b", "cd " + TANK + "; test ! -e data; mv moved data");
        awaitState("b", "FAILED_OVER");
        until("both are served", () -> smbReads("s") && nfsReads("n"));
    }

    @Test
    @LongTest
    void undoDryRunNamesABusyMount() throws Exception {
        withoutA();
        mustFailover();
        lab.powerOn("a");
        awaitMirrors("b", "a");
        sfo.awaitDone("b", LIMIT, "undo", "demo", "--dry-run");
        String pid = shell("b", "cd " + TANK + "; sleep 600 </dev/null >/dev/null 2>&1 & echo $!")
                .strip();
        assertThat(expect(0, "b", "plan demo --undo").out()).contains("MOUNT-BUSY", "process " + pid);
        assertThat(expect(3, "b", "undo demo --dry-run").codes()).containsExactly("MOUNT-BUSY");
        shell("b", "kill " + pid);
        goHome();
    }
}
