package sfo.ops.network;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.network.bridge.BridgeSinks;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Mac;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.OpenInterface;

/**
 * Announces the addresses, adds the routes and resets clients' old connections. Clients are served as soon as the
 * routes exist, so no later error fails the step.
 */
final class OpenInterfaceAdapter implements Adapter<OpenInterface> {
    private static final Logger LOG = LoggerFactory.getLogger(OpenInterfaceAdapter.class);
    private static final String STATE = "state";
    private static final String ROUTES = "routes";

    private final Ip ip;
    private final Announcer announcer;
    private final HostLink hostLink;
    private final BridgeSinks sinks;
    /** Whether a group's interfaces are paused, or its lease has expired. */
    private final Predicate<String> isBlocked;

    private final Needs needs;

    /** Why a host link could not be set up, by the link's name. */
    private final Map<String, String> hostLinkFaults = new ConcurrentHashMap<>();

    /** Why a bridge may still flood an interface's frames, by the name of the interface's host link. */
    private final Map<String, String> bridgeFaults = new ConcurrentHashMap<>();

    OpenInterfaceAdapter(
            Ip ip,
            Announcer announcer,
            HostLink hostLink,
            BridgeSinks sinks,
            Predicate<String> isBlocked,
            Needs needs) {
        this.sinks = sinks;
        this.isBlocked = isBlocked;
        this.ip = ip;
        this.announcer = announcer;
        this.hostLink = hostLink;
        this.needs = needs;
    }

    @Override
    public Class<OpenInterface> kind() {
        return OpenInterface.class;
    }

    @Override
    public List<Lack> lacks() {
        return needs.lacks();
    }

    @Override
    public Facts inspect(OpenInterface resource, Call call) throws HostException {
        Namespace group = Namespace.of(resource.group());
        if (!group.isSound()) {
            return Facts.NOTHING;
        }
        String slot = resource.definition().slot();
        List<JsonNode> answers = ip.ask(group, List.of("addr show", "route show table all"), call);
        for (Ip.Link link : Ip.links(answers.get(0))) {
            if (link.name().equals(slot)) {
                return Facts.of(
                        STATE, link.up() ? "up" : "down", ROUTES, String.join(" ", Routes.there(slot, answers.get(1))));
            }
        }
        return Facts.NOTHING;
    }

    private static List<InetAddress> addresses(OpenInterface resource) {
        return resource.definition().addresses().stream().map(Cidr::address).toList();
    }

    @Override
    public boolean holds(OpenInterface resource, Facts facts) {
        return facts.get(STATE).equals("up")
                && Set.of(facts.get(ROUTES).split(" ", -1)).containsAll(Routes.wanted(resource.definition()));
    }

    @Override
    public void apply(OpenInterface resource, Call call) throws HostException {
        FailoverInterface definition = resource.definition();
        String slot = definition.slot();
        Namespace group = Namespace.of(resource.group()).needed();
        Ip.Link link = RaisedInterfaceAdapter.closed(ip, group, slot, call);
        List<InetAddress> addresses = addresses(resource);
        try {
            if (!link.up()) {
                RaisedInterfaceAdapter.raise(ip, group, definition, resource.appliance(), link, call);
            }
            teachBridges(resource, true, call);
            Routes.addRules(ip, group, definition, call);
            Sysctls.write(group, slot, Sysctls.ANSWERS, call);
            announcer.announce(group, slot, new Mac(link.mac()).octets(), addresses, call);
            ip.act(group, Routes.lines(definition), call);
        } catch (HostException e) {
            // Take the interface down now, instead of waiting for the rollback.
            announcer.stop(group, slot);
            throw RaisedInterfaceAdapter.lowerAfter(e, ip, group, slot, call);
        }
        try {
            announcer.reset(group, slot, ours(resource, addresses, call), call);
        } catch (HostException e) {
            call.progress().accept("failed to reset old client connections: " + e.getMessage());
        }
        connectHost(resource, call);
    }

