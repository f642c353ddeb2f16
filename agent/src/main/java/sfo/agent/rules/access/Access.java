package sfo.agent.rules.access;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/**
 * Whom a share admits. Lists of accounts contain {@link Rights#ALL} for everybody, and are compared by name.
 *
 * @param anonymous whether clients need no password, which is always so with NFS
 * @param writers those of the users who can write, unless they are in {@code readList}
 * @param clients empty for every address
 */
record Access(
        boolean anonymous,
        List<String> users,
        List<String> writers,
        List<String> readList,
        List<String> invalidUsers,
        List<String> clients,
        List<String> deniedHosts,
        boolean encrypted,
        boolean windowsAcls) {
    static final String TO_WRITES = "to writes";
    static final List<String> EVERYBODY = List.of(Rights.ALL);

    /** @param share as it is {@linkplain sfo.protocol.model.Permissions#served served} */
    static Access of(Share share) {
        boolean nfs = share.protocol() == Share.Protocol.NFS;
        List<NfsClient> rules = nfs ? NfsExport.of(share).rules() : List.of();
        List<String> clients = rules.isEmpty()
                ? share.clients()
                : rules.stream()
                        .filter(rule -> !rule.denies())
                        .map(NfsClient::host)
                        .toList();
        boolean readOnly = rules.isEmpty()
                ? share.readOnly()
                : rules.stream().noneMatch(rule -> rule.settings().containsValue("RW"));
        List<String> valid = Rights.listed(share, Rights.VALID_USERS);
        List<String> users = valid.isEmpty() ? EVERYBODY : valid;
        List<String> denied = Rights.listed(share, "hosts deny");
        return new Access(
                nfs || (share.guest() && valid.isEmpty()),
                users,
                readOnly ? Rights.listed(share, "write list") : users,
                readOnly ? List.of() : Rights.listed(share, "read list"),
                Rights.listed(share, "invalid users"),
                // With "hosts deny", Samba also admits clients that are not in "hosts allow".
                !denied.isEmpty() || clients.contains("*") ? List.of() : clients,
                denied,
                share.options().getOrDefault("smb encrypt", "").matches("(?i)required|mandatory|forced?|enforced"),
                SmbModules.hasWindowsAcls(share));
    }

    /** How this gives somebody more than {@code other} does; empty if it does not. */
    Optional<String> exceeds(Access other) {
        // A few writers beside a read-only share for many readers are deliberate.
        boolean deliberate = other.writers.isEmpty() && other.admitsMore(this).isPresent();
        return admitsMore(other).or(() -> writesMore(other) && !deliberate ? Optional.of(TO_WRITES) : Optional.empty());
    }

    boolean writesMore(Access other) {
        return !covers(other.writers, writers) || (!writers.isEmpty() && !readList.containsAll(other.readList));
    }

    Optional<String> admitsMore(Access other) {
        if (anonymous && !other.anonymous) {
            return Optional.of("to clients without a password");
        }
        if (!other.clients.isEmpty()
                && (clients.isEmpty()
                        || !clients.stream()
                                .allMatch(client ->
                                        other.clients.stream().anyMatch(network -> contains(network, client))))) {
            return Optional.of("to more client addresses");
        }
        if (other.encrypted && !encrypted) {
            return Optional.of("without encryption");
        }
        if (!covers(other.users, users)) {
            return Optional.of("to more users");
        }
        if (other.windowsAcls && !windowsAcls) {
            return Optional.of("without their Windows ACLs");
        }
        if (!invalidUsers.containsAll(other.invalidUsers)) {
            return Optional.of("despite its \"invalid users\"");
        }
        return deniedHosts.containsAll(other.deniedHosts)
                ? Optional.empty()
                : Optional.of("despite its \"hosts deny\"");
    }

    private static boolean covers(List<String> outer, List<String> inner) {
        return outer.contains(Rights.ALL) || outer.containsAll(inner);
    }

    private static boolean contains(String network, String client) {
        // Host names are not resolved here, so a name matches only the same name.
        return network.equals(client)
                || network(network)
                        .flatMap(outer -> network(client).map(outer::contains))
                        .orElse(false);
    }

    private static Optional<Cidr> network(String text) {
        return new NfsClient(text, Map.of()).network();
    }
}
