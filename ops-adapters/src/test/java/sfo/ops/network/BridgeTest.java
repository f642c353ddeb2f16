package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.IsolationLease;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;

/** Tests that the guests on a bridge reach a failover interface on it, and do not receive its clients' frames. */
@HostTest
class BridgeTest extends Sandbox {
    private static final FailoverInterface ON_BRIDGE = TestNetwork.on("vmbr0");

    private final TestNetwork lan = new TestNetwork(this);
    private final BridgedHost a = BridgedHost.of(lan, "a");
    private final BridgedHost b = BridgedHost.of(lan, "b");
    private final OpenInterface openOnA = new OpenInterface(lan.groupA, ON_BRIDGE, "a", List.of());

    private void assertServesPrivately(BridgedHost active) throws Exception {
        for (Namespace client : List.of(lan.client, a.guest(), b.guest())) {
            assertThat(active.floods(client)).as("frames from %s", client).isFalse();
        }
    }

    private void release(String appliance) throws HostException {
        String group = id + appliance;
        lan.revert(appliance, new OpenInterface(group, ON_BRIDGE, appliance, List.of()));
        lan.revert(appliance, new ClosedInterface(group, ON_BRIDGE, appliance));
        lan.revert(appliance, new GroupHost(group));
    }

    private void keepOnA() throws HostException {
        lan.adapter("a", openOnA).keep(openOnA, call());
    }

    @Test
    void floodsNothingAfterAMoveAndAnUndoAndLeavesTheBridgeAsItWas() throws Exception {
        ip(lan.a, "link set eth0 mtu 9000", "link set tap0 mtu 9000", "link set tap1 mtu 9000");
        String before = lan.dump("a");
        Ip.Link bridge = lan.linkOfA("vmbr0").orElseThrow();
        List<NicView> nics = lan.network("a").nics(call());

        lan.takeOver("a", ON_BRIDGE);
        assertServesPrivately(a);
        assertThat(lan.linkOfA("vmbr0")).contains(bridge);
        assertThat(lan.network("a").nics(call())).hasSameSizeAs(nics);

        release("a");
        assertThat(lan.dump("a")).isEqualTo(before);
        lan.takeOver("b", ON_BRIDGE);
        assertServesPrivately(b);

        release("b");
        lan.takeOver("a", ON_BRIDGE);
        assertServesPrivately(a);
    }

    @Test
    void guestsOfAnIsolatedApplianceReachItsSuccessor() throws Exception {
        lan.takeOver("a", ON_BRIDGE);
        lan.network("a").passUntil(lan.group("a", ON_BRIDGE), System.nanoTime(), call());
        lan.apply("a", new IsolationLease(lan.groupA, "fo0"));

        lan.takeOver("b", ON_BRIDGE);
        assertServesPrivately(b);

        keepOnA();
        assertServesPrivately(b);
    }

    @Test
    void floodsNothingWithoutAFailoverMac() throws Exception {
        MacChoice none = new MacChoice(MacChoice.Kind.NONE, Optional.empty());
        lan.open("a", TestNetwork.definition("fo0", Nic.parse("vmbr0"), none, List.of(), V4 + "/24", V6 + "/64"));

        assertServesPrivately(a);
    }

    @Test
    void reportsAndRepairsAnOpenInterfaceThatFloods() throws Exception {
        lan.restartAgent("a", new Exec(argv -> argv.get(0).equals("bridge") ? List.of("false") : argv));
        lan.open("a", ON_BRIDGE);
        assertThat(a.floods(lan.client)).isTrue();
        assertThat(lan.network("a").bridgeFaults(lan.group("a", ON_BRIDGE), "a"))
                .singleElement()
                .satisfies(reason -> assertThat(reason.text()).contains("may receive what clients send to fo0"));

        lan.restartAgent("a", EXEC);
        keepOnA();
        assertServesPrivately(a);
    }

    @Test
    void restoresAnEntryThatWasMovedOrLostWithItsPort() throws Exception {
        lan.open("a", ON_BRIDGE);
        a.bridge("fdb replace " + TestNetwork.MAC + " dev tap1 master dynamic");
        assertThat(a.floods(lan.client)).isTrue();
        keepOnA();
        assertServesPrivately(a);

        for (String device : lan.a.devices(call())) {
            if (device.startsWith("veth")) {
                ip(lan.a, "link set " + device + " nomaster");
            }
        }
        assertThat(a.floods(lan.client)).isTrue();
        keepOnA();
        assertServesPrivately(a);
    }
}
