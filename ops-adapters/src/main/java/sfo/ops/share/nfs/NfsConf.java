package sfo.ops.share.nfs;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import sfo.ops.api.HostException;
import sfo.ops.server.FlushRules;
import sfo.ops.server.ServerConfig;
import sfo.ops.server.ServerConfig.Libraries;
import sfo.ops.server.ServerConfig.Options;
import sfo.ops.server.ShareDirectories;
import sfo.ops.share.nfs.NameService.Host;
import sfo.protocol.model.Durability;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.NfsExports;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

/** Renders a group's ganesha.conf. The same server definition produces the same text on every host. */
public final class NfsConf {
    public static final Set<String> OPTIONS = Set.of(
            "Anonymous_Gid",
            "Anonymous_Uid",
            "Disable_ACL",
            NfsLocks.OPTION,
            "Manage_Gids",
            "MaxRead",
            "MaxWrite",
            "PrefRead",
            "PrefWrite",
            "PrivilegedPort",
            "Protocols",
            "Squash");

    public static final Map<String, String> SQUASH = Map.of(
            "root_squash", "Root_Squash",
            "root", "Root_Squash",
            "no_root_squash", "No_Root_Squash",
            "none", "No_Root_Squash",
            "all_squash", "All_Squash",
            "all", "All_Squash");

    private static final Pattern WORD = Pattern.compile("[A-Za-z0-9, -]{1,40}");
    private static final Pattern VERSIONS = Pattern.compile("3|4|3, ?4");
    private static final Pattern PSEUDO = Pattern.compile("Export_Id = (\\d+);\n.*\n.*\n *Pseudo = \"(.*)\";");

    /**
     * One EXPORT block. A share has two blocks if its NFSv3 and NFSv4 mount paths differ.
     *
     * @param versions "3" or "4", or empty for all versions that the share's options allow
     */
    private record Block(NfsExport export, int id, String pseudo, String versions) {
        int depth() {
            int depth = 0;
            for (int slash = 0; slash >= 0 && pseudo.length() > 1; slash = pseudo.indexOf('/', slash + 1)) {
                depth++;
            }
            return depth;
        }
    }

    private NfsConf() {}

    /** Renders the configuration without resolving host names or netgroups, so rules that use them match no client. */
    public static String render(NfsServer server) throws HostException {
        return rendered(server, Map.of()).config().text();
    }

    /** @param exports the IDs and mount paths that the server reports when it serves all exports, sorted */
    record Rendered(ServerConfig config, String exports) {}

    /**
     * Renders the configuration and the export list together. Decoding the shares only once saves time in a failover
     * with many exports.
     *
     * <p>The NFSv4 server scope and owner are the group's name, not the host's, so clients see the same server after a
     * failover and can reclaim their state.
     *
     * <p>{@code Filesystem_Id} keeps the fsid attribute stable. It does not affect file handles. These contain the ID
     * of the underlying file system, so they stay valid only on a block-level replica.
     */
    static Rendered rendered(NfsServer server, Map<String, List<Host>> addresses) throws HostException {
        List<Block> blocks = blocks(server);
        StringBuilder out = new StringBuilder(NfsGlobals.render(server));
        Set<String> mixed = Set.copyOf(server.mixed());
        for (Block block : blocks) {
            export(out, server, block, mixed.contains(block.export.share().name()), addresses);
        }

        Options options = new Options(
                Libraries.of(server.settings(), server.shares()),
                server.settings().map(ServerSettings::nfsLease),
                FlushRules.of(server.settings(), server.shares(), server.mounts(), server.state()));
        return new Rendered(new ServerConfig(out.toString(), options), exports(blocks));
    }

    private static String exports(List<Block> blocks) {
        return blocks.stream().map(block -> block.id + block.pseudo).sorted().collect(Collectors.joining(" "));
    }

    /**
     * Whether a reload can switch from one configuration to the other. A reload cannot move an export within Ganesha's
     * NFSv4 tree.
     */
    static boolean isReloadable(String from, String to) {
        Map<String, String> before = pseudoPaths(from);
        Map<String, String> after = pseudoPaths(to);
        Set<String> kept = new HashSet<>();
        Set<String> addedOrRemoved = new HashSet<>();
        for (Map<String, String> side : List.of(before, after)) {
            for (String id : side.keySet()) {
                boolean inBoth = before.containsKey(id) && after.containsKey(id);
                if (inBoth && !Objects.equals(before.get(id), after.get(id))) {
                    return false;
                }
                (inBoth ? kept : addedOrRemoved).add(side.get(id));
            }
        }
        return !addedOrRemoved.contains("/")
                && kept.stream()
                        .flatMap(path -> NfsExports.ancestors(path).stream())
                        .noneMatch(addedOrRemoved::contains);
    }

