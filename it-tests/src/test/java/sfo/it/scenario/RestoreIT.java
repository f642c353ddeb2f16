package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.awaitLetterServed;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/** An administrator restores files onto a served volume. */
@LongTest
class RestoreIT extends Scenario {
    @Test
    @Execution(CONCURRENT)
    void wholeVolumeRestoreKeepsUsersAndBothVersionsOfALun() {
        serve(localServers().volume("--size 160M").beforeStart(HostFiles::separateEtc));
        StockClients clients = StockClients.of(cluster);
        String backup = cluster.folder() + "/backup/";
        writeLetter(a, "data");
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 16M");
        assertThat(clients.lunIo("vm", 1, "write -P 1 0 4k")).isTrue();
        a.sh("rsync -a " + TANK + "/ " + backup + "; umask 077; echo secret-8c1f0 >/run/password");
        a.sfo.must("move demo --to b");
        cluster.failBack(b);
        assertThat(clients.lunIo("vm", 1, "write -P 2 0 4k")).isTrue();
        a.sfo.must("user add demo alice --password /run/password");

        a.sh("rsync -a --delete " + backup + " " + TANK);
        a.sfo.awaitReason("LUN-REPLACED");
        awaitLetterServed(cluster, "s", "n");
        until("the LUN is served", () -> clients.lunIo("vm", 1, "read -P 2 0 4k"));
        a.sfo.expect(3, "target grow demo vm --size 20M -y");
        a.sfo.must("share create demo private --smb");
        assertThat(clients.smbError("private", "ls", "-Ualice%secret-8c1f0")).isEmpty();
        assertThat(clients.lunIo("vm", 1, "write -P 3 0 4k")).isTrue();

        b.sfo.awaitCheck();
        cluster.failOverTo(b);
        assertThat(clients.lunIo("vm", 1, "read -P 3 0 4k")).isTrue();
        assertThat(clients.smbError("private", "ls", "-Ualice%secret-8c1f0")).isEmpty();
        b.sfo.awaitState("DEGRADED");
        b.sfo.must("target resolve demo vm --use restored -y");
        assertThat(clients.lunIo("vm", 1, "read -P 1 0 4k")).isTrue();
        b.sfo.awaitState("FAILED_OVER");
    }

    @Test
    void servesAReplacedShareDirectory() {
        reuse(localServers());
        // Configure a channel, because the agent tracks alerts only if it has one.
        a.sfo.must("alert set --webhook http://127.0.0.1:9/");
        a.sh("cd " + TANK + "; mv data old");
        writeLetter(a, "data");
        a.sfo.awaitReason("SHARE-REPLACED");
        until("an alert is raised", () -> a.sfo.run("alert list").out().contains("demo/smb:s"));
        b.sfo.must("share reopen demo -y");
        assertThat(StockClients.of(cluster).smbRead("s", "letter")).isEqualTo(LETTER);
        awaitLetterServed(cluster, "s", "n");
        a.sfo.awaitState("NORMAL");

        a.sh("cd " + TANK + "; rm -r data .sfo");
        writeLetter(a, "data");
        awaitLetterServed(cluster, "s", "n");
        a.sfo.awaitState("NORMAL");
        a.sfo.must("move demo --to b");
    }

    @Test
    void recreatedVolumeLeavesTheEarlierCopiesAlone() throws Exception {
        reuse(localServers());
        Path vault = Files.createDirectory(cluster.folder().resolve("vault"));
        createVolumeWithServices(vault);
        a.sh("echo kept >/srv/sfo/demo/docs/data/ledger");
        a.sfo.must("auto run offsite");
        a.sfo.must("auto destroy offsite -y");
        a.sfo.must("auto destroy nightly -y");
        a.sfo.must("cdp destroy demo/docs -y");

        createVolumeWithServices(vault);
        assertThat(a.sh("find " + a.data() + " -name 'demo.docs@*'")).hasLineCount(2);
        assertThat(a.sfo.attempt("auto run offsite").text()).contains("sfo job adopt demo offsite");
        a.sfo.expect(3, "auto adopt demo offsite -y");
        a.sh("rsync -a " + vault + "/ /srv/sfo/demo/docs");
        b.sfo.must("auto adopt demo offsite -y");
        a.sfo.must("auto run offsite");
        assertThat(vault.resolve("data/ledger")).hasContent("kept");
    }

    private void createVolumeWithServices(Path vault) {
        a.sfo.must("cdp create demo/docs --size 16M");
        a.sfo.must("auto create demo nightly --snap --volume docs --at @monthly --keep 1");
        a.sfo.must("auto create demo offsite --sync --volume docs --at @monthly --delete --to " + vault);
        a.sfo.must("auto run nightly");
    }
}
