package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.backingFile;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/**
 * An administrator mounts or overwrites a volume's backing file. The kernel cannot prevent this, so the agent must
 * detect it.
 */
@LongTest
class ChangedBackingIT extends Scenario {
    private static final String CHANGED = "BACKING-CHANGED";

    @Test
    void changedBackingIsReportedAndRepaired() throws Exception {
        serve(localServers());
        writeLetter(a, "before");
        b.sh("mkdir /run/look; mount " + backingFile(b) + " /run/look");
        b.sfo.refused(CHANGED, "check demo");
        a.sfo.refused(CHANGED, "check demo");
        b.sh("rm -r /run/look/before; umount /run/look");
        writeLetter(a, "after");
        awaitRepaired(a, b);

        Path file = backingFile(a);
        a.sh("mv %s %1$s.aside".formatted(file));
        a.sfo.refused("BACKING-UNUSABLE", "move demo");
        a.sh("mv %s.aside %1$s".formatted(file));

        long block = Files.size(file) / 4096 - 1;
        a.sh("echo stray | dd conv=notrunc bs=4096 count=1 of=" + file + " seek=" + block);
        a.sfo.awaitCheck(check -> check.codes().contains(CHANGED));
        a.sfo.must("move demo");
        assertThat(b.sh("cd " + TANK + "; cat before/letter after/letter")).isEqualTo(LETTER + LETTER);
        awaitRepaired(b, a);
        assertThat(a.sh("dd bs=4096 count=1 if=" + file + " skip=" + block)).doesNotContain("stray");

        b.cutPower();
        a.sfo.awaitDryRun("failover demo --accept-loss");
        a.sh("mkdir /run/look; mount " + file + " /run/look; umount /run/look");
        a.sfo.awaitCheck(check -> check.codes().contains(CHANGED));
        a.sfo.refused(CHANGED, "failover demo");
        a.sfo.must("failover demo --accept-loss");
        b.start();
        awaitRepaired(a, b);
    }

    private void awaitRepaired(Node active, Node standby) {
        active.sfo.awaitCheck(check -> !check.codes().contains(CHANGED));
        cluster.awaitMirrors(active, standby);
        active.sfo.awaitDryRun("move demo");
    }
}
