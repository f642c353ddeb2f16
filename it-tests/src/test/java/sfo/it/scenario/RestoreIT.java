package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.ops.api.Call;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** An administrator restores files onto a served volume. */
@LongTest
class RestoreIT extends AdminScenario {
    @Override
    String volume() {
        return "--size 160M";
    }

    @Override
    void beforeTheyStart() throws IOException {
        lab.separateEtc();
    }

    private boolean succeeds(String... argv) throws Exception {
        return exec.run(Call.within(LIMIT), lab.atClient(List.of(argv)), "").ok();
    }

    private boolean io(String command) throws Exception {
        return succeeds(
                "qemu-io",
                "-f",
                "raw",
                "-c",
                command + " 0 4k",
                "iscsi://" + Lab.ADDRESS + "/" + IscsiTarget.iqn(Lab.GROUP, "vm") + "/1");
    }

    private boolean aliceLogsIn() throws Exception {
        return succeeds(
                "smbclient",
                "-s",
                "/dev/null",
                "-U",
                "alice%secret-8c1f0",
                "//" + Lab.ADDRESS + "/private",
                "-c",
                "ls");
    }

    @Test
    void wholeVolumeRestoreKeepsUsersAndBothVersionsOfALun() throws Exception {
        String backup = lab.folder() + "/backup/";
        writeLetter("a", "data");
        expect(0, "a", "target create demo vm --size 16M");
        assertThat(io("write -P 1")).isTrue();
        shell("a", "rsync -a " + TANK + "/ " + backup + "; umask 077; echo secret-8c1f0 >/run/password");
        expect(0, "a", "move demo --to b");
        goHome();
        assertThat(io("write -P 2")).isTrue();
        expect(0, "a", "user add demo alice --password /run/password");

        shell("a", "rsync -a --delete " + backup + " " + TANK);
        awaitReason("a", "LUN-REPLACED");
        until("all are served", () -> smbReads("s") && nfsReads("n") && io("read -P 2"));
        expect(3, "a", "target grow demo vm --size 20M");
        expect(0, "a", "share create demo private --smb");
        assertThat(aliceLogsIn()).isTrue();
        assertThat(io("write -P 3")).isTrue();

        withoutA();
        mustFailover();
        assertThat(io("read -P 3")).isTrue();
        assertThat(aliceLogsIn()).isTrue();
        awaitState("b", "DEGRADED");
        expect(0, "b", "target resolve demo vm --use restored");
        assertThat(io("read -P 1")).isTrue();
        awaitState("b", "FAILED_OVER");
    }

    @Test
    void servesAReplacedShareDirectory() throws Exception {
        expect(0, "a", "alert set --webhook http://127.0.0.1:9/"); // Monitoring needs a channel.
        shell("a", "mv " + TANK + "/data " + TANK + "/old");
        writeLetter("a", "data");
        awaitReason("a", "SHARE-REPLACED");
        until("an alert is raised", () -> run("a", "alert list").out().contains("demo/smb:s"));
        expect(0, "b", "share reopen demo");
        assertThat(smbReads("s")).isTrue();
        until("the grace period has ended", () -> nfsReads("n"));
        awaitState("a", "NORMAL");

        shell("a", "cd " + TANK + "; rm -r data .sfo");
        writeLetter("a", "data");
        until("both serve the new directory", () -> smbReads("s") && nfsReads("n"));
        awaitState("a", "NORMAL");
        expect(0, "a", "move demo --to b");
    }

    @Test
    void recreatedVolumeLeavesTheEarlierCopiesAlone() throws Exception {
        Path vault = Files.createDirectory(lab.folder().resolve("vault"));
        expect(0, "a", "share destroy demo n");
        expect(0, "a", "share destroy demo s");
        createVolumeWithServices(vault);
        shell("a", "echo kept >/srv/sfo/demo/docs/data/ledger");
        expect(0, "a", "auto run offsite");
        expect(0, "a", "auto destroy offsite");
        expect(0, "a", "auto destroy nightly");
        expect(0, "a", "cdp destroy demo/docs");

        createVolumeWithServices(vault);
        assertThat(shell("a", "find " + data("a") + " -name 'demo.docs@*'").lines())
                .hasSize(2);
        assertThat(run("a", "auto run offsite").text()).contains("sfo auto adopt demo offsite");
        expect(3, "a", "auto adopt demo offsite");
        shell("a", "rsync -a " + vault + "/ /srv/sfo/demo/docs");
        expect(0, "b", "auto adopt demo offsite");
        expect(0, "a", "auto run offsite");
        assertThat(vault.resolve("data/ledger")).hasContent("kept");
    }

    private void createVolumeWithServices(Path vault) throws Exception {
        expect(0, "a", "cdp create demo/docs --size 16M");
        expect(0, "a", "auto create demo nightly --snap --volume docs --at @monthly --keep 1");
        expect(0, "a", "auto create demo offsite --sync --volume docs --at @monthly --delete --to " + vault);
        until("the services have started", () -> !run("a", "auto list").out().contains("RESUMING"));
        expect(0, "a", "auto run nightly");
    }
}
