package sfo.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;
import sfo.testing.Released;

/** Upgrades a pair from each release, one member at a time, while an NFS client writes. */
@HostTest
@Tag("I4")
@Tag("I5")
@Timeout(900)
class RollingUpgradeIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private Release release;
    private NamespaceLab lab;
    private Sfo sfo;

    private void serveWith(Released released) throws Exception {
        Labs.assumePossible("git", "mkfs.xfs", "mkfs.btrfs");
        release = Release.build(released);
        lab = NamespaceLab.make(false);
        sfo = new Sfo(lab);
        release.serve(lab);
    }

    @AfterEach
    void close() {
        if (lab != null) {
            lab.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void theActiveApplianceIsUpgradedFirst(Released released) throws Exception {
        upgradeInOrder(released, "b", "a");
    }

    @ParameterizedTest
    @EnumSource
    @LongTest
    void theStandbyIsUpgradedFirst(Released released) throws Exception {
        upgradeInOrder(released, "a", "b");
    }

    private void upgradeInOrder(Released released, String first, String second) throws Exception {
        serveWith(released);
        try (Workload client = lab.nfsClient("n", "records")) {
            client.start();
            awaitWrite(client);
            lab.cutPower("a");
            sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP);
            awaitWrite(client);
            release.powerOn(lab, "a");
            sfo.awaitMirrors("b", "a", LIMIT);

            String servers = serverProcesses("b");
            upgrade(first, client);
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            assertThat(serverProcesses("b")).as("an upgrade restarts no server").isEqualTo(servers);
            assertThat(releasedClient("b", "undo demo").exit()).isZero();
            sfo.awaitMirrors("a", "b", LIMIT);
            awaitWrite(client);

            String create = "group create other --member a --member b --home " + first
                    + " --nic a=eth0 --nic b=eth0 --address 10.77.0.101/24 --gateway 10.77.0.254 -y --json";
            if (released == Released.V0_1_0_SNAPSHOT) {
                // That release cannot take over any group without mkfs.xfs.
                String tool = Exec.find("mkfs.xfs").orElseThrow().toString();
                Release.run(lab.inside(second, List.of("mount", "--bind", "/dev/null", tool)));
                Exec.Output refused = releasedClient(first, create);
                assertThat(refused.exit()).as("%s", refused).isEqualTo(3);
                assertThat(refused.out()).contains("upgrade the agent on " + second);
            }

            upgrade(second, client);
            sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
            sfo.must(first, create.split(" "));
            client.stop();
            Workload.Verdict verdict = client.verify();
            assertThat(verdict.acknowledged()).isPositive();
            assertThat(verdict.lost()).isEmpty();
        }
    }

    private String serverProcesses(String appliance) throws HostException {
        return new Exec()
                .need(
                        Call.within(LIMIT),
                        lab.inside(appliance, List.of("sh", "-ec", "pgrep -ox smbd; pgrep -ox ganesha.nfsd")),
                        "");
    }

    private void upgrade(String appliance, Workload client) throws Exception {
        lab.killAgent(appliance);
        awaitWrite(client);
        lab.startAgent(appliance);
        sfo.await(appliance, "the upgraded agent has joined", LIMIT, Sfo::allUp);
        awaitWrite(client);
    }

    private Exec.Output releasedClient(String appliance, String command) throws HostException {
        List<String> argv = new ArrayList<>(List.of(
                release.launcher().toString(), "--socket", lab.socket(appliance).toString()));
        argv.addAll(List.of(command.split(" ")));
        return new Exec().run(Call.within(LIMIT), argv, "");
    }

    private static void awaitWrite(Workload client) throws InterruptedException {
        assertThat(client.log().awaitAfter(System.nanoTime(), LIMIT))
                .as("the client writes")
                .isTrue();
    }
}
