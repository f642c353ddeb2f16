package sfo.ops.share.importer;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.Invalid;

/**
 * Samba's {@code hosts allow} and {@code hosts deny}. An allow list alone admits only its entries. If there is a deny
 * list, Samba rejects only the clients that are on the deny list and missing from the allow list (lib/util/access.c).
 */
record SmbHosts(List<String> allow, List<String> deny) {
    private static final String ALLOW = "hosts allow";
    private static final String DENY = "hosts deny";
    private static final SmbHosts OPEN = new SmbHosts(List.of(), List.of());

    /**
     * Combines the lists of [global], which Samba checks for each connection, with the share's lists.
     *
     * @throws Invalid if no client is admitted by both, or if the result cannot be written as one allow list and one
     *     deny list
     */
    static SmbHosts effective(SmbSettings settings, List<String> lost, List<String> warnings) {
        SmbHosts server = parse(settings.serverWide(ALLOW), settings.serverWide(DENY), lost, warnings);
        SmbHosts both = server.and(parse(settings.get(ALLOW), settings.get(DENY), lost, warnings));
        for (String entry : both.deny) {
            if (!ShareDirectories.isPlain(entry)) {
                throw new Invalid(DENY, entry, ShareDirectories.PLAIN);
            }
            if ((entry.startsWith("@") || settings.isYes("hostname lookups")) && !entry.matches("(?i)all|except")) {
                deniedNetwork(entry);
            }
        }
        return both;
    }

    private static SmbHosts parse(String allowed, String denied, List<String> lost, List<String> warnings) {
        List<String> allow = SmbSettings.words(allowed);
        List<String> deny = SmbSettings.words(denied);
        if (hasExcept(allow)) {
            List<String> rest = withoutExceptions(allow);
            if (rest.isEmpty()) {
                throw new Invalid(ALLOW, allowed, "at least one client that is not excepted");
            }
            allow = rest;
        }
        if (allow.isEmpty()) {
            return new SmbHosts(allow, deny);
        }
        List<String> clients =
                Clients.of(allow.stream().map(SmbHosts::standardForm).toList(), lost, warnings);
        if (clients.isEmpty()) {
            return OPEN;
        }
        boolean deniesRest =
                !hasExcept(deny) && deny.stream().map(SmbHosts::standardForm).anyMatch(Clients::isEveryone);
        return new SmbHosts(clients, deniesRest ? List.of() : deny);
    }

    /** The networks that {@code A EXCEPT B} matches. B may have exceptions of its own. */
    private static List<String> withoutExceptions(List<String> entries) {
        List<String> networks = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            String entry = entries.get(i);
            if (entry.equalsIgnoreCase("EXCEPT")) {
                return Networks.difference(networks, withoutExceptions(entries.subList(i + 1, entries.size())));
            } else if (entry.equalsIgnoreCase("ALL")) {
                networks.addAll(List.of("0.0.0.0/1", "128.0.0.0/1", "::/1", "8000::/1"));
            } else {
                networks.add(Clients.address(standardForm(entry))
                        .orElseThrow(() -> new Invalid(
                                ALLOW,
                                entry,
                                "only addresses and networks in a list with EXCEPT; host names are not resolved")));
            }
        }
        return networks;
    }

    /** Translates the forms that only Samba knows: {@code ALL}, and prefixes such as {@code 10.0.}. */
    private static String standardForm(String entry) {
        if (entry.matches("(\\d{1,3}\\.){1,3}")) {
            int octets = entry.split("\\.").length;
            return entry + "0.".repeat(3 - octets) + "0/" + 8 * octets;
        }
        return entry.equalsIgnoreCase("all") ? "*" : entry;
    }

    private SmbHosts and(SmbHosts other) {
        if (equals(other) || equals(OPEN)) {
            return other;
        }
        if (other.equals(OPEN)) {
            return this;
        }
        if (deny.isEmpty()) {
            return other.within(allow);
        }
        if (other.deny.isEmpty()) {
            return within(other.allow);
        }
        List<String> denied =
                Stream.concat(deny.stream(), other.deny.stream()).distinct().toList();
        if (hasExcept(denied)) {
            throw new Invalid(
                    DENY, String.join(" ", denied), "no EXCEPT when [global] and the share have different lists");
        }
        // An allow entry overrides the merged deny list. So keep only the allowed clients of [global] that the share
        // admits too, and vice versa.
        return new SmbHosts(
                Stream.concat(admitted(other.allow).stream(), other.admitted(allow).stream())
                        .distinct()
                        .toList(),
                denied);
    }

    private SmbHosts within(List<String> networks) {
        List<String> admitted = admitted(networks);
        if (admitted.isEmpty()) {
            throw new Invalid(ALLOW, String.join(" ", networks), "a client that both [global] and the share admit");
        }
        return new SmbHosts(admitted, List.of());
    }

    /** The parts of these networks that the allow and deny lists admit. */
    private List<String> admitted(List<String> networks) {
        List<String> allowed = Networks.intersection(networks, allow);
        List<String> rest =
                networks.stream().filter(network -> !allowed.contains(network)).toList();
        if (deny.isEmpty() || rest.isEmpty()) {
            return allowed;
        }
        List<String> denied = deny.stream().map(SmbHosts::deniedNetwork).toList();
        return Stream.concat(allowed.stream(), Networks.difference(rest, denied).stream())
                .distinct()
                .toList();
    }

    private static String deniedNetwork(String entry) {
        return Clients.address(standardForm(entry))
                .orElseThrow(() -> new Invalid(
                        DENY, entry, "an address or network, such as 10.0.0.0/24; host names are not resolved"));
    }

    private static boolean hasExcept(List<String> entries) {
        return entries.stream().anyMatch("EXCEPT"::equalsIgnoreCase);
    }
}
