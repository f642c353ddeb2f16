package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Sfo;
import sfo.ops.api.Call;
import sfo.testing.LongTest;

/** Appliances that have lost their data directories are brought back. */
@LongTest
class ReinstallIT extends AdminScenario {
    @Override
    String volume() {
        return "--size 96M --backing a=/srv/tank.img";
    }

    @Test
    void memberIsRebuiltUnderItsOwnName() throws Exception {
        writeLetter("a", "data");
        withoutA();
        mustFailover();
        reinstall("a");
        awaitReason("b", "MIRROR-MISSING");
        assertThat(run("b", "status").out()).contains("sfo group replace demo a a");
        assertThat(expect(3, "b", "cdp resync demo/tank").codes()).contains("MIRROR-MISSING");
        assertThat(expect(5, "b", "cdp enable demo/tank").codes()).contains("MIRROR-MISSING");
        assertThat(expect(3, "b", "undo demo --dry-run").codes()).contains("MIRROR-MISSING");
        expect(3, "b", "group replace demo a a");
        expect(0, "b", "group replace demo a a --wipe");
        goHome();
        assertThat(smbReads("s")).isTrue();
    }

    @Test
    void blockedWritesCompleteWhenTheirReplicaIsRebuilt() throws Exception {
        expect(0, "a", "cdp create demo/strict --size 32M --on-link-loss block");
        awaitMirrors("a", "b");
        lab.cutPower("b");
        shell(
                "a",
                "(echo kept >/srv/sfo/demo/strict/data/letter; sync -f /srv/sfo/demo/strict && touch /run/written) </dev/null >/dev/null 2>&1 &");
        reinstall("b");
        awaitReason("a", "MIRROR-MISSING");
        expect(0, "a", "group replace demo b b");
        awaitMirrors("a", "b");
        until("the write completes", () -> shell("a", "ls /run").contains("written"));
    }

    @Test
    void mirrorsFollowANewMirrorAddress() throws Exception {
        expect(0, "a", "cdp create demo/strict --size 32M --on-link-loss block");
        awaitMirrors("a", "b");
        shell("b", "ip addr del 10.78.0.12/24 dev eth1; ip addr add 10.78.0.22/24 dev eth1");
        shell(
                "a",
                "(echo kept >/srv/sfo/demo/strict/data/letter; sync -f /srv/sfo/demo/strict && touch /run/written) </dev/null >/dev/null 2>&1 &");
        restartWithNewAddress("b");
        awaitReason("a", "PEER-ADDRESS-DIFFERS");
        awaitReason("b", "PEER-ADDRESS-DIFFERS");
        restartWithNewAddress("a");
        sfo.await(
                "a",
                "writes wait, and b responds",
                LIMIT,
                status -> Sfo.group(status).findValuesAsText("sync").contains("BLOCKED")
                        && !Sfo.group(status).findValuesAsText("code").contains("MEMBER-SILENT"));

        expect(0, "a", "group replace demo b b");

        awaitMirrors("a", "b");
        until("the write completes", () -> shell("a", "ls /run").contains("written"));
    }

    private void restartWithNewAddress(String appliance) throws Exception {
        Path settings = lab.folder().resolve(appliance).resolve("sfo.conf");
        Files.writeString(settings, Files.readString(settings).replace("10.78.0.12", "10.78.0.22"));
        lab.killAgent(appliance);
        lab.startAgent(appliance);
    }

    @Test
    void groupIsRebuiltFromAnOlderBackupFileAndTheDataDisk() throws Exception {
        writeLetter("a", "data");
        Path file = lab.folder().resolve("a.backup");
        expect(0, "a", "backup now");
        expect(0, "a", "backup export --output " + file);
        withoutA();
        mustFailover();
        lab.powerOn("a");
        goHome();
        lab.cutPower("b");
        lab.cutPower("a");
        reinstall("a");

        String restore = "backup restore demo --file " + file;
        shell("a", "mv /srv/tank.img /srv/moved.img; truncate -s 96M /srv/tank.img; mkfs.ext4 -q /srv/tank.img");
        String foreign = shell("a", "sha256sum /srv/tank.img");
        expect(3, "a", restore + " --dry-run");
        expect(3, "a", restore);
        assertThat(shell("a", "sha256sum /srv/tank.img")).isEqualTo(foreign);
        expect(0, "a", restore + " --backing tank=/srv/moved.img");
        assertThat(List.of(smbReads("s"), nfsReads("n"))).containsOnly(true);

        reinstall("b");
        awaitReason("a", "MIRROR-MISSING");
        expect(0, "a", "group replace demo b b");
        awaitMirrors("a", "b");
        withoutA();
        mustFailover();
        assertThat(smbReads("s")).isTrue();
    }

    private void reinstall(String appliance) throws Exception {
        exec.need(Call.within(LIMIT), "rm", "-r", data(appliance).toString());
        lab.powerOn(appliance);
        sfo.awaitDone(appliance, LIMIT, "backup", "list");
    }
}
