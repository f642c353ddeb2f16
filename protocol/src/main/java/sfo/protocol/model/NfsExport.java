package sfo.protocol.model;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The access rules and mount paths of an NFS share, decoded from its options.
 *
 * @param rules the first rule that matches a client applies. Empty if the share has only a list of addresses with equal
 *     rights, or is open to everyone.
 * @param v3Path the path that NFSv3 clients mount; empty if NFSv3 is not offered
 * @param v4Path the path that NFSv4 clients mount; empty if NFSv4 is not offered
 */
public record NfsExport(Share share, List<NfsClient> rules, Optional<String> v3Path, Optional<String> v4Path) {
    /** The option that holds a rule for each entry of {@link Share#clients}, separated by spaces. */
    public static final String RULES = "Client_Rules";
    /** The option that replaces the mount path {@code /NAME}. */
    public static final String MOUNT_PATH = "Mount_Path";
    /** The option that gives NFSv4 clients another mount path, or {@link #NO_PATH}. */
    public static final String MOUNT_PATH_V4 = "Mount_Path_V4";

    public static final String NO_PATH = "none";

    /** Our own options, which are not passed to a server. */
    public static final Set<String> OPTIONS = Set.of(RULES, MOUNT_PATH, MOUNT_PATH_V4, Quota.OPTION);

    /** The share options, besides {@link #OPTIONS}, that the kernel's NFS server supports. */
    public static final List<String> KERNEL_OPTIONS =
            List.of(NfsClient.SQUASH, NfsClient.ANON_UID, NfsClient.ANON_GID, NfsClient.SECURE, "Disable_ACL");

    private static final int LONGEST_PATH = 900;
    private static final Pattern EXTRA_SLASH = Pattern.compile("(?<=[^/])/++$|/(?=/)");
    private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}%\\\\\"$`{};#?]|/\\.\\.?(/|$)|\\s$");

    /** @throws Invalid if a rule or a mount path is malformed */
    public static NfsExport of(Share share) {
        Map<String, String> options = share.options();
        String path = mountPath(options.getOrDefault(MOUNT_PATH, "/" + share.name()));
        String v4 = options.getOrDefault(MOUNT_PATH_V4, path);
        String versions = options.getOrDefault(NfsClient.VERSIONS, "");
        if (versions.equals("4") && v4.equals(NO_PATH)) {
            throw new Invalid(MOUNT_PATH_V4, v4, "a path, because share " + share.name() + " has Protocols = 4");
        }
        return new NfsExport(
                share,
                rules(share),
                versions.equals("4") ? Optional.empty() : Optional.of(path),
                versions.equals("3") || v4.equals(NO_PATH)
                        ? Optional.empty()
                        : Optional.of(v4.equals(path) ? path : mountPath(v4)));
    }

    private static List<NfsClient> rules(Share share) {
        String text = share.options().get(RULES);
        if (text == null) {
            return List.of();
        }
        Map<String, NfsClient> byHost = new HashMap<>();
        for (String word : text.split(" ", -1)) {
            NfsClient rule = NfsClient.parse(word);
            byHost.putIfAbsent(rule.host(), rule);
        }
        if (share.clients().isEmpty()) {
            throw new Invalid(RULES, text, "a list of clients; set the rules with --client");
        }
        List<NfsClient> rules = new ArrayList<>();
        for (String host : share.clients()) {
            NfsClient rule = byHost.getOrDefault(host, new NfsClient(host, Map.of()));
            // A read-only share stays read-only whatever its rules say.
            boolean readOnly = share.readOnly() || "RO".equals(rule.settings().get(NfsClient.ACCESS));
            rules.add(rule.denies() ? rule : rule.with(NfsClient.ACCESS, readOnly ? "RO" : "RW"));
        }
        return List.copyOf(rules);
    }

    /** The value of {@link #RULES}; empty if a plain list of addresses is equivalent. */
    public static Optional<String> encode(List<NfsClient> rules) {
        return rules.stream()
                        .allMatch(rule ->
                                rule.settings().isEmpty() && rule.network().isPresent())
                ? Optional.empty()
                : Optional.of(rules.stream().map(NfsClient::toString).collect(Collectors.joining(" ")));
    }

    /**
     * The path without repeated or trailing slashes.
     *
     * @throws Invalid unless it is absolute and safe in the configuration of both Ganesha and the kernel server
     */
    public static String mountPath(String text) {
        String path = text.contains("//") || text.endsWith("/")
                ? EXTRA_SLASH.matcher(text).replaceAll("")
                : text;
        if (!path.startsWith("/")
                || UNSAFE.matcher(path).find()
                || path.getBytes(StandardCharsets.UTF_8).length > LONGEST_PATH
                || Stream.of(path.split("/")).anyMatch(name -> name.getBytes(StandardCharsets.UTF_8).length > 255)) {
            throw new Invalid(
                    "mount path",
                    text,
                    "an absolute path such as /srv/data, of at most " + LONGEST_PATH
                            + " bytes, without '.', '..', control characters or any of % \\ \" $ ` { } ; # ?");
        }
        return path;
    }

    /** The distinct mount paths, with the NFSv3 path first. */
    public List<String> paths() {
        String first = v3Path.orElseGet(v4Path::orElseThrow);
        String second = v4Path.orElse(first);
        return first.equals(second) ? List.of(first) : List.of(first, second);
    }

    /** @throws Invalid if the server cannot enforce one of the rules */
    void requireEnforceable(boolean kernel) {
        NfsClient wildcard = null;
        for (NfsClient rule : rules) {
            if (!kernel) {
                // Ganesha's parser reads only two digits of a prefix length.
                if (rule.network()
                        .filter(net -> net.prefix() > 99 && net.prefix() < 128)
                        .isPresent()) {
                    throw new Invalid(
                            "client", rule, "a prefix length below 100, or single addresses, with NFS-Ganesha");
                }
            } else if (rule.denies() || rule.settings().containsKey(NfsClient.VERSIONS)) {
                throw new Invalid(
                        "client", rule, "a rule without none and vers=, which the kernel NFS server cannot enforce");
            } else if (rule.kind() == NfsClient.Kind.WILDCARD) {
                wildcard = rule;
            } else if (wildcard != null && rule.network().isPresent()) {
                throw new Invalid(
                        "client",
                        rule,
                        "this rule before " + wildcard.host()
                                + ", because the kernel NFS server matches addresses before wildcards");
            }
        }
    }
}
