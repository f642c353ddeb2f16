package sfo.ops.api;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Tests whether addresses respond, with several probes over a few hundred milliseconds. Never sends from a failover
 * MAC.
 */
public interface LifeProbe {
    /**
     * The result of probing one address.
     *
     * @param device the NIC through which the address is reached; empty if there is none
     * @param carrier whether that NIC has carrier
     * @param answered whether ARP, neighbour discovery or ICMP echo got a reply
     * @param echoed whether ICMP echo did. Another device, such as a switch, can answer ARP for an unreachable host
     * @param sent the age of the last packet seen by {@link LifeProbe#listen}; empty if there was none
     * @param detail the probes, the replies and their source MAC, for the operator
     */
    record Finding(
            InetAddress address,
            Optional<String> device,
            boolean carrier,
            boolean answered,
            boolean echoed,
            Optional<Duration> sent,
            String detail) {}

    /** Probes all addresses at once; {@code device} forces the NIC (for an address that no route leads to). */
    List<Finding> probe(List<InetAddress> addresses, Optional<String> device, Call call) throws HostException;

    /**
     * Starts to record unsolicited traffic from an address, for {@link Finding#sent}.
     *
     * @param over polled on any thread, and returns true to stop listening; must not block
     */
    default void listen(Finding to, BooleanSupplier over) {}
}
