package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;

@HostTest
class SpareNicTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);
    private final Namespace groupNamespace = Namespace.of(lan.groupA);
    private final ClosedInterface closedStep = new ClosedInterface(lan.groupA, TestNetwork.onSpare(), "a");
    private final OpenInterface openStep = new OpenInterface(lan.groupA, TestNetwork.onSpare(), "a", List.of());
    private final GroupHost groupStep = new GroupHost(lan.groupA);
    private final Adapter<ClosedInterface> closed = lan.adapter("a", closedStep);
    private final Adapter<OpenInterface> open = lan.adapter("a", openStep);

    @BeforeEach
    void up() throws Exception {
        lan.apply("a", groupStep);
    }

    @ParameterizedTest
    @CsvSource({"down,true", "up,true", "down,false", "up,false"})
    void revertRestoresTheNicOnTheHost(String state, boolean moves) throws Exception {
        ClosedInterface closedStep = moves
                ? new ClosedInterface(lan.groupA, TestNetwork.on("eth1,spare,no-mac-test"), "a")
                : this.closedStep;
        // If the NIC will stay in the host's namespace, bring it up once before recording its state. The kernel
        // attaches a qdisc at the first link-up and removes it only when the NIC changes namespace, so a revert could
        // not remove it.
        ip(lan.a, moves ? "" : "link set eth1 up", "link set eth1 " + state);
        String host = lan.dump("a");
        Facts before = closed.inspect(closedStep, call());
        TestNetwork.Capture capture = lan.capture("a", 1);

        closed.apply(closedStep, call());
        closed.apply(closedStep, call());
        assertThat(holds(closed, closedStep)).isTrue();
        FreeAddress free = new FreeAddress(lan.groupA, TestNetwork.onSpare(), "a");
        lan.apply("a", free);
        assertThat(capture.framesFrom(TestNetwork.MAC, V4, V6)).isEmpty();
        open.apply(openStep, call());
        assertThat(lan.clientReaches(V4)).isTrue();
        assertThat(lan.clientReaches(V6)).isTrue();
        lan.revert("a", free);
        lan.apply("a", free);

        open.revert(openStep, Facts.NOTHING, call());
        closed.revert(closedStep, before, call());
        capture.frames.clear();
        closed.revert(closedStep, before, call());
        assertThat(closed.inspect(closedStep, call())).isEqualTo(before);
        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(capture.framesFrom(TestNetwork.MAC, V4, V6)).isEmpty();
        // The routes of a restored NIC may be listed in another order.
        assertThat(sorted(lan.dump("a"))).isEqualTo(sorted(host));
    }

    /** The namespace is gone and the NICs have other names, as after a reboot with changed hardware. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void revertAfterARebootChangesNoNic(boolean nameIsReused) throws Exception {
        Facts before = closed.inspect(closedStep, call());
        lan.revert("a", groupStep);
        ip(lan.a, "link set eth1 name eth7");
        if (nameIsReused) {
            ip(lan.a, "link add eth1 type bridge", "link set eth1 up");
        }
        closed.revert(closedStep, before, call());
        assertThat(lan.linkOfA("eth1").filter(Ip.Link::up).isPresent()).isEqualTo(nameIsReused);
        assertThat(lan.linkOfA("eth1").map(Ip.Link::mac).orElse(""))
                .isNotEqualTo(before.get(ClosedInterfaceAdapter.MAC));
    }

    private static List<String> sorted(String dump) {
        return List.of(dump.split("(?<=\\}),", -1)).stream().sorted().toList();
    }

    @ParameterizedTest
    @CsvSource({
        "addr add 10.99.0.1/24 dev eth1,has the address 10.99.0.1/24",
        "link add br9 type bridge;link set eth1 master br9,a port of br9",
        "link add link eth1 name mv9 type macvlan,carries mv9",
        "link set eth1 up;route add default dev eth1,used by the default route",
        "link set eth1 up;route add 10.98.0.0/16 dev eth1,used by a route to 10.98.0.0/16",
        "link add link eth1 name fo9 netns HOST type macvlan,carries fo9 of a group"
    })
    void refusesANicThatIsInUse(String use, String reason) throws Exception {
        ip(lan.a, use.replace("HOST", groupNamespace.toString()).split(";", -1));
        assertThatThrownBy(() -> closed.apply(closedStep, call()))
                .hasMessageContaining("cannot move NIC eth1")
                .hasMessageContaining(reason);
        assertThat(lan.linkOfA("eth1")).isPresent();
        assertThat(lan.network("a").nics(call())).contains(nic(reason));
    }

    private NicView nic(String use) throws Exception {
        Ip.Link link = lan.linkOfA("eth1").orElseThrow();
        return new NicView(
                "eth1",
                link.mac(),
                link.carrier(),
                link.addresses().stream().map(Object::toString).toList(),
                use,
                1500,
                link.master());
    }

    @Test
    void theSurveyListsFreeNics() throws Exception {
        assertThat(lan.network("a").nics(call()))
                .extracting(NicView::device, NicView::carrier, NicView::use)
                .containsExactlyInAnyOrder(
                        tuple("eth0", true, "has the address 10.77.0.11/24"), tuple("eth1", false, "free"));
    }

    /** A group that leaves this host kills every process in its namespace, including a query for another group. */
    @Test
    void aSurveySurvivesAGroupThatIsLeaving() throws Exception {
        AtomicInteger kills = new AtomicInteger(2);
        lan.restartAgent(
                "b",
                new Exec(argv -> argv.contains(groupNamespace.toString()) && kills.getAndDecrement() > 0
                        ? List.of("sh", "-c", "kill -9 $$")
                        : argv));

        assertThat(lan.network("b").nics(call())).extracting(NicView::device).contains("eth1");
        assertThat(kills).hasNegativeValue();
    }
}
