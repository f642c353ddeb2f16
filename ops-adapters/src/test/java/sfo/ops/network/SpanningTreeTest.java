package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.network.TestNetwork.MAC;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.usual;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.testing.HostTest;
import sfo.testing.KernelSupport;

/** Takeovers on switch ports that block for a while after each link-up. */
@HostTest
class SpanningTreeTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);

    @ParameterizedTest
    @ValueSource(strings = {"eth1,spare", "eth1,spare,no-mac-test"})
    void spareNicThatWasDownWaitsForItsPort(String nic) throws Exception {
        lan.enableSpanningTree();
        lan.takeOver("a", TestNetwork.on(nic));
        assertThat(lan.clientReaches(V4)).isTrue();
        assertThat(lan.linkOfA("eth1").isEmpty())
                .as("the NIC was moved")
                .isEqualTo(Nic.parse(nic).noMacTest());
    }

    @Test
    void duplicateIsFoundAfterAWaitLongerThanTheStepsLimit() throws Exception {
        lan.open("b", usual());
        lan.enableSpanningTree();
        FreeAddress free = new FreeAddress(lan.groupA, TestNetwork.onSpare(), "a");
        assertThat(holds(lan.adapter("a", free), free)).isFalse();
        assertThatThrownBy(() -> lan.adapter("a", free).apply(free, call(3))).hasMessageContaining(MAC);
    }

    @Test
    void linkOfAStandbysSpareNicStaysUpThroughATakeoverAndBack() throws Exception {
        FailoverInterface slot = TestNetwork.onSpare();
        assertThat(lan.network("a").linkProbes("a").faults(lan.group("a", slot), false, call()))
                .isEmpty();
        ClosedInterface closed = new ClosedInterface(lan.groupA, slot, "a");
        Facts before = lan.adapter("a", closed).inspect(closed, call());
        String changes = carrierChanges();
        lan.takeOver("a", slot);
        assertThat(lan.clientReaches(V4)).isTrue();
        lan.adapter("a", closed).revert(closed, before, call());
        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(carrierChanges()).isEqualTo(changes);
        ip(lan.bridge, "link set p0a down");
        assertThat(lan.clientReaches("10.77.0.11"))
                .as("the host answers on its spare NIC")
                .isFalse();
    }

    private String carrierChanges() {
        return run("ip", "netns", "exec", lan.bridge, "cat", "/sys/class/net/p1a/carrier_changes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"bridge", "bond", "vlan"})
    void sharedDeviceWaitsForThePortBelowIt(String kind) throws Exception {
        boolean vlan = kind.equals("vlan");
        KernelSupport.assume(
                attempt(
                                in(lan.a),
                                "sh",
                                "-c",
                                vlan ? "ip link add link eth1 name top type vlan id 7" : "ip link add top type " + kind)
                        .ok(),
                "the link type " + kind);
        if (vlan) {
            ip(
                    lan.client,
                    "addr flush dev eth0",
                    "link add link eth0 name top up type vlan id 7",
                    "addr add 10.77.0.1/24 dev top",
                    "addr add fd77::1/64 dev top nodad");
        }
        CompletableFuture<String> watching = new CompletableFuture<>();
        lan.apply("a", new GroupHost(lan.groupA));
        lan.network("a").whenLinkChanges(watching::complete);
        watching.get();
        lan.enableSpanningTree();
        ip(lan.a, vlan ? "" : "link set eth1 master top", "link set eth1 up", "link set top up");
        until(() -> lan.linkOfA("top").orElseThrow().carrier());
        lan.takeOver("a", TestNetwork.on("top"));
        assertThat(lan.clientReaches(V4)).isTrue();
    }
}
