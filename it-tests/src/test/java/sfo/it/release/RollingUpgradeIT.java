package sfo.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;
import sfo.testing.Released;

/** Upgrades a pair from the previous release, one member at a time, while clients write. */
@HostTest
@LongTest
@Tag("I4")
@Tag("I5")
class RollingUpgradeIT extends Scenario {
    private static final String SERVER_PIDS = "pgrep -ox smbd; pgrep -ox ganesha.nfsd";

    /** During the first upgrade, b is the active appliance. */
    @ParameterizedTest(name = "{0} first")
    @ValueSource(strings = {"b", "a"})
    void fromThePreviousRelease(String first) throws Exception {
        upgradeInOrder(Release.previous(), first);
    }

    @Test
    void programsOnKernelClientsLoseNothing() throws Exception {
        create(localServers().tools("git", "tgtd", "mkfs.btrfs").shares("").volume("--size 300M --fs btrfs"));
        Release.build(Release.previous()).install(cluster);
        cluster.serve();
        a.sfo.must("target create demo vm --volume tank --size 32M");
        KernelClient linux = KernelClient.boot(cluster, 1);
        List<RunningClient> errorFree = List.of(
                linux.mount(Protocol.NFS3, "n").start(Program.CREATE),
                linux.mount(Protocol.NFS4, "n").start(Program.SQLITE),
                linux.mount(Protocol.ISCSI, "vm").start(Program.COPY));
        RunningClient smb = linux.mount(Protocol.SMB, "s").start(Program.APPEND);
        cluster.awaitReady(a);

        long since = System.nanoTime();
        upgrade(b, smb);
        cluster.awaitReady(a);
        upgrade(a, smb);
        cluster.awaitReady(a);
        assertThat(smb.errors(since))
                .as("only the move makes an SMB client reopen its files")
                .isEmpty();
        b.sfo.must("move demo --to b -y");

        Stream.concat(errorFree.stream(), Stream.of(smb)).forEach(program -> {
            program.awaitWrite();
            System.out.println(program.report(since));
            program.assertNothingLost();
        });
        assertThat(errorFree).flatMap(program -> program.errors(since)).isEmpty();
    }

    @Test
    void aPeerOfAnEarlierReleaseIsNamedWhileClientsStayServed() throws Exception {
        create(localServers().tools("git", "mkfs.xfs", "mkfs.btrfs").shares(""));
        Release.build(Released.V0_3_0).install(cluster);
        cluster.serve();
        RunningClient writer = cluster.startWriter("records");
        upgrade(a, writer);

        assertThat(a.sfo.awaitReason("UPGRADE-NEEDED").group().toString())
                .contains("upgrade the agent on b to 0.4.0 first");
        a.sfo.awaitDryRun(reply -> reply.codes().contains("UPGRADE-NEEDED"), "move demo --to b");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    private void upgradeInOrder(Released released, String firstName) throws Exception {
        ClusterSpec spec = localServers().tools("git", "mkfs.xfs", "mkfs.btrfs");
        // These releases stored neither a directory nor clients by default.
        create(released.compareTo(Released.V0_4_0) <= 0 ? spec.shares("") : spec);
        Node first = cluster.node(firstName);
        Node second = cluster.peerOf(first);
        Release release = Release.build(released);
        release.install(cluster);
        cluster.serve();
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrite();
        cluster.failOverTo(b);
        writer.awaitWrite();
        a.start();
        cluster.awaitMirrors(b, a);

        String servers = b.sh(SERVER_PIDS);
        upgrade(first, writer);
        b.sfo.awaitDryRun("undo demo");
        assertThat(b.sh(SERVER_PIDS)).as("an upgrade restarts no server").isEqualTo(servers);
        releasedClient(release, b, 0, "undo demo");
        cluster.awaitMirrors(a, b);
        writer.awaitWrite();

        if (first.equals(a)) {
            // Every host has this account, so the appliances' common /etc is not changed.
            a.sfo.must("user add demo daemon --no-password");
            a.sfo.refused("UPGRADE-NEEDED", "user set demo daemon --disable");
            a.sfo.refused(
                    "UPGRADE-NEEDED",
                    "user import demo " + Files.writeString(cluster.folder().resolve("staff.csv"), "name\ndaemon\n"));
        }

        String create = "group create other --member a --member b --home " + first
                + " --nic a=eth0 --nic b=eth0 --address 10.77.0.101/24 --gateway 10.77.0.254 -y";
        upgrade(second, writer);
        b.sfo.awaitCheck();
        first.sfo.must(create);
        writer.assertNothingLost();
    }

    private void upgrade(Node node, RunningClient writer) {
        node.killAgent();
        writer.awaitWrite();
        node.agent.useCurrentBuild();
        cluster.start();
        writer.awaitWrite();
    }

    private static String releasedClient(Release release, Node node, int exit, String command) {
        Exec.Output output = Shell.LOCAL.exec(
                "sh", "-c", "'%s' --socket '%s' %s".formatted(release.launcher(), node.socket(), command));
        assertThat(output.exit()).as("%s", output).isEqualTo(exit);
        return output.out();
    }
}