    /**
     * Returns {@code from} without the exports whose mount paths differ in {@code to}. Loading the result and then
     * {@code to} removes and re-adds those exports without disturbing the others. Returns {@code from} unchanged if no
     * export would remain.
     */
    static String withoutMovedExports(String from, String to) {
        Map<String, String> after = pseudoPaths(to);
        String rest = Stream.of(from.split("(?m)^(?=EXPORT \\{)"))
                .filter(block -> pseudoPaths(block).entrySet().stream()
                        .allMatch(export -> after.getOrDefault(export.getKey(), export.getValue())
                                .equals(export.getValue())))
                .collect(Collectors.joining());
        return PSEUDO.matcher(rest).find() ? rest : from;
    }

    private static Map<String, String> pseudoPaths(String config) {
        return PSEUDO.matcher(config)
                .results()
                .collect(Collectors.toMap(match -> match.group(1), match -> match.group(2)));
    }

    /** @throws HostException if a rule or a mount path is malformed */
    static List<NfsExport> decode(List<Share> shares) throws HostException {
        try {
            return shares.stream().map(NfsExport::of).toList();
        } catch (Invalid e) {
            throw new HostException(String.valueOf(e.getMessage()), e);
        }
    }

    /** The rules of all shares. */
    static Stream<NfsClient> rules(List<Share> shares) throws HostException {
        return decode(shares.stream()
                        .filter(share -> share.options().containsKey(NfsExport.RULES))
                        .toList())
                .stream()
                .flatMap(export -> export.rules().stream());
    }

    /** @throws HostException if the server cannot serve the exports together */
    static List<NfsExport> checked(NfsServer server, boolean kernel) throws HostException {
        ShareDirectories.distinct(server.shares());
        try {
            return NfsExports.of(server.shares(), kernel).all();
        } catch (Invalid e) {
            throw new HostException(String.valueOf(e.getMessage()), e);
        }
    }

    /** The EXPORT blocks. Outer exports come first, because a reload attaches each export as it reads it. */
    private static List<Block> blocks(NfsServer server) throws HostException {
        List<Block> blocks = new ArrayList<>();
        for (NfsExport export : checked(server, false)) {
            List<String> paths = export.paths();
            boolean withoutV4 = paths.size() > 1 || export.v4Path().isEmpty();
            blocks.add(new Block(export, export.share().id(), paths.get(0), withoutV4 ? "3" : ""));
            if (paths.size() > 1) {
                blocks.add(new Block(export, NfsExports.secondId(export.share()), paths.get(1), "4"));
            }
        }
        blocks.sort(Comparator.comparingInt(Block::depth).thenComparingInt(Block::id));
        return blocks;
    }

