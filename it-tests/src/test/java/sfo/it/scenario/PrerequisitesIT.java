package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** A pair on which only the tools for SMB on ext4 are installed. */
@HostTest
@Timeout(300)
class PrerequisitesIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @Test
    void aGroupNeedsOnlyTheToolsOfItsResources() throws Exception {
        String[] unused = {"mkfs.xfs", "mkfs.btrfs", "ganesha.nfsd", "rpcbind", "nfs-cat", "tgtd", "rsync"};
        Labs.assumePossible(unused);
        try (NamespaceLab lab = NamespaceLab.make(false)) {
            for (String appliance : Lab.APPLIANCES) {
                lab.boot(appliance);
                forEachTool(lab, appliance, "mount --bind /dev/null", unused);
                new Exec()
                        .need(
                                Call.within(LIMIT),
                                lab.inside(appliance, List.of("mount", "--bind", "/dev/null", "/etc/services")),
                                "");
                lab.startAgent(appliance);
            }
            Sfo sfo = new Sfo(lab);
            sfo.createGroup(LIMIT);
            sfo.must("a", "cdp create demo/tank --size 96M".split(" "));
            sfo.must("a", "share create demo s --smb --guest --volume tank".split(" "));
            sfo.awaitMirrors("a", "b", LIMIT);

            assertRefused(lab, "a", "cdp create demo/x --size 320M --fs xfs", "xfsprogs");
            assertRefused(lab, "a", "cdp create demo/x --size 320M --fs btrfs", "btrfs-progs");
            assertRefused(
                    lab,
                    "a",
                    "share create demo n --nfs --volume tank",
                    "libnfs-utils netbase nfs-ganesha nfs-ganesha-vfs rpcbind");
            assertRefused(lab, "a", "target create demo t --volume tank --size 16M", "tgt");
            assertRefused(lab, "a", "auto create demo c --sync --volume tank --at @daily --to /srv/copy", "rsync");

            forEachTool(lab, "b", "mount --bind /dev/null", "smbd", "mkfs.ext4");
            assertRefused(lab, "a", "check demo", "e2fsprogs samba");
            assertRefused(lab, "b", "check demo", "e2fsprogs samba");
            forEachTool(lab, "b", "umount --lazy", "smbd", "mkfs.ext4");

            sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
            lab.cutPower("a");
            sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP);
            try (Workload client = LabStories.smb(lab)) {
                client.start();
                LabStories.awaitMore(client, 2);
                LabStories.assertNothingLost(client);
            }
        }
    }

    private static void forEachTool(NamespaceLab lab, String appliance, String command, String... tools)
            throws HostException {
        for (String tool : tools) {
            String line = command + " " + Exec.find(tool).orElseThrow();
            new Exec().need(Call.within(LIMIT), lab.inside(appliance, List.of(line.split(" "))), "");
        }
    }

    /** The install command must be on one line, so that it can be copied. */
    private static void assertRefused(NamespaceLab lab, String appliance, String command, String packages)
            throws IOException {
        Exec.Output reply = lab.sfo(appliance, LIMIT, List.of(command.split(" ")));
        assertThat(reply.exit()).as("%s: %s", command, reply).isEqualTo(3);
        assertThat(reply.out() + reply.err())
                .contains("ADAPTER-LACKS")
                .containsOnlyOnce("on b, run: apt-get install " + packages + "\n");
    }
}
