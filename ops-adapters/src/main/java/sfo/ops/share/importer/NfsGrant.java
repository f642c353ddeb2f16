package sfo.ops.share.importer;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;

/**
 * The access that one client has to an export.
 *
 * @param client as written in the configuration; {@code *} for everyone
 * @param options named as in {@link Share#options}, and {@link NfsClient#ACCESS}
 * @param lost settings that have no equivalent share option
 */
record NfsGrant(String client, Map<String, String> options, List<String> lost) {
    private static final List<String> PER_CLIENT = List.of(
            NfsClient.ACCESS,
            NfsClient.SQUASH,
            NfsClient.SECURE,
            NfsClient.ANON_UID,
            NfsClient.ANON_GID,
            NfsClient.VERSIONS);

    /** The settings that apply when a share does not set the option. */
    private static final Map<String, String> DEFAULTS =
            Map.of(NfsClient.SQUASH, "Root_Squash", NfsClient.SECURE, "false");

    /** A share cannot hold a prefix length of 0, so these networks are imported as two /1 networks. */
    private static final Map<String, List<String>> WHOLE_FAMILY =
            Map.of("0.0.0.0/0", List.of("0.0.0.0/1", "128.0.0.0/1"), "::/0", List.of("::/1", "8000::/1"));

    static NfsGrant denied(String client) {
        return new NfsGrant(client, Map.of(NfsClient.ACCESS, "None"), List.of());
    }

    boolean denies() {
        return "None".equals(options.get(NfsClient.ACCESS));
    }

    /**
     * The share for an export. Settings that all clients have in common become options of the share.
     *
     * @param grants in matching order, where the first match applies. At least one grant must allow access
     * @param mountPaths the options of {@link NfsExport} for the paths that clients mount
     * @throws Invalid if a client is malformed, or clients differ in a setting that cannot be set per client
     */
    static Import.Found share(
            String file,
            String name,
            String path,
            Map<String, String> mountPaths,
            List<NfsGrant> grants,
            List<String> sourceWarnings) {
        String folder = ShareImporter.folder(path);
        List<String> warnings = new ArrayList<>(sourceWarnings);
        List<NfsGrant> admitted =
                grants.stream().filter(grant -> !grant.denies()).toList();
        Map<String, String> common = common(admitted);
        List<NfsClient> rules = rules(grants, common.keySet(), warnings);
        boolean everyone = rules.stream().allMatch(rule -> rule.settings().isEmpty())
                && rules.stream().anyMatch(rule -> rule.kind() == NfsClient.Kind.EVERYONE);
        Map<String, String> options = new TreeMap<>(common);
        boolean readOnly = "RO".equals(options.remove(NfsClient.ACCESS));
        DEFAULTS.forEach(options::remove);
        options.putAll(mountPaths);
        if (!everyone) {
            NfsExport.encode(rules).ifPresent(text -> options.put(NfsExport.RULES, text));
        }
        return new Import.Found(
                file,
                Share.Protocol.NFS,
                name,
                folder,
                readOnly,
                false,
                everyone ? List.of() : rules.stream().map(NfsClient::host).toList(),
                options,
                grants.stream().flatMap(grant -> grant.lost.stream()).distinct().toList(),
                warnings.stream().distinct().toList());
    }

    private static Map<String, String> common(List<NfsGrant> admitted) {
        Map<String, String> common = new TreeMap<>(admitted.get(0).options);
        admitted.forEach(grant -> common.entrySet().retainAll(grant.options.entrySet()));
        for (NfsGrant grant : admitted) {
            for (String key : grant.options.keySet()) {
                if (!common.containsKey(key) && !PER_CLIENT.contains(key)) {
                    throw new Invalid("client", grant.client, "the same " + key + " for all clients of an export");
                }
            }
        }
        return common;
    }

    /**
     * The client rules. Omits rules that can never apply, and keeps a denial only if a later rule could otherwise admit
     * the client.
     */
    private static List<NfsClient> rules(List<NfsGrant> grants, Set<String> common, List<String> warnings) {
        Map<String, NfsClient> byHost = new LinkedHashMap<>();
        for (NfsGrant grant : grants) {
            Map<String, String> own = new TreeMap<>(grant.options);
            if (!grant.denies()) {
                own.keySet().removeAll(common);
            }
            for (String host : hosts(grant.client, grants.size() == 1, warnings)) {
                NfsClient rule = new NfsClient(host, own);
                byHost.putIfAbsent(rule.host(), rule);
            }
            if (byHost.containsKey("*")) {
                break;
            }
        }
        List<NfsClient> all = List.copyOf(byHost.values());
        List<NfsClient> rules = IntStream.range(0, all.size())
                .filter(i -> !all.get(i).denies()
                        || all.subList(i + 1, all.size()).stream()
                                .anyMatch(later -> !later.denies() && mayOverlap(all.get(i), later)))
                .mapToObj(all::get)
                .toList();
        if (rules.isEmpty()) {
            throw new Invalid("clients", String.join(" ", byHost.keySet()), "RO or RW access for at least one client");
        }
        return rules;
    }

    private static List<String> hosts(String client, boolean alone, List<String> warnings) {
        if (alone && client.equals("0.0.0.0/0")) {
            warnings.add(client + " is imported as everyone, which includes IPv6 clients.");
            return List.of("*");
        }
        return WHOLE_FAMILY.getOrDefault(client, List.of(client.equals("localhost") ? "127.0.0.1" : client));
    }

    private static boolean mayOverlap(NfsClient a, NfsClient b) {
        return a.network()
                .flatMap(first -> b.network().map(second -> first.contains(second) || second.contains(first)))
                .orElse(true);
    }
}
