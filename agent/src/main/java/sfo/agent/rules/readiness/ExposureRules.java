package sfo.agent.rules.readiness;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/** Finds shares through which clients can reach the files of a more restricted share. */
public final class ExposureRules {
    private ExposureRules() {}

    /** One warning for each share that exposes the files of a more restricted share. */
    public static List<Reason> of(GroupDefinition group) {
        return involving(group, group.shares());
    }

    /** The warnings for those pairs of shares that include one of the {@code changed} shares. */
    public static List<Reason> involving(GroupDefinition group, List<Share> changed) {
        Set<Share> wanted = Set.copyOf(changed);
        // Shares with the same directory and rules are compared once.
        Map<Access, Share> distinct = new LinkedHashMap<>();
        Stream.concat(changed.stream(), group.shares().stream())
                .forEach(share -> distinct.putIfAbsent(Access.of(share), share));
        List<Reason> found = new ArrayList<>();
        distinct.forEach((access, share) -> distinct.entrySet().stream()
                .filter(other -> access.overlaps(other.getKey())
                        && (wanted.contains(share) || wanted.contains(other.getValue())))
                .flatMap(other ->
                        access.exceeds(other.getKey()).map(how -> warning(share, other.getValue(), how)).stream())
                .findFirst()
                .ifPresent(found::add));
        return found;
    }

    private static Reason warning(Share open, Share restricted, String how) {
        return ReasonCode.SHARE_EXPOSED.warns(
                ResourceNames.of(open) + " (" + open.volume() + "/" + open.directory() + ") exposes files of "
                        + ResourceNames.of(restricted) + " " + how,
                "give each share its own directory with --path, or give both the same restrictions");
    }

    /** @param anonymous whether clients need no password, which is always so with NFS */
    private record Access(
            String directory, boolean anonymous, boolean readOnly, List<String> clients, Map<String, String> options) {
        static Access of(Share share) {
            Map<String, String> options = new TreeMap<>(share.options());
            options.remove("comment");
            options.keySet().removeAll(NfsExport.OPTIONS);
            options.remove(Durability.OPTION);
            List<NfsClient> rules =
                    share.protocol() == Share.Protocol.NFS ? NfsExport.of(share).rules() : List.of();
            List<String> clients = rules.isEmpty()
                    ? share.clients()
                    : rules.stream()
                            .filter(rule -> !rule.denies())
                            .map(NfsClient::host)
                            .toList();
            boolean anonymous =
                    share.protocol() == Share.Protocol.NFS || (share.guest() && !options.containsKey("valid users"));
            return new Access(
                    (share.volume() + "/" + share.directory() + "/").replaceAll("/(\\.?/)+", "/"),
                    anonymous,
                    rules.isEmpty()
                            ? share.readOnly()
                            : rules.stream().noneMatch(rule -> rule.settings().containsValue("RW")),
                    // Treat a share with "hosts deny" as open to all, because Samba then also admits clients that are
                    // not in "hosts allow".
                    options.containsKey("hosts deny") || clients.contains("*") ? List.of() : clients,
                    options);
        }

        boolean overlaps(Access other) {
            return directory.startsWith(other.directory) || other.directory.startsWith(directory);
        }

        Optional<String> exceeds(Access other) {
            // Do not warn if the writable share admits fewer clients than the read-only share. That setup is
            // deliberate.
            boolean writes =
                    !readOnly && other.readOnly && other.admitsMore(this).isEmpty();
            return admitsMore(other).or(() -> writes ? Optional.of("to writes") : Optional.empty());
        }

        private Optional<String> admitsMore(Access other) {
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
            if (other.requiresEncryption() && !requiresEncryption()) {
                return Optional.of("without encryption");
            }
            List<String> allowed = other.list("valid users");
            if (!allowed.isEmpty() && (list("valid users").isEmpty() || !allowed.containsAll(list("valid users")))) {
                return Optional.of("to more users");
            }
            if (other.hasWindowsAcls() && !hasWindowsAcls()) {
                return Optional.of("without their Windows ACLs");
            }
            return Stream.of("invalid users", "hosts deny")
                    .filter(key -> !list(key).containsAll(other.list(key)))
                    .findFirst()
                    .map(key -> "despite its \"" + key + "\"");
        }

        private boolean hasWindowsAcls() {
            return list(SmbModules.MODULES).contains("acl_xattr");
        }

        private boolean requiresEncryption() {
            return options.getOrDefault("smb encrypt", "").matches("(?i)required|mandatory|forced?|enforced");
        }

        private List<String> list(String key) {
            return Stream.of(options.getOrDefault(key, "").split("[\\s,]+"))
                    .filter(name -> !name.isEmpty())
                    .toList();
        }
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
