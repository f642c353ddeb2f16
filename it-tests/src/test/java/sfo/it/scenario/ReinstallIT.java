package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.assertLetterServed;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Wait;
import sfo.testing.LongTest;

/** Appliances that have lost their data directories, or changed their mirror addresses, are brought back. */
@LongTest
@Execution(CONCURRENT)
class ReinstallIT extends Scenario {
    @Test
    void rebuildsAMemberAndThenTheWholeGroup() {
        serve(localServers().volume("--size 96M --backing a=/srv/tank.img"));
        writeLetter(a, "data");
        Path backup = cluster.folder().resolve("a.backup");
        a.sfo.must("backup now");
        a.sfo.must("backup export --output " + backup);
        rebuildsAMemberUnderItsOwnName();
        rebuildsTheGroupFromAnOlderBackupAndTheDataDisk(backup);
    }

    private void rebuildsAMemberUnderItsOwnName() {
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        reinstall(a);
        cluster.awaitAllUp();
        assertThat(b.sfo.awaitReason("MIRROR-MISSING").toString()).contains("sfo group replace demo a a");
        b.sfo.refused("MIRROR-MISSING", "cdp resync demo/tank -y");
        assertThat(b.sfo.expect(5, "cdp enable demo/tank").codes()).contains("MIRROR-MISSING");
        b.sfo.refused("MIRROR-MISSING", "undo demo --dry-run");
        b.sfo.expect(3, "group replace demo a a -y");
        b.sfo.must("group replace demo a a -y --wipe");
        cluster.failBack(b);
        assertLetterServed(cluster);
    }

    private void rebuildsTheGroupFromAnOlderBackupAndTheDataDisk(Path backup) {
        b.cutPower();
        a.cutPower();
        reinstall(a);
        String restore = "backup restore demo -y --file " + backup;
        a.sh("mv /srv/tank.img /srv/moved.img; truncate -s 96M /srv/tank.img; mkfs.ext4 -q /srv/tank.img");
        String foreign = a.sh("cksum /srv/tank.img");
        a.sfo.expect(3, restore + " --dry-run");
        a.sfo.expect(3, restore);
        assertThat(a.sh("cksum /srv/tank.img")).isEqualTo(foreign);
        a.sfo.must(restore + " --backing tank=/srv/moved.img");
        assertLetterServed(cluster);

        reinstall(b);
        a.sfo.awaitReason("MIRROR-MISSING");
        replaceStandby();
        cluster.failOverTo(b);
        assertLetterServed(cluster);
    }

    @Test
    void blockedWritesCompleteWhenTheReplicaIsRebuiltOrRenumbered() {
        serve(localServers());
        a.sfo.must("cdp create demo/strict --size 32M --on-link-loss block");
        cluster.awaitMirrors(a, b);
        String write = "cd /srv/sfo/demo/strict; echo kept >>data/letter; sync -f . && touch ";

        b.cutPower();
        a.spawn(write + "/run/first");
        reinstall(b);
        a.sfo.awaitReason("MIRROR-MISSING");
        replaceStandby();
        until("the first write completes", () -> a.succeeds("test -e /run/first"));

        b.sh("ip addr del 10.78.0.12/24 dev eth1; ip addr add 10.78.0.22/24 dev eth1");
        a.spawn(write + "/run/second");
        restartWithNewAddress(b);
        cluster.nodes().forEach(node -> node.sfo.awaitReason("PEER-ADDRESS-DIFFERS"));
        restartWithNewAddress(a);
        a.sfo.await(
                "writes wait, and b responds",
                status -> status.group().findValuesAsText("sync").contains("BLOCKED")
                        && !status.codes().contains("MEMBER-SILENT"));
        replaceStandby();
        until("the second write completes", () -> a.succeeds("test -e /run/second"));
    }

    private void replaceStandby() {
        cluster.awaitAllUp();
        a.sfo.must("group replace demo b b -y");
        cluster.awaitReady(a);
    }

    private static void restartWithNewAddress(Node node) {
        node.editSettings(text -> text.replace("10.78.0.12", "10.78.0.22"));
        node.killAgent();
        node.start();
    }

    private static void reinstall(Node node) {
        Shell.LOCAL.output("rm", "-r", node.data().toString());
        node.start();
        Wait.until("the agent accepts commands", () -> node.sfo.run("backup list"), reply -> reply.exit() == 0);
    }
}
