package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.network.TestNetwork.MAC;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.usual;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Mac;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.IsolationLease;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.Make;

/** Checks which frames pass a failover interface with a lease, in both directions. The link stays up throughout. */
@HostTest
class LeaseAdapterTest extends Sandbox {
    /** The EtherTypes of ARP, PROFINET and IEEE 802 local experiments. */
    private static final List<Integer> PROTOCOLS = List.of(0x0806, 0x8892, 0x88b5);

    private static final String CLIENTS_MAC = "02:00:00:00:0c:0c";
    private static final byte MARK = 0x5f;
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final TestNetwork lan = new TestNetwork(this);
    private final Namespace groupNamespace = Namespace.of(lan.groupA);
    private final IsolationLease leaseStep = new IsolationLease(lan.groupA, "fo0");
    private final GroupDefinition leasedGroup = Make.groupDefinition(
            lan.groupA, 1, "a", List.of("a", "b"), List.of(usual()), List.of(), List.of(), Optional.of(new Lease(60)));
    private TestNetwork.Capture wire;
    private RawSocket fromHost;
    private RawSocket fromClient;
    private final List<RawSocket> inHost = new ArrayList<>();

    @BeforeEach
    void up() throws Exception {
        lan.adapter("a", leaseStep).lacks().forEach(lack -> assumeTrue(false, "skipped: " + lack));
        lan.apply("a", new GroupHost(lan.groupA));
        lan.apply("a", new ClosedInterface(lan.groupA, usual(), "a"));
        try {
            lan.apply("a", leaseStep);
        } catch (HostException e) {
            abort("skipped: " + e.getMessage());
        }
        ip(groupNamespace, "link set fo0 up", "route add 10.77.0.0/24 dev fo0", "route add fd77::/64 dev fo0");
        wire = lan.capture("a", 0);
        fromHost = openSocket(groupNamespace, "fo0", TestNetwork.ETH_P_ALL);
        fromClient = openSocket(lan.client, "eth0", TestNetwork.ETH_P_ALL);
        for (int protocol : PROTOCOLS) {
            inHost.add(openSocket(groupNamespace, "fo0", protocol));
        }
    }

    private Facts inspect() throws HostException {
        return lan.adapter("a", leaseStep).inspect(leaseStep, call());
    }

    private boolean holds() throws HostException {
        return lan.adapter("a", leaseStep).holds(leaseStep, inspect());
    }

    private void revert(Facts before) throws HostException {
        lan.adapter("a", leaseStep).revert(leaseStep, before, call());
    }

    private void passFor(long nanos) throws HostException {
        lan.network("a").passUntil(leasedGroup, System.nanoTime() + nanos, call());
    }

    private String nft(String... arguments) {
        return run(in(groupNamespace), "nft", List.of(arguments));
    }

    private boolean isOpen() throws HostException {
        return nft("list", "set", "netdev", "lease_fo0", "open").contains("elements");
    }

    private static byte[] frame(String from, String to, int protocol, int number) {
        return ByteBuffer.allocate(60)
                .put(new Mac(to).octets())
                .put(new Mac(from).octets())
                .putShort((short) protocol)
                .put(MARK)
                .put((byte) number)
                .array();
    }

    /**
     * Sends one frame of each protocol in each direction, and waits until the client's frames have reached the
     * appliance's port.
     */
    private void send(int number) throws HostException {
        for (int protocol : PROTOCOLS) {
            fromHost.trySend(frame(MAC, CLIENTS_MAC, protocol, number));
            fromClient.send(frame(CLIENTS_MAC, MAC, protocol, number));
        }
        until(() -> numbers(wire.frames, CLIENTS_MAC).stream()
                        .filter(n -> n == number)
                        .count()
                == PROTOCOLS.size());
    }

    /** The sequence numbers of the frames from that MAC, in order. */
    private static List<Integer> numbers(List<byte[]> frames, String from) {
        byte[] source = new Mac(from).octets();
        return frames.stream()
                .filter(frame -> Arrays.equals(frame, 6, 12, source, 0, 6) && frame[14] == MARK)
                .map(frame -> (int) frame[15])
                .toList();
    }

    private static List<Integer> received(RawSocket socket) throws HostException {
        List<byte[]> frames = new ArrayList<>();
        for (Optional<byte[]> in = socket.receive(); in.isPresent(); in = socket.receive()) {
            frames.add(in.get());
        }
        return numbers(frames, CLIENTS_MAC);
    }

