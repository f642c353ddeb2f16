package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;
import sfo.testing.KernelSupport;

/** Failover interfaces on virtual devices such as VLANs and bonds. */
@HostTest
class NicKindsTest extends Sandbox {
    private static final String ADDRESS = "10.79.0.100";

    private final TestNetwork lan = new TestNetwork(this);

    @Test
    void worksOnVlan() throws Exception {
        addLink("link eth0 name eth0.79 type vlan id 79");
        ip(lan.a, "addr add 10.79.0.11/24 dev eth0.79", "link set eth0.79 up");
        ip(
                lan.client,
                "link add link eth0 name eth0.79 type vlan id 79",
                "addr add 10.79.0.13/24 dev eth0.79",
                "link set eth0.79 up");
        opensAndCloses("eth0.79");
    }

    @Test
    void worksOnBond() throws Exception {
        addLink("bond0 type bond mode active-backup");
        ip(
                lan.a,
                "link set eth1 down",
                "link set eth1 master bond0",
                "addr add 10.79.0.11/24 dev bond0",
                "link set bond0 up",
                "link set eth1 up");
        ip(lan.client, "addr add 10.79.0.13/24 dev eth0");
        opensAndCloses("bond0");
    }

    private void addLink(String arguments) {
        KernelSupport.assume(
                attempt(in(lan.a), "sh", "-c", "ip link add " + arguments).ok(), "the link type for: " + arguments);
    }

    private void opensAndCloses(String device) throws HostException {
        String host = lan.dump("a");
        FailoverInterface definition = TestNetwork.definition(
                "fo0", new Nic(device, Nic.Use.SHARED), TestNetwork.given(TestNetwork.MAC), List.of(), ADDRESS + "/24");
        GroupHost group = new GroupHost(lan.groupA);
        ClosedInterface closed = new ClosedInterface(lan.groupA, definition, "a");
        OpenInterface open = new OpenInterface(lan.groupA, definition, "a", List.of());
        lan.apply("a", group);
        lan.apply("a", closed);
        assertThat(lan.clientReaches(ADDRESS)).isFalse();
        lan.apply("a", open);
        assertThat(lan.clientReaches(ADDRESS)).isTrue();
        lan.revert("a", open);
        lan.revert("a", closed);
        lan.revert("a", group);
        assertThat(lan.clientReaches(ADDRESS)).isFalse();
        assertThat(lan.dump("a")).isEqualTo(host);
    }
}
