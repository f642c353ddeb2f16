package sfo.ops.network;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.LifeProbe;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;

/** Finds the failover interfaces whose NIC does not connect this appliance to its clients. */
public final class LinkProbes {
    /** If a NIC has received nothing for this long, it is tested by probing the gateway. */
    private static final Duration SILENCE = Duration.ofSeconds(3);
    /** The delay before the next test, after the gateway has answered on an otherwise silent network. */
    private static final Duration RETEST = Duration.ofSeconds(5);

    /**
     * How long a standby waits before it first tests whether its switch port accepts a second MAC address. The delay
     * gives an appliance that owns the group time to resume serving first.
     */
    private static final Duration FIRST_MAC_TEST = Duration.ofSeconds(10);
    /** The interval at which the MAC test is repeated until it passes. */
    private static final Duration MAC_RETEST = Duration.ofMinutes(1);

    private record Standby(Nic nic, long testAt) {}

    private record Traffic(long packets, long testAt, boolean dead) {}

    private final Ip ip;
    private final LinkWatch links;
    private final LifeProbe probe;
    private final SwitchPorts ports;
    private final SecondMac secondMac;
    private final String appliance;
    private final Map<String, Standby> standbys = new ConcurrentHashMap<>();
    private final Map<String, Traffic> traffic = new ConcurrentHashMap<>();

    LinkProbes(Ip ip, LinkWatch links, LifeProbe probe, SwitchPorts ports, SecondMac secondMac, String appliance) {
        this.ports = ports;
        this.secondMac = secondMac;
        this.ip = ip;
        this.links = links;
        this.probe = probe;
        this.appliance = appliance;
    }

    /** @param served whether the group is served here. If not, a spare NIC is brought up, so that its port forwards before a failover. */
    public List<Fault> faults(GroupDefinition group, boolean served, Call call) throws HostException {
        List<Fault> found = new ArrayList<>();
        for (FailoverInterface slot : group.interfaces()) {
            Nic nic = slot.nics().get(appliance);
            if (nic == null) {
                continue;
            }
            String key = group.name() + "/" + slot.slot();
            Optional<String> problem =
                    served || nic.use() == Nic.Use.SHARED ? problem(group.name(), slot, nic, call) : Optional.empty();
            if (served) {
                standbys.remove(key);
            } else if (problem.isEmpty()) {
                problem = standBy(key, slot, nic, call);
            }
            problem.ifPresent(text -> found.add(Fault.Kind.LINK.fails(
                    slot.slot(),
                    "clients cannot reach " + slot.slot() + ": NIC " + nic.device() + " of " + appliance + " " + text
                            + " (see: sfo check " + group.name() + ")")));
        }
        return found;
    }

    private Optional<String> standBy(String key, FailoverInterface slot, Nic nic, Call call) throws HostException {
        Optional<Ip.Link> link = links.links(call).stream()
                .filter(it -> it.name().equals(nic.device()))
                .findFirst();
        if (link.isEmpty()) {
            standbys.remove(key);
            return Optional.empty();
        }
        if (link.get().isPort()) {
            return Optional.of("is a port of " + link.get().master());
        }
        long now = System.nanoTime();
        boolean tests = SecondMac.applies(slot, nic);
        Standby standby = standbys.get(key);
        if (standby == null || !standby.nic.equals(nic)) {
            // Bring the NIC up only once, so that an administrator can take it down again.
            if (nic.use() == Nic.Use.SPARE) {
                ports.raiseSpare(nic.device(), call);
            }
            standbys.put(key, new Standby(nic, now + FIRST_MAC_TEST.toNanos()));
        } else if (tests && now - standby.testAt >= 0 && secondMac.last(nic.device()) != SecondMac.Result.PASSES) {
            standbys.put(key, new Standby(nic, now + MAC_RETEST.toNanos()));
            secondMac.test(slot, link.get(), call);
        }
        return tests && secondMac.last(nic.device()) == SecondMac.Result.FILTERED
                ? Optional.of("is on a switch port that drops a second MAC address")
                : Optional.empty();
    }

    private Optional<String> problem(String group, FailoverInterface slot, Nic nic, Call call) throws HostException {
        boolean carrier = nic.use() == Nic.Use.SPARE
                ? ip.link(Namespace.of(group), slot.slot(), call)
                        .filter(Ip.Link::carrier)
                        .isPresent()
                : links.links(call).stream().anyMatch(link -> link.name().equals(nic.device()) && link.carrier());
        if (!carrier) {
            return Optional.of("is missing or has no carrier");
        }
        return nic.use() == Nic.Use.SHARED
                        && !slot.gateways().isEmpty()
                        && isDead(group + "/" + slot.slot(), slot, nic.device(), call)
                ? Optional.of("receives nothing, and the gateway does not answer")
                : Optional.empty();
    }

    private boolean isDead(String key, FailoverInterface slot, String device, Call call) throws HostException {
        long now = System.nanoTime();
        long packets = received(device);
        Traffic last = traffic.get(key);
        if (last == null || packets < 0 || last.packets != packets) {
            last = new Traffic(packets, now + SILENCE.toNanos(), false);
        } else if (now - last.testAt >= 0) {
            boolean answered = probe.probe(slot.gateways(), Optional.of(device), call).stream()
                    .anyMatch(LifeProbe.Finding::answered);
            long after = received(device);
            last = new Traffic(after, now + RETEST.toNanos(), !answered && after == packets);
        }
        traffic.put(key, last);
        return last.dead;
    }

    /** The NIC's receive counter; negative if the NIC is not listed. */
    static long received(String device) throws HostException {
        return Io.TYPED.get(
                "cannot read the counters of NIC " + device,
                () -> Files.readAllLines(Path.of("/proc/thread-self/net/dev"), StandardCharsets.ISO_8859_1).stream()
                        .filter(line -> line.contains(device))
                        .map(line -> line.strip().split("[: ]+", -1))
                        .filter(fields -> fields[0].equals(device))
                        .mapToLong(fields -> Long.parseLong(fields[2]))
                        .findFirst()
                        .orElse(-1));
    }
}