    @Test
    void framesPassOnlyWhileTheLeaseIsValid() throws Exception {
        send(0);
        assertThat(lan.clientReaches(V4)).isFalse();
        passFor(MINUTE);
        send(1);
        assertThat(lan.clientReaches(V4)).isTrue();
        assertThat(lan.clientReaches(TestNetwork.V6)).isTrue();
        passFor(-1);
        send(2);
        assertThat(lan.clientReaches(V4)).isFalse();
        passFor(MINUTE);
        send(3);

        // Frames arrive in order. Once the last frames have arrived, any earlier frame that is missing was dropped.
        until(() -> Collections.frequency(numbers(wire.frames, MAC), 3) >= PROTOCOLS.size());
        assertThat(numbers(wire.frames, MAC)).containsExactly(1, 1, 1, 3, 3, 3);
        for (RawSocket socket : inHost) {
            List<Integer> in = new ArrayList<>();
            until(() -> in.addAll(received(socket)) && in.contains(3));
            assertThat(in).containsExactly(1, 3);
        }
    }

    @Test
    void opensWithoutAValidLeaseAndAnnouncesAfterRenewal() throws Exception {
        lan.apply("a", new OpenInterface(lan.groupA, usual(), "a", List.of()));
        assertThat(wire.frames).noneMatch(LeaseAdapterTest::announces);
        passFor(MINUTE);
        until(() -> wire.frames.stream().anyMatch(LeaseAdapterTest::announces));
        assertThat(lan.clientReaches(V4)).isTrue();
    }

    private static boolean announces(byte[] frame) {
        return ByteBuffer.wrap(frame).getShort(12) == 0x0806
                && Arrays.equals(frame, 6, 12, new Mac(MAC).octets(), 0, 6);
    }

    @Test
    void expiresWithoutTheAgentAndIgnoresALateRenewal() throws Exception {
        passFor(MINUTE);
        assertThat(lan.clientReaches(V4)).isTrue();
        passFor(TimeUnit.MILLISECONDS.toNanos(1500));
        Invariants.holdsWithin(Duration.ofSeconds(30), "the kernel ends the lease", () -> !isOpen());
        assertThat(lan.clientReaches(V4)).isFalse();
        assertThat(holds()).as("it is there, and shut").isTrue();

        passFor(MINUTE);
        assertThat(isOpen()).isTrue();
        // Simulate an expiry that the agent has not noticed yet.
        nft("flush", "set", "netdev", "lease_fo0", "open");
        passFor(2 * MINUTE);
        assertThat(isOpen()).isFalse();
        assertThat(lan.clientReaches(V4)).isFalse();
        passFor(2 * MINUTE);
        assertThat(lan.clientReaches(V4)).as("confirmed anew").isTrue();
    }

    @Test
    void reapplyingKeepsAValidLease() throws Exception {
        passFor(MINUTE);
        lan.apply("a", leaseStep);
        assertThat(holds()).isTrue();
        assertThat(lan.clientReaches(V4)).isTrue();
    }

    @Test
    void detectsAndRepairsAMissingChain() throws Exception {
        assertThat(holds()).isTrue();
        for (String way : List.of("in", "out")) {
            nft("delete", "chain", "netdev", "lease_fo0", way);
            assertThat(holds()).as("without its way %s", way).isFalse();
            lan.apply("a", leaseStep);
            assertThat(holds()).isTrue();
        }
        assertThat(lan.clientReaches(V4)).as("mended is not renewed").isFalse();
    }

    @Test
    void revertRemovesOnlyTheLeasesTable() throws Exception {
        nft("add", "table", "inet", "another");
        passFor(MINUTE);
        revert(Facts.of("lease", "both ways"));
        assertThat(holds()).as("it was there before").isTrue();
        revert(Facts.NOTHING);
        revert(Facts.NOTHING);
        assertThat(inspect()).isEqualTo(Facts.NOTHING);
        assertThat(nft("list", "ruleset").replaceAll("\\s+", "")).isEqualTo("tableinetanother{}");
        assertThat(lan.clientReaches(V4)).as("an interface without a lease").isTrue();

        passFor(MINUTE);
        assertThat(inspect()).as("a renewal makes no lease").isEqualTo(Facts.NOTHING);
        lan.revert("a", new GroupHost(lan.groupA));
        assertThat(inspect()).isEqualTo(Facts.NOTHING);
        revert(Facts.NOTHING);
        passFor(MINUTE);
    }

    private RawSocket openSocket(Namespace namespace, String device, int protocol) throws HostException {
        RawSocket socket = RawSocket.frames(namespace, device, protocol, call());
        atEnd(socket::close);
        return socket;
    }
}
