package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** A pair on which only the tools for SMB on ext4 are installed. */
@HostTest
class PrerequisitesIT extends Scenario {
    private static final String HIDE = "mount --bind /dev/null";

    @Test
    void aGroupNeedsOnlyTheToolsOfItsResources() {
        String[] unused = {"mkfs.xfs", "mkfs.btrfs", "ganesha.nfsd", "rpcbind", "nfs-cat", "tgtd", "rsync"};
        create(localServers().withoutVolume().tools(unused));
        for (Node node : cluster.nodes()) {
            node.boot();
            forEachTool(node, HIDE, unused);
            node.sh(HIDE + " /etc/services");
        }
        cluster.serve();
        a.sfo.must("cdp create demo/tank --size 96M");
        a.sfo.must("share create demo s --smb --guest --volume tank --path data");
        cluster.awaitMirrors(a, b);

        assertNeeds(a, "cdp create demo/x --size 320M --fs xfs", "xfsprogs");
        assertNeeds(a, "cdp create demo/x --size 320M --fs btrfs", "btrfs-progs");
        assertNeeds(
                a,
                "share create demo n --nfs --client 10.77.0.0/24",
                "libnfs-utils netbase nfs-ganesha nfs-ganesha-vfs rpcbind");
        assertNeeds(a, "target create demo t --client 10.77.0.0/24 --volume tank --size 16M", "tgt");
        assertNeeds(a, "auto create demo c --sync --volume tank --at @daily --to /srv/copy", "rsync");

        forEachTool(b, HIDE, "smbd", "mkfs.ext4");
        assertNeeds(a, "check demo", "e2fsprogs samba");
        assertNeeds(b, "check demo", "e2fsprogs samba");
        forEachTool(b, "umount --lazy", "smbd", "mkfs.ext4");
        b.sfo.awaitCheck();

        cluster.failOverTo(b);
        RunningClient writer = cluster.startWriter(cluster.real().smbWriter());
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    private static void forEachTool(Node node, String command, String... tools) {
        for (String tool : tools) {
            node.sh(command + " " + Exec.find(tool).orElseThrow());
        }
    }

    /** The install command must be on one line, so that it can be copied. */
    private static void assertNeeds(Node node, String command, String packages) {
        Reply reply = node.sfo.client(command);
        assertThat(reply.exit()).as("%s: %s", command, reply).isEqualTo(3);
        assertThat(reply.out() + reply.err())
                .contains("ADAPTER-LACKS")
                .containsOnlyOnce("on b, run: apt-get install " + packages + "\n");
    }
}