    /**
     * @param mixed whether Samba also changes the export's files, in which case Ganesha must not cache their attributes
     */
    private static void export(
            StringBuilder out, NfsServer server, Block block, boolean mixed, Map<String, List<Host>> addresses)
            throws HostException {
        Share share = block.export.share();
        Path path = ShareDirectories.of(share, server.mounts());
        out.append("EXPORT {\n    Export_Id = ").append(block.id).append(";\n");
        out.append("    Filesystem_Id = ").append(fsid(server.group()));
        out.append('.').append(block.id).append(";\n");
        out.append("    Path = \"")
                .append(ShareDirectories.plain(share, "path", path.toString()))
                .append("\";\n");
        out.append("    Pseudo = \"").append(block.pseudo).append("\";\n");
        out.append("    SecType = sys;\n    Transports = TCP;\n");
        out.append(mixed ? "    Attr_Expiration_Time = 0;\n" : "");
        TreeMap<String, String> options = new TreeMap<>(share.options());
        options.remove(NfsLocks.OPTION); // NfsGlobals renders this option.
        options.remove(Durability.OPTION);
        options.putIfAbsent("Squash", "Root_Squash");
        options.keySet().removeAll(NfsExport.OPTIONS);
        String allowed =
                options.containsKey("Protocols") ? value(share, "Protocols", options.get("Protocols")) : "3, 4";
        String versions = block.versions.isEmpty() ? allowed : block.versions;
        options.put("Protocols", versions);
        for (Map.Entry<String, String> option : options.entrySet()) {
            ShareDirectories.allowed(share, option.getKey(), OPTIONS);
            out.append("    ").append(option.getKey()).append(" = ");
            out.append(value(share, option.getKey(), option.getValue())).append(";\n");
        }
        String access = share.readOnly() ? "RO" : "RW";
        if (!block.export.rules().isEmpty()) {
            out.append("    Access_Type = None;\n");
            // Put the rule for the agent's probe first, so that matching the probe needs no reverse lookup.
            client(out, "127.0.0.1", Map.of(NfsClient.ACCESS, "RO"));
            for (NfsClient rule : block.export.rules()) {
                String only = rule.settings().getOrDefault(NfsClient.VERSIONS, "");
                client(
                        out,
                        clients(rule, addresses),
                        versions.contains(only) ? rule.settings() : Map.of(NfsClient.ACCESS, "None"));
            }
        } else if (share.clients().isEmpty()) {
            out.append("    Access_Type = ").append(access).append(";\n");
        } else {
            out.append("    Access_Type = None;\n    CLIENT {\n        Clients = ");
            out.append(String.join(", ", ShareDirectories.clients(share)));
            out.append(";\n        Access_Type = ").append(access).append(";\n    }\n");
            // Only the agent's probe connects from loopback in the group's network namespace.
            out.append("    CLIENT {\n        Clients = 127.0.0.1;\n        Access_Type = RO;\n    }\n");
        }
        out.append("    FSAL {\n        Name = VFS;\n    }\n}\n");
    }

    private static void client(StringBuilder out, String clients, Map<String, String> settings) {
        if (!clients.isEmpty()) {
            out.append("    CLIENT {\n        Clients = ").append(clients).append(";\n");
            new TreeMap<>(settings)
                    .forEach((key, value) -> out.append("        ")
                            .append(key)
                            .append(" = ")
                            .append(value)
                            .append(";\n"));
            out.append("    }\n");
        }
    }

    private static String clients(NfsClient rule, Map<String, List<Host>> addresses) {
        if (rule.needsLookup()) {
            return addresses.getOrDefault(rule.host(), List.of()).stream()
                    .map(Host::address)
                    .collect(Collectors.joining(", "));
        }
        // Rewrite the forms that Ganesha misreads. It takes a leading ? as part of a host name and 0.0.0.0 as everyone,
        // and cannot parse a prefix length of three digits.
        return rule.host()
                .replaceFirst("^\\?", "[0-9a-zA-Z]")
                .replaceFirst("^0\\.0\\.0\\.0$", "0.0.0.0/32")
                .replaceFirst("/128$", "");
    }

    private static String value(Share share, String key, String value) throws HostException {
        if (key.equals("Squash")) {
            return squash(share, value);
        }
        if (key.equals("Protocols") && !VERSIONS.matcher(value).matches()) {
            throw new HostException(
                    "share " + share.name() + ", Protocols = '" + value + "': expected 3, 4, or both as '3, 4'");
        }
        if (!isWord(value)) {
            throw new HostException(
                    "share " + share.name() + ", " + key + " = '" + value + "': expected a number or a word");
        }
        return value;
    }

    /** One of {@code Root_Squash}, {@code No_Root_Squash} and {@code All_Squash}. */
    static String squash(Share share, String value) throws HostException {
        String known = SQUASH.get(value.toLowerCase(java.util.Locale.ROOT));
        if (known == null) {
            throw new HostException("share " + share.name() + ", Squash = '" + value
                    + "': expected Root_Squash, No_Root_Squash or All_Squash");
        }
        return known;
    }

    public static boolean isWord(String value) {
        return WORD.matcher(value).matches();
    }

    /** The group's part of its exports' file system IDs. It is never zero, and must never change. */
    static long fsid(String group) {
        CRC32 sum = new CRC32();
        sum.update(group.getBytes(StandardCharsets.UTF_8));
        return Math.max(1, sum.getValue());
    }
}
