package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.filesContaining;
import static sfo.it.scenario.HostFiles.secretFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** A stock initiator uses a created and an imported target. The survivor finds their CHAP secrets on the volume. */
@LongTest
class TargetsOnHostsIT extends Scenario {
    private static final String IQN = "iqn.2020-01.test.example:disk";
    private static final String SERIAL = "6f1b0c52-7c1e-4d0a-9d55-0a1b2c3d4e5f";
    private static final String SECRET = "hunter-two-and-more";
    private static final String IMPORTED_SECRET = "correct-horse-battery";

    @Test
    void targetsKeepTheirSecretsIdentityAndDataInAFailover() throws Exception {
        serve(localServers().tools("tgtd", "iscsi-inq", "qemu-io"));
        Path secret = secretFile(cluster.folder().resolve("secret"), SECRET);
        a.sfo.must("target create demo vm --size 16M --chap-user vm-1 --chap-secret " + secret);
        Files.delete(secret);
        importTarget();
        assertTargetsServed();
        Path export = Files.writeString(cluster.folder().resolve("demo.conf"), a.sfo.text("export demo"));
        assertThat(b.sfo.must("apply --prune -y " + export).out()).contains("\"changed\":false");

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertTargetsServed();
        String reports = b.sfo.text("history demo -v") + b.sfo.must("plan demo --undo");
        assertThat(reports).contains("vm-1").doesNotContain(SECRET, IMPORTED_SECRET);
        assertThat(filesContaining(cluster, SECRET)).isEmpty();
        assertThat(filesContaining(cluster, IMPORTED_SECRET)).isEmpty();
    }

    @Test
    void anUpgradedAgentClosesTheLunsAndTheImages() {
        serve(localServers().tools("tgtd"));
        a.sfo.must("target create demo vm --size 16M --client 10.77.0.0/24");
        String luns = TANK + "/luns " + TANK + "/luns/vm-1 " + TANK + "/.sfo";
        for (Node node : List.of(b, a)) {
            String files = node.data() + "/mirror/volumes/demo/tank.img " + (node.equals(a) ? luns : "");
            node.stopAgent();
            node.sh("chmod go+rX " + files);
            node.start();
            Wait.until(
                    node.name() + " closes " + files,
                    () -> node.sh("find " + files + " -maxdepth 0 -perm /077"),
                    String::isEmpty);
        }
    }

    private void importTarget() throws IOException {
        Path file = cluster.folder().resolve("targets.conf");
        Files.writeString(file, """
                <target %s>
                  incominguser esx %s
                  initiator-address 10.77.0.0/16
                  <backing-store /old/disk.img>
                    lun 5
                    scsi_sn %s
                  </backing-store>
                </target>
                """.formatted(IQN, IMPORTED_SECRET, SERIAL));
        String command = "target import demo " + file + " --root /old=tank:data -y";
        a.sfo.expect(3, command); // Refused, because the data has not been copied yet.
        a.sh("cd " + TANK + "/data; head -c 16M /dev/zero | tr '\\0' A >disk.img; sync disk.img");
        a.sfo.must(command);
        a.sfo.expect(3, command); // Refused, because the target already exists.
        Files.delete(file);
    }

    private void assertTargetsServed() {
        String created = ADDRESS + "/" + IscsiTarget.iqn(GROUP, "vm") + "/1";
        String imported = ADDRESS + "/" + IQN + "/5";
        assertThat(List.of(created, imported, "vm-1%another-secret@" + created))
                .noneMatch(lun -> client().succeeds("iscsi-inq iscsi://" + lun));
        assertThat(client().sh("iscsi-inq iscsi://vm-1%" + SECRET + "@" + created))
                .contains("SFO");
        String url = "iscsi://esx%" + IMPORTED_SECRET + "@" + imported;
        assertThat(client().sh("iscsi-inq --evpd=1 --pagecode=128 " + url)).contains(SERIAL);
        client().sh("qemu-io -r -f raw -c 'read -P 65 0 16M' " + url);
    }
}
