package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.network.TestNetwork.MAC;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;
import static sfo.ops.network.TestNetwork.usual;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Frames;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Mac;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Route;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.protocol.plan.Resource.RaisedInterface;
import sfo.testing.HostTest;
import sfo.testing.Invariants;

/** Checks the traffic of a failover interface while it is created, opened and removed. */
@HostTest
class FailoverInterfaceTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);
    private final Namespace groupNamespace = Namespace.of(lan.groupA);

    private <R extends Resource> void apply(R resource) throws HostException {
        lan.apply("a", resource);
    }

    private <R extends Resource> Facts inspect(R resource) throws HostException {
        return lan.adapter("a", resource).inspect(resource, call());
    }

    private <R extends Resource> boolean holds(R resource) throws HostException {
        return lan.adapter("a", resource).holds(resource, inspect(resource));
    }

    private <R extends Resource> void revert(R resource, Facts before) throws HostException {
        lan.adapter("a", resource).revert(resource, before, call());
    }

    private ClosedInterface closed(FailoverInterface definition) {
        return new ClosedInterface(lan.groupA, definition, "a");
    }

    private RaisedInterface raised(FailoverInterface definition) {
        return new RaisedInterface(lan.groupA, definition, "a");
    }

    private OpenInterface open(FailoverInterface definition, String... connections) {
        return new OpenInterface(lan.groupA, definition, "a", List.of(connections));
    }

    @Test
    void sendsNoFrameBeforeOpeningOrAfterRemoval() throws Exception {
        String host = lan.dump("a");
        TestNetwork.Capture capture = lan.capture("a", 0);
        GroupHost group = new GroupHost(lan.groupA);
        ClosedInterface closed = closed(usual());
        OpenInterface open = open(usual());

        apply(group);
        apply(closed);
        apply(closed);
        assertThat(holds(closed)).isTrue();
        assertThat(holds(open)).isFalse();
        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(capture.framesFrom(MAC, V4, V6)).isEmpty();

        apply(open);
        assertThat(lan.clientReaches(V4)).isTrue();
        assertThat(lan.clientReaches(V6)).isTrue();
        assertThat(holds(open)).isTrue();
        assertThat(holds(closed)).as("opened since").isTrue();
        until(() -> !capture.framesFrom(MAC, V4, V6).isEmpty());
        apply(open);
        assertThat(holds(open)).isTrue();

        revert(open, Facts.of("state", "down"));
        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(holds(closed)).as("IPv6 addresses outlive the link").isTrue();
        capture.frames.clear();
        assertThat(lan.clientReaches(V6)).isFalse();
        revert(open, Facts.NOTHING);
        revert(closed, Facts.NOTHING);
        revert(closed, Facts.NOTHING);
        revert(group, Facts.NOTHING);
        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(capture.framesFrom(MAC, V4, V6)).isEmpty();
        assertThat(lan.dump("a")).isEqualTo(host);
    }

    @Test
    void openingAnnouncesBothFamiliesAndRepeatsIt() throws Exception {
        apply(new GroupHost(lan.groupA));
        apply(closed(usual()));
        TestNetwork.Capture capture = lan.capture("a", 0);
        apply(open(usual()));
        assertThat(announcements(capture, V4)).isBetween(2, 6);
        // Each IPv4 announcement is a request and a reply.
        Invariants.holdsWithin(
                Duration.ofSeconds(5),
                "four announcements of each address",
                () -> announcements(capture, V4) >= 8 && announcements(capture, V6) >= 4);
        revert(open(usual()), Facts.NOTHING);
    }

    private static int announcements(TestNetwork.Capture capture, String address) {
        List<byte[]> wanted =
                new ArrayList<>(List.of(Frames.announcement(new Mac(MAC).octets(), TestNetwork.address(address))));
        return (int) capture.frames.stream()
                .filter(frame -> wanted.stream().anyMatch(w -> Arrays.equals(w, frame)))
                .count();
    }

    @Test
    void repairsPartialAndExternalChanges() throws Exception {
        ClosedInterface closed = closed(usual());
        apply(new GroupHost(lan.groupA));
        ip(lan.a, "link add link eth0 name fo0 netns " + groupNamespace + " type macvlan mode private");
        assertThat(holds(closed)).as("no address yet").isFalse();
        apply(closed);
        assertThat(holds(closed)).isTrue();

        ip(groupNamespace, "addr del 10.77.0.100/24 dev fo0", "addr add 10.77.0.200/24 dev fo0");
        assertThat(holds(closed)).isFalse();
        apply(closed);
        assertThat(holds(closed)).isTrue();

        ip(groupNamespace, "link set fo0 address 02:00:00:00:00:99");
        assertThat(holds(closed)).isFalse();
        apply(closed);
        assertThat(holds(closed)).isTrue();

        ip(groupNamespace, "link set fo0 up");
        apply(closed);
        assertThat(inspect(closed).get("state")).isEqualTo("down");
        Facts before = inspect(closed);
        ip(groupNamespace, "link del fo0");
        assertThat(inspect(closed)).isEqualTo(Facts.NOTHING);
        revert(closed, before);
        assertThat(inspect(closed)).isEqualTo(before);
        assertThat(inspect(closed)).isEqualTo(before);
    }

    @Test
    void withoutAMacEachMemberHasItsOwn() throws Exception {
        FailoverInterface none = TestNetwork.withoutMac();
        apply(new GroupHost(lan.groupA));
        apply(closed(none));
        String mac = inspect(closed(none)).get("mac");
        apply(closed(none));
        assertThat(inspect(closed(none)).get("mac")).isEqualTo(mac).isNotEqualTo(MAC);
        TestNetwork.Capture capture = lan.capture("a", 0);
        apply(open(none));
        assertThat(lan.clientReaches(V4)).isTrue();
        assertThat(capture.frames.stream().filter(f -> f[12] == (byte) 0x86 && f[13] == (byte) 0xdd))
                .as("without IPv6 addresses there is no IPv6")
                .noneMatch(f -> Arrays.equals(f, 6, 12, new Mac(mac).octets(), 0, 6));
    }

    @Test
    void twoInterfacesEachAnswerByTheirOwnGateway() throws Exception {
        FailoverInterface second = new FailoverInterface(
                "fo1",
                List.of(Cidr.parse("10.77.0.101/24"), Cidr.parse("fd77::101/64")),
                TestNetwork.given("02:77:00:00:01:01"),
                List.of(TestNetwork.GATEWAY.address(), TestNetwork.GATEWAY6.address()),
                List.of(
                        new Route(Cidr.parse("198.51.100.0/24"), TestNetwork.address("10.77.0.2")),
                        new Route(Cidr.parse("fd99::1/128"), TestNetwork.address("fd77::2"))),
                usual().nics());
        apply(new GroupHost(lan.groupA));
        for (FailoverInterface definition : List.of(usual(), second)) {
            apply(closed(definition));
            apply(open(definition));
            apply(open(definition));
            assertThat(holds(open(definition)))
                    .as("%s", inspect(open(definition)))
                    .isTrue();
        }
        assertThat(lan.clientReaches(V4)).isTrue();
        assertThat(lan.clientReaches("10.77.0.101")).isTrue();
        String way = run("ip", "-n", groupNamespace, "route", "get", "192.0.2.1", "from", "10.77.0.101");
        assertThat(way).contains("dev fo1");
        assertThat(lan.clientReaches("fd77::101")).isTrue();
        ip(groupNamespace, "route del 198.51.100.0/24");
        assertThat(holds(open(second))).as("a route is missing").isFalse();
        revert(open(second), Facts.NOTHING);
        revert(closed(second), Facts.NOTHING);
        assertThat(run("ip", "-n", groupNamespace, "rule", "show")).doesNotContain("10.77.0.101");
        assertThat(lan.clientReaches(V4)).isTrue();
    }

    @Test
    void aSilentGatewayFailsAndLeavesTheInterfaceDown() throws Exception {
        ip(lan.client, "addr del " + TestNetwork.GATEWAY + " dev eth0");
        FailoverInterface definition = usual();
        apply(new GroupHost(lan.groupA));
        apply(closed(definition));
        assertThatThrownBy(() -> apply(raised(definition)))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("gateway 10.77.0.1 is not responding to 10.77.0.100 on NIC eth0");
        assertThat(inspect(raised(definition)).get("state")).isEqualTo("down");
    }

    /** If clients were answered before the interface opens, a rollback could lose acknowledged writes. */
    @Test
    void noClientIsAnsweredBeforeItOpens() throws Exception {
        FailoverInterface definition = usual();
        apply(new GroupHost(lan.groupA));
        apply(closed(definition));
        assertThat(holds(raised(definition))).isFalse();
        apply(raised(definition));
        apply(raised(definition));
        assertThat(holds(raised(definition))).isTrue();
        assertThat(holds(closed(definition))).isTrue();
        assertThat(holds(open(definition))).isFalse();
        ip(lan.client, "neigh flush all");
        TestNetwork.Capture capture = lan.capture("a", 0);
        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(lan.clientReaches(V6)).isFalse();
        byte[] mac = new Mac(MAC).octets();
        assertThat(capture.frames.stream().filter(f -> f[12] == 8 && f[13] == 6 && f[21] == 2))
                .as("it answers who asks for its address by ARP")
                .noneMatch(f -> Arrays.equals(f, 22, 28, mac, 0, 6));
        apply(open(definition));
        assertThat(lan.clientReaches(V4)).isTrue();
        assertThat(lan.clientReaches(V6)).isTrue();
        // An open interface is not verified again, because its gateway may be down.
        ip(lan.client, "addr del " + TestNetwork.GATEWAY + " dev eth0");
        apply(raised(definition));
        assertThat(lan.clientReaches(V4)).isTrue();
        revert(open(definition), Facts.of("state", "down"));
        revert(raised(definition), Facts.of("state", "down"));
        assertThat(holds(raised(definition))).isFalse();
        revert(raised(definition), Facts.NOTHING);
    }

    @Test
    void errorsNameTheMissingPrerequisite() {
        assertThatThrownBy(() -> apply(closed(usual())))
                .hasMessageContaining("namespace " + groupNamespace + " does not exist");
        assertThatThrownBy(() -> apply(open(usual())))
                .hasMessageContaining("namespace " + groupNamespace + " does not exist");
        FailoverInterface wrong = TestNetwork.definition(
                "fo0", new Nic("eth9", Nic.Use.SHARED), TestNetwork.given(MAC), List.of(), V4 + "/24");
        assertThatThrownBy(() -> {
                    apply(new GroupHost(lan.groupA));
                    apply(closed(wrong));
                })
                .hasMessageContaining("eth9")
                .hasMessageContaining("eth0, eth1");
        assertThatThrownBy(() -> apply(new FreeAddress(lan.groupA, wrong, "a"))).hasMessageContaining("eth9");
    }
}
