package sfo.ops.share.nfs;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.Share;

/** Finds the host names and netgroups in NFS rules that have no address on this appliance. */
public record UnresolvedClients(NameService names) {
    private static final Duration LIMIT = Duration.ofSeconds(5);

    public static UnresolvedClients onThisHost() {
        return new UnresolvedClients(new SystemNameService(new Exec()));
    }

    /** @throws Invalid for the first client without an address */
    public void requireNone(List<String> clients) {
        among(clients).stream().findFirst().ifPresent(client -> {
            throw new Invalid(
                    "client", client, "a name that resolves on this appliance; check it with: " + check(client));
        });
    }

    /** Returns the items with a warning added for each client name that does not resolve. */
    public List<Import.Item> withWarnings(List<Import.Item> items) {
        Set<String> unresolved =
                among(items.stream().flatMap(item -> clients(item).stream()).toList());
        return items.stream()
                .map(item -> item instanceof Import.Found found ? warned(found, unresolved) : item)
                .toList();
    }

    private static Import.Item warned(Import.Found found, Set<String> unresolved) {
        List<String> warnings = new ArrayList<>(found.warnings());
        clients(found).stream()
                .filter(unresolved::contains)
                .forEach(client -> warnings.add("Client " + client
                        + " does not resolve on this appliance. Its rule matches nobody until it does; check it with: "
                        + check(client)));
        return new Import.Found(
                found.file(),
                found.protocol(),
                found.name(),
                found.path(),
                found.readOnly(),
                found.guest(),
                found.clients(),
                found.options(),
                found.lost(),
                List.copyOf(warnings));
    }

    private static List<String> clients(Import.Item item) {
        return item instanceof Import.Found found && found.protocol() == Share.Protocol.NFS
                ? found.clients()
                : List.of();
    }

    private Set<String> among(List<String> clients) {
        Set<String> named = clients.stream()
                .filter(client -> new NfsClient(client, Map.of()).needsLookup())
                .collect(Collectors.toCollection(TreeSet::new));
        Map<String, List<NameService.Host>> answers = names.lookUp(named, false, Map.of(), LIMIT);
        named.removeIf(client -> !answers.getOrDefault(client, List.of()).isEmpty());
        return named;
    }

    private static String check(String client) {
        return client.startsWith("@") ? "getent netgroup " + client.substring(1) : "getent ahosts " + client;
    }
}
