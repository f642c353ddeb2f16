package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** A target of another tgt is imported, and a stock initiator finds the same disk before and after a failover. */
@LongTest
class TargetImportIT extends LabStories {
    private static final String IQN = "iqn.2020-01.test.example:disk";
    private static final String SERIAL = "6f1b0c52-7c1e-4d0a-9d55-0a1b2c3d4e5f";
    private static final String SECRET = "correct-horse-battery";

    @BeforeAll
    static void withInitiators() throws Exception {
        Labs.assumePossible("tgtd", "iscsi-inq", "qemu-io");
    }

    @Test
    void anImportedLunKeepsItsNameNumberSerialSecretAndData() throws Exception {
        Path file = Files.writeString(lab.folder().resolve("targets.conf"), """
                <target %s>
                    incominguser esx %s
                    initiator-address 10.77.0.0/16
                    <backing-store /old/disk.img>
                        lun 5
                        scsi_sn %s
                    </backing-store>
                </target>
                """.formatted(IQN, SECRET, SERIAL));
        String[] command = {"target", "import", Lab.GROUP, file.toString(), "--root", "/old=tank:data", "-y"};
        assertThat(type("a", command).exit()).as("before the data is copied").isEqualTo(3);

        String copy = "/srv/sfo/demo/tank/data/disk.img";
        inside("a", "sh", "-c", "head -c 16M /dev/zero | tr '\\0' A >" + copy + " && sync " + copy);
        sfo.must("a", command);
        assertThat(type("a", command).exit()).as("repeated").isEqualTo(3);
        Files.delete(file);
        assertSameDisk();
        assertThat(filesWith(SECRET)).isEmpty();

        Path export = Files.writeString(lab.folder().resolve("demo.conf"), sfo.must("a", "export", Lab.GROUP));
        assertThat(sfo.must("b", "apply", export.toString(), "--prune", "-y", "--json"))
                .contains("\"changed\":false");

        sfo.await("b", "b knows the target", LIMIT, status -> status.toString().contains(IQN));
        lab.cutPower("a");
        mustFailover();
        assertSameDisk();
    }

    private void assertSameDisk() throws Exception {
        String disk = Lab.ADDRESS + "/" + IQN + "/5";
        String login = "iscsi://esx%" + SECRET + "@";
        assertThat(atClient("iscsi-inq", "iscsi://" + disk).ok()).isFalse();
        assertThat(atClient("iscsi-inq", "--evpd=1", "--pagecode=128", login + disk)
                        .out())
                .contains(SERIAL);
        assertThat(atClient("qemu-io", "-r", "-f", "raw", "-c", "read -P 65 0 16M", login + disk)
                        .exit())
                .isZero();
    }

    private Exec.Output atClient(String... argv) throws Exception {
        return exec.run(Call.within(LIMIT), lab.atClient(List.of(argv)), "");
    }
}
