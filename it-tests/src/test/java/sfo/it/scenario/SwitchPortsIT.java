package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.assertLetterServed;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.testing.LongTest;

/** Switch ports that filter MAC addresses or run spanning tree, and NICs that change their names. */
@LongTest
@Execution(CONCURRENT)
class SwitchPortsIT extends Scenario {
    @Test
    void filteredStandbyIsReportedBeforeAnyOutage() {
        create(localServers());
        cluster.start();
        lan().filterMacs(b);
        cluster.createGroup();
        cluster.createVolumeAndShares("--size 96M");
        cluster.awaitMirrors(a, b);
        RunningClient writer = cluster.startWriter("records");
        a.sfo.awaitReason("STANDBY-FAULT");
        assertThat(b.sfo.refused("MAC-FILTERED", "check demo").out()).contains("Proxmox", "VMware", "Hyper-V");
        a.sfo.refused("MAC-FILTERED", "check demo");
        a.sfo.refused("MAC-FILTERED", "move demo --to b -y");
        assertThat(b.sfo.attempt("drill demo").out()).contains("FAILED", "second MAC");

        lan().heal();
        b.sfo.must("drill demo");
        a.sfo.awaitState("NORMAL");
        a.sfo.whenReady("move demo --to b -y");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void failoverAndResumeSucceedOnAPortThatBlocksFor30Seconds() {
        serve(localServers());
        writeLetter(a, "data");
        lan().sh("ip link set br0 type bridge forward_delay 1500 stp_state 1");
        addSpareNic();
        a.sfo.must("group set demo --nic b=eth2,spare -y");
        b.sfo.awaitCheck(check -> check.exit() == 0 && check.codes().contains("MAC-UNTESTED"));
        cluster.failOverTo(b);
        assertLetterServed(cluster);

        lan().sh("ip link del p2b");
        b.cutPower();
        b.boot();
        addSpareNic();
        b.start();
        b.sfo.await(
                "the group is known",
                status -> status.knowsGroup() && !status.group().hasNonNull("operation"));
        b.sfo.must("resume demo -y");
        assertLetterServed(cluster);
    }

    private void addSpareNic() {
        long host = cluster.real().lab.sandbox("b").pid();
        // Enter only the switch's network namespace, because the appliance is not visible in the switch's PID
        // namespace.
        String at = lan().command(List.of()).get(2);
        Shell.LOCAL.sh(
                "nsenter -t %s -n ip link add p2b up master br0 address fe:ff:ff:ff:02:0c type veth peer name eth2 netns %d"
                        .formatted(at, host));
    }

    @Test
    void adviceForARenamedNicWorksOnEveryMember() {
        serve(localServers());
        writeLetter(a, "data");
        for (Node node : List.of(b, a)) {
            rename(node, "lan0");
            node.sfo.follow(node.sfo.check(), "NIC-MISSING");
            a.sfo.awaitState("NORMAL");
            cluster.awaitReady(a);
            assertLetterServed(cluster);
        }

        // After a boot, the NIC is eth0 again, and the group cannot resume.
        a.cutPower();
        cluster.start();
        a.sfo.await("the resume has failed", status -> status.waiting().contains("lan0"));
        a.sfo.follow(a.sfo.check(), "NIC-MISSING");
        a.sfo.awaitServing();
        assertLetterServed(cluster);
    }

    private static void rename(Node node, String name) {
        node.sh("ip link set eth0 down; ip link set eth0 name %s; ip link set %1$s up".formatted(name));
    }
}