    /**
     * Sets up the host link, through which the appliance reaches its own failover addresses. The link is not part of
     * the step's facts, and an error does not fail the step, because the resulting repair of the interface would
     * interrupt all clients. The connection resets are repeated later, so they also reach the host's own old
     * connections.
     */
    private void connectHost(OpenInterface resource, Call call) {
        String slot = resource.definition().slot();
        String name = HostLink.name(resource.group(), slot);
        try {
            hostLink.connect(resource, call);
            hostLinkFaults.remove(name);
        } catch (HostException e) {
            String fault = String.valueOf(e.getMessage());
            if (hostLinkFaults.put(name, fault) == null) {
                LOG.warn("this appliance cannot reach {} of {}: {}", slot, resource.group(), fault);
            }
            call.progress().accept("this appliance itself cannot reach " + slot + " yet: " + fault);
        }
    }

    /** An error is reported and does not fail the step, for the same reason as in {@link #connectHost}. */
    private void teachBridges(OpenInterface resource, boolean reclaims, Call call) {
        String slot = resource.definition().slot();
        String name = HostLink.name(resource.group(), slot);
        try {
            sinks.teach(Namespace.of(resource.group()).toString(), slot, reclaims, call);
            bridgeFaults.remove(name);
        } catch (HostException e) {
            if (bridgeFaults.put(name, String.valueOf(e.getMessage())) == null) {
                LOG.warn("a bridge may flood the frames for {} of {}: {}", slot, resource.group(), e.getMessage());
            }
        }
    }

    Optional<String> bridgeFault(String group, String slot) {
        return Optional.ofNullable(bridgeFaults.get(HostLink.name(group, slot)));
    }

    Optional<String> hostLinkFault(String group, String slot) {
        return Optional.ofNullable(hostLinkFaults.get(HostLink.name(group, slot)));
    }

    @Override
    public void revert(OpenInterface resource, Facts before, Call call) throws HostException {
        if (before.get(STATE).equals("up")) {
            return;
        }
        Namespace group = Namespace.of(resource.group());
        String slot = resource.definition().slot();
        announcer.stop(group, slot);
        hostLinkFaults.remove(HostLink.name(resource.group(), slot));
        bridgeFaults.remove(HostLink.name(resource.group(), slot));
        try {
            // Remove the host link first. With the interface down, the link's frames would go to the switch, from a MAC
            // address that it does not expect.
            hostLink.remove(resource.group(), slot, call.atMost(Duration.ofMillis(500)));
        } catch (HostException e) {
            LOG.info("closing {} before its host link is removed: {}", slot, e.getMessage());
        }
        RaisedInterfaceAdapter.lower(ip, group, slot, call);
        hostLink.remove(resource.group(), slot, call);
    }

    /** Resumes the announcements after an agent restart, and adds or repairs the host link and the bridges' entries. */
    @Override
    public void keep(OpenInterface resource, Call call) throws HostException {
        Namespace group = Namespace.of(resource.group());
        String slot = resource.definition().slot();
        connectHost(resource, call);
        // While the interface is blocked, the address may rightly be on another appliance.
        teachBridges(resource, !isBlocked.test(resource.group()), call);
        // Always read an ipvlan's MAC address again, so that the current one is announced. An ipvlan uses its NIC's
        // address, which a bond or bridge can change.
        if (announcer.announces(group, slot)
                && !ClosedInterfaceAdapter.nic(resource.definition(), resource.appliance())
                        .ipvlan()) {
            return;
        }
        for (Ip.Link link : ip.links(group, call)) {
            if (link.name().equals(slot)) {
                announcer.refresh(group, slot, new Mac(link.mac()).octets(), addresses(resource), call);
            }
        }
    }

    private static List<Connections.Connection> ours(OpenInterface resource, List<InetAddress> addresses, Call call) {
        List<Connections.Connection> ours = new ArrayList<>();
        for (String text : resource.connections()) {
            try {
                Connections.Connection connection = Connections.Connection.parse(text);
                if (addresses.contains(connection.server())) {
                    ours.add(connection);
                }
            } catch (Invalid e) {
                call.progress().accept("cannot reset a connection: " + e.getMessage());
            }
        }
        return ours;
    }
}
