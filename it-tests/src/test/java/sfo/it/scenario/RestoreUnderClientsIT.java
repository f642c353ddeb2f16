package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/** Restores while programs work on the kernel's clients. */
@LongTest
class RestoreUnderClientsIT extends Scenario {
    @Test
    void otherUsersGetNoErrorsAndAMountedLunIsNotReplaced() {
        serve(realServers().volume("--size 256M"));
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 32M");
        KernelClient client = KernelClient.boot(cluster, 1);
        a.sh("cd " + TANK + "/data; mkdir docs; echo one >letter; echo one >docs/report");
        a.sfo.must("snapshot create demo/tank monday");
        a.sh("cd " + TANK + "/data; echo two >letter; echo two >docs/report");
        Mount nfs = client.mount(Protocol.NFS4, "n");
        List<RunningClient> programs = List.of(
                nfs.start(Program.APPEND),
                nfs.start(Program.SQLITE),
                client.mount(Protocol.NFS3, "n").start(Program.APPEND),
                client.mount(Protocol.ISCSI, "vm").start(Program.APPEND));
        programs.forEach(RunningClient::awaitWrite);
        assertThat(client.sh("cat " + nfs.path() + "/letter")).isEqualTo("two\n");
        long since = System.nanoTime();

        a.sfo.refused("LUN-IN-USE", "snapshot restore demo/tank monday --lun vm/1 -y");
        a.sfo.refused("LUN-IN-USE", "snapshot restore demo/tank monday --accept-loss -y");
        assertThat(a.sfo.must("target show demo vm").json().path("initiators")).hasSize(1);
        client.mount(Protocol.SMB, "s");
        JsonNode connected = b.sfo.must("clients demo").json();
        assertThat(connected.findValuesAsText("protocol")).containsExactly("SMB", "NFS", "iSCSI");
        assertThat(Set.copyOf(connected.findValuesAsText("address"))).hasSize(1);
        assertThat(connected.at("/0/resources/0").asText()).isEqualTo("s");
        assertThat(a.sfo.must("snapshot restore demo/tank monday --path data/letter -y")
                        .json()
                        .at("/body/changes/stops"))
                .isEmpty();
        assertThat(a.sfo.must("snapshot restore demo/tank monday --path data/docs -y")
                        .json()
                        .at("/body/changes/stops"))
                .hasSize(2);

        for (RunningClient program : programs) {
            program.awaitWrite();
            System.out.println(program.report(since));
            program.assertNothingLost();
        }
        assertThat(programs).flatMap(program -> program.errors(since)).isEmpty();
        assertThat(client.sh("cd " + nfs.path() + "; cat letter docs/report")).isEqualTo("one\none\n");
    }

    @Test
    void namesMistakesInAShareAndEditsToItsConfiguration() {
        serve(localServers().beforeStart(HostFiles::separateEtc));
        a.sfo.refused("ACCOUNT-MISSING", "share create demo forced --smb", "--option", "force user=nosuch");
        assertThat(a.sfo.must("share create demo listed --smb", "--option", "valid users=alcie")
                        .codes())
                .contains("ACCOUNT-MISSING");
        assertThat(a.sfo.status().codes()).doesNotContain("CONFIG-EDITED");
        a.sh("echo '# mine' >>$(tr '\\0' '\\n' </proc/$(pgrep -ox smbd)/cmdline | sed -n 's/--configfile=//p')");
        a.sfo.awaitReason("CONFIG-EDITED");
        a.sfo.must("share destroy demo listed --smb -y");
        a.sfo.whenReady("move demo --to b");
        assertThat(a.log()).contains(" reverted in ").doesNotContain("rolling back");
        assertThat(b.log()).contains(" done in ");
    }

    @Test
    void aLongRestoreKeepsNfsClientsWaitingAndLetsOtherSmbSharesContinue() {
        serve(localServers().stepFaults().beforeStart(HostFiles::separateEtc));
        a.sfo.must("share create demo other --smb --guest --path other --create-directories");
        a.sfo.must("share create demo other --nfs --path other --client 10.77.0.0/24");
        a.sh("cd " + TANK + "; mkdir data/docs; printf 1 | tee data/docs/file other/file");
        a.sfo.must("snapshot create demo/tank monday");
        a.sh("printf 2 >" + TANK + "/data/docs/file");
        RunningClient program =
                KernelClient.boot(cluster, 1).mount(Protocol.NFS4, "n").start(Program.APPEND);
        program.awaitWrite();
        long since = System.nanoTime();
        a.failStep("restore-copy", "after hang-ms 50000");
        var restore = a.sfo.begin("snapshot restore demo/tank monday --path data/docs -y");
        until("the data is copied", () -> !a.hasStepFault("restore-copy"));
        StockClients clients = StockClients.of(cluster);
        until(
                "the other share is served again",
                () -> clients.smbError("other", "ls").isEmpty());
        assertThat(restore).isNotDone();
        assertThat(restore.join().exit()).isZero();
        assertThat(clients.smbRead("s", "docs/file")).isEqualTo("1");
        program.awaitWrite();
        assertThat(program.errors(since)).isEmpty();
        program.assertNothingLost();
        assertThat(a.log()).doesNotContain("restarting failed resources", ": repair 1 of");
    }
}
