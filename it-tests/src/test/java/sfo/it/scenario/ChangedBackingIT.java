package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import org.junit.jupiter.api.Test;
import sfo.testing.LongTest;

/** An administrator mounts or overwrites a backing file, which the kernel cannot refuse. */
@LongTest
class ChangedBackingIT extends AdminScenario {
    @Test
    void changedBackingIsReportedAndRepaired() throws Exception {
        writeLetter("a", "before");
        mountReplica();
        assertThat(expect(3, "b", "check demo").codes()).contains("BACKING-CHANGED");
        assertThat(expect(3, "a", "check demo").codes()).contains("BACKING-CHANGED");
        shell("b", "rm -r /run/look/before; umount /run/look");
        writeLetter("a", "after");
        awaitRepaired("a", "b");

        shell("a", "mv " + image("a") + " " + image("a") + ".aside");
        assertThat(expect(3, "a", "move demo").codes()).contains("BACKING-UNUSABLE");
        shell("a", "mv " + image("a") + ".aside " + image("a"));

        String oneBlock = " bs=4096 count=1 status=none ";
        long block = Files.size(image("a")) / 4096 - 1;
        shell("a", "echo stray | dd conv=notrunc of=" + image("a") + oneBlock + "seek=" + block);
        await().atMost(LIMIT).until(() -> check("a").contains("BACKING-CHANGED"));
        expect(0, "a", "move demo");
        assertThat(shell("b", "cd " + TANK + "; cat before/letter after/letter"))
                .isEqualTo("kept\nkept\n");
        awaitRepaired("b", "a");
        assertThat(shell("a", "dd if=" + image("a") + oneBlock + "skip=" + block))
                .doesNotContain("stray");

        fail("b", "a");
        shell("a", "mkdir /run/look; mount " + image("a") + " /run/look; umount /run/look");
        await().atMost(LIMIT).until(() -> check("a").contains("BACKING-CHANGED"));
        assertThat(expect(3, "a", "failover demo").codes()).contains("BACKING-CHANGED");
        expect(0, "a", "failover demo --accept-loss");
        lab.powerOn("b");
        awaitRepaired("a", "b");
    }

    private void mountReplica() throws Exception {
        shell("b", "mkdir /run/look; mount " + image("b") + " /run/look");
    }

    private void awaitRepaired(String active, String standby) throws Exception {
        await().atMost(LIMIT).until(() -> !check(active).contains("BACKING-CHANGED"));
        awaitMirrors(active, standby);
        sfo.awaitDone(active, LIMIT, "move", "demo", "--dry-run");
    }
}
