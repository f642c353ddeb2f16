package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;
import static sfo.ops.network.TestNetwork.usual;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Route;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;

/** The two cases in which a failover interface is up and must still answer no client. */
@HostTest
class SilentInterfaceTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);

    @ParameterizedTest
    @ValueSource(strings = {"eth0", "eth1,spare"})
    void pauseOutlastsTheAgentAndNeedsNoRepair(String nic) throws Exception {
        FailoverInterface definition = TestNetwork.on(nic);
        OpenInterface open = new OpenInterface(lan.groupA, definition, "a", List.of());
        lan.open("a", definition);
        assertThat(lan.clientReaches(V4)).isTrue();

        pause(definition, true);
        pause(definition, true);
        lan.restartAgent("a", EXEC);

        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(lan.clientReaches(V6)).isFalse();
        assertThat(lan.adapter("a", open).holds(open, lan.adapter("a", open).inspect(open, call())))
                .isTrue();

        pause(definition, false);
        pause(definition, false);

        until(() -> lan.clientReaches(V4) && lan.clientReaches(V6));
    }

    @Test
    void movedNicReturnsToTheHostWithoutThePause() throws Exception {
        FailoverInterface definition = TestNetwork.onSpare();
        lan.open("a", definition);
        pause(definition, true);

        lan.revert("a", new OpenInterface(lan.groupA, definition, "a", List.of()));
        lan.revert("a", new ClosedInterface(lan.groupA, definition, "a"));
        pause(definition, true);
        lan.revert("a", new GroupHost(lan.groupA));
        pause(definition, false);

        assertThat(run("tc", "-n", lan.a, "qdisc", "show")).doesNotContain("blackhole");
    }

    @Test
    void rejectedRouteLetsNoClientIn() throws Exception {
        Route viaBroadcast = new Route(Cidr.parse("198.51.100.0/24"), TestNetwork.address("10.77.0.255"));
        FailoverInterface rejected = new FailoverInterface(
                "fo0", usual().addresses(), usual().mac(), usual().gateways(), List.of(viaBroadcast), usual().nics());
        Namespace group = Namespace.of(lan.groupA);
        lan.apply("a", new GroupHost(lan.groupA));
        lan.apply("a", new ClosedInterface(lan.groupA, rejected, "a"));
        ip(group, "link set fo0 up");

        assertThatThrownBy(() -> new Ip(EXEC).act(group, Routes.lines(rejected), call()))
                .isInstanceOf(HostException.class);

        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(lan.clientReaches(V6)).isFalse();
    }

    private void pause(FailoverInterface definition, boolean paused) throws HostException {
        lan.network("a").pause(lan.group("a", definition), paused, call());
    }
}
