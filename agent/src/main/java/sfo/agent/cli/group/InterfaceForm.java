package sfo.agent.cli.group;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;

/** The options of {@code sfo group set} that change a failover interface. */
final class InterfaceForm {
    @Option(
            names = "--address",
            paramLabel = "IP/PREFIX",
            description = "Replace all addresses of the failover interface. Can be repeated. Clients of a removed"
                    + " address must reconnect.")
    List<String> addresses = new ArrayList<>();

    @Option(
            names = "--gateway",
            paramLabel = "IP",
            description = "Replace the default gateways, at most one each for IPv4 and IPv6.")
    List<String> gateways = new ArrayList<>();

    @Option(names = "--no-gateway", description = "Remove the default gateways.")
    boolean noGateway;

    @Option(
            names = "--route",
            paramLabel = "NET/PREFIX=VIA",
            description = "Replace all additional routes. Can be repeated.")
    List<String> routes = new ArrayList<>();

    @Option(names = "--no-route", description = "Remove all additional routes.")
    boolean noRoute;

    @Option(
            names = "--nic",
            paramLabel = "APPLIANCE=DEVICE[,OPTION]",
            description =
                    "Change the network device on one member. OPTION is spare, ipvlan or no-mac-test. Can be repeated.")
    List<String> nics = new ArrayList<>();

    @Option(
            names = "--dry-run",
            description = "Check a change of address, gateway, route, NIC or server name, but do not make it.")
    boolean dryRun;

    boolean isGiven() {
        return !addresses.isEmpty()
                || !gateways.isEmpty()
                || noGateway
                || !routes.isEmpty()
                || noRoute
                || !nics.isEmpty();
    }

    Requests.InterfaceChange request(String group, String slot) {
        return new Requests.InterfaceChange(
                group,
                slot,
                addresses.stream().map(Cidr::parse).toList(),
                replacement("gateway", gateways, noGateway, text -> Cidr.literal("gateway", text)),
                replacement("route", routes, noRoute, GroupDraft::route),
                GroupDraft.nics(nics),
                dryRun);
    }

    private static <T> Optional<List<T>> replacement(
            String option, List<String> values, boolean none, Function<String, T> parse) {
        if (none && !values.isEmpty()) {
            throw new Session.Usage("--" + option + " cannot be combined with --no-" + option);
        }
        return none || !values.isEmpty()
                ? Optional.of(values.stream().map(parse).toList())
                : Optional.empty();
    }

    /**
     * Validates the changed group by the same rules as a new group. The agent checks the members' NICs later.
     *
     * @throws Session.Usage with every rule that {@code changed} breaks
     */
    static void validate(GroupDefinition changed, List<GroupDefinition> groups) {
        Map<InetAddress, String> taken = GroupDraft.taken(changed.name(), groups);
        List<String> problems = new GroupDraft(
                        changed.name(),
                        changed.home(),
                        changed.members(),
                        changed.on(changed.terms()).interfaces(),
                        changed.members(),
                        List.of(),
                        taken,
                        changed.terms())
                .problems();
        if (!problems.isEmpty()) {
            throw new Session.Usage(String.join("\n  ", problems));
        }
    }

    /** What the change means for clients, followed by each value that changes. */
    static String summary(GroupDefinition before, FailoverInterface is, String active) {
        FailoverInterface was = InterfaceRules.slot(before, is.slot());
        List<String> removed = InterfaceRules.added(before.withInterfaces(List.of(is)), was).stream()
                .map(Cidr::host)
                .toList();
        StringBuilder text = new StringBuilder();
        if (!removed.isEmpty()) {
            text.append("Warning: clients of " + String.join(", ", removed) + " must reconnect to "
                    + list(is.addresses(), Cidr::host) + ".\nUpdate their mounts, iSCSI portals and DNS records.\n");
        } else if (InterfaceRestart.differs(was, is, active)) {
            text.append(
                    "Warning: " + is.slot() + " closes during the change. Clients pause, and may have to reconnect.\n");
        } else {
            text.append("Clients are not interrupted.\n");
        }
        Map<String, Function<FailoverInterface, String>> rows = new TreeMap<>(Map.of(
                "address", slot -> list(slot.addresses(), Cidr::toString),
                "gateway", slot -> list(slot.gateways(), InetAddress::getHostAddress),
                "route",
                        slot -> list(
                                slot.routes(),
                                route -> route.to() + "=" + route.via().getHostAddress())));
        before.members().forEach(member -> rows.put("nic of " + member, slot -> nic(slot, member)));
        rows.forEach((name, value) -> {
            if (!value.apply(was).equals(value.apply(is))) {
                text.append("  " + name + ": " + value.apply(was) + " -> " + value.apply(is) + "\n");
            }
        });
        return text.toString();
    }

    private static String nic(FailoverInterface slot, String member) {
        Nic nic = slot.nics().get(member);
        return nic == null ? "none" : nic.text();
    }

    private static <T> String list(List<T> values, Function<T, String> text) {
        return values.isEmpty() ? "none" : values.stream().map(text).collect(Collectors.joining(", "));
    }
}
