package sfo.ops.share.importer;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.share.importer.GaneshaSource.Block;
import sfo.ops.share.nfs.NfsConf;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.NfsExports;

/** Imports the configuration of NFS-Ganesha. Source: ganesha-config(8), ganesha-export-config(8). */
final class GaneshaReader {
    private static final Map<String, String> OPTIONS =
            NfsConf.OPTIONS.stream().collect(Collectors.toMap(GaneshaReader::lower, option -> option));

    /** Settings that become fields of the share, or that are assigned again on import. */
    private static final Set<String> FIELDS = Set.of(
            "access_type", "clients", "export_id", "filesystem_id", "path", "protocols", "pseudo", "sectype", "tag");

    /** Settings that are safe to drop, because they never restrict access. Any other setting might restrict it. */
    private static final Set<String> HARMLESS = Set.of(
            "attr_expiration_time",
            "delegations",
            "disablereaddirplus",
            "nfs_commit",
            "prefreaddir",
            "security_label",
            "trust_readdir_negative_cache",
            "usecookieverifier");

    /**
     * Settings that can restrict access, each with a pattern of the values that are safe to drop. With these values,
     * the original server is at least as permissive as the group's server.
     */
    private static final Map<String, String> UNRESTRICTED = Map.of(
            "transports",
            ".*tcp.*",
            "xprtsec",
            ".*none.*",
            "read_access_check_policy",
            "pre",
            "maxoffsetread",
            "\\d{19,}",
            "maxoffsetwrite",
            "\\d{19,}");

    private final List<GaneshaSource> sources;
    private final Map<String, List<Block>> blocks;
    private final Map<String, String> defaults;
    private final Map<String, String> core;
    private final List<String> serverWarnings = new ArrayList<>();
    private final List<Block> defaultClients;
    private final Set<String> ids = new HashSet<>();
    private final Set<String> paths = new HashSet<>();

    private GaneshaReader(List<GaneshaSource> sources) {
        this.sources = sources;
        blocks = sources.stream()
                .flatMap(source -> source.root().blocks().stream())
                .collect(Collectors.groupingBy(Block::name));
        defaults = values(blocks("export_defaults"), Map.of());
        defaultClients = blocks("export_defaults").stream()
                .flatMap(block -> block.blocks().stream())
                .toList();
        core = values(blocks("nfs_core_param"), Map.of());
        if (!core.getOrDefault("bind_addr", "::").matches("[0.:]+")) {
            serverWarnings.add("Bind_Addr is not imported: the export is served on all of the group's addresses.");
        }
        if (blocks("nfsv4").stream().anyMatch(block -> block.values().containsKey("minor_versions"))) {
            serverWarnings.add("Minor_Versions is not imported: NFS 4.0, 4.1 and 4.2 are all accepted.");
        }
        if (!core.getOrDefault("nfs_port", "2049").equals("2049")) {
            serverWarnings.add("NFS_Port is not imported: clients must connect to port 2049.");
        }
        if (blocks.containsKey("pseudofs") || blocks("export").stream().anyMatch(GaneshaReader::isPseudoRoot)) {
            serverWarnings.add(
                    "Restrictions on the NFSv4 root (PSEUDOFS or FSAL PSEUDO) no longer protect the exports below it.");
        }
    }

    /**
     * Reads the files as the configuration of one server.
     *
     * @throws Invalid if their defaults conflict
     */
    static List<Import.Item> items(List<GaneshaSource> sources) {
        GaneshaReader reader = new GaneshaReader(sources);
        List<Import.Item> items = new ArrayList<>();
        for (GaneshaSource source : sources) {
            String file = source.file().toString();
            List<String> warnings = new ArrayList<>(reader.serverWarnings);
            sources.stream()
                    .filter(other -> !other.equals(source)
                            && !other.root().blocks("export_defaults").isEmpty())
                    .forEach(other ->
                            warnings.add("The EXPORT_DEFAULTS of " + other.file() + " were applied to this export."));
            source.root().blocks("export").stream()
                    .filter(export -> !isPseudoRoot(export))
                    .forEach(export -> items.add(reader.item(export, warnings)));
            source.unread()
                    .forEach(target ->
                            items.add(new Import.Skipped(file, "[global] include " + target, "could not be read")));
            String others = source.root().blocks().stream()
                    .map(block -> block.name().toUpperCase(Locale.ROOT))
                    .filter(name -> !name.matches("EXPORT(_DEFAULTS)?"))
                    .distinct()
                    .collect(Collectors.joining(", "));
            if (!others.isEmpty()) {
                items.add(new Import.Skipped(
                        file, "[global] " + others, "the group's NFS server uses its own global settings"));
            }
        }
        return items;
    }

    /** Whether the export is a pseudo file system, which has no files and only leads to other exports. */
    private static boolean isPseudoRoot(Block export) {
        return export.blocks("fsal").stream()
                .flatMap(fsal -> fsal.values().getOrDefault("name", List.of()).stream())
                .anyMatch("pseudo"::equalsIgnoreCase);
    }

    private List<Block> blocks(String name) {
        return blocks.getOrDefault(name, List.of());
    }

    /**
     * Merges the blocks' values over the inherited ones. Only {@code Clients} may appear twice with different values.
     */
    private static Map<String, String> values(List<Block> blocks, Map<String, String> inherited) {
        Map<String, String> all = new TreeMap<>();
        for (Block block : blocks) {
            block.values().forEach((key, values) -> {
                for (String value : values) {
                    String earlier = all.put(key, value);
                    if (earlier != null && !earlier.equalsIgnoreCase(value) && !key.equals("clients")) {
                        throw new Invalid(
                                key,
                                value,
                                "one value, but " + block.file() + " sets it after \"" + earlier
                                        + "\". Remove one, or import each server separately");
                    }
                }
            });
        }
        inherited.forEach(all::putIfAbsent);
        return all;
    }

    private Import.Item item(Block export, List<String> fileWarnings) {
        String file = export.file().toString();
        String path = export.values().getOrDefault("path", List.of("")).get(0);
        try {
            checkServer();
            checkBlocks(export);
            Map<String, String> all = values(List.of(export), defaults);
            if (all.containsKey("clients")) {
                throw new Invalid("Clients", all.get("clients"), "this setting inside a CLIENT block");
            }
            if (all.containsKey("export_id") && !ids.add(all.get("export_id"))) {
                throw new Invalid(
                        "Export_Id",
                        all.get("export_id"),
                        "an ID that no earlier export has: Ganesha does not serve this export");
            }
            List<String> warnings = new ArrayList<>(fileWarnings);
            if (all.containsKey("tag")) {
                warnings.add("Tag is not imported: NFSv3 clients must mount the path, not " + all.get("tag") + ".");
            }
            String pseudo = all.getOrDefault("pseudo", "");
            MountPaths mounted = mountPaths(NfsExport.mountPath(ShareImporter.folder(path)), pseudo, warnings);
            List<NfsGrant> grants = grants(export, all, mounted, warnings);
            return NfsGrant.share(file, pseudo, path, mounted.options(grants), grants, warnings);
        } catch (Invalid e) {
            return new Import.Skipped(file, path, String.valueOf(e.getMessage()));
        }
    }

    /**
     * The paths that clients mount on the original server. A path is empty if the export has none for that NFS version.
     */
    private record MountPaths(String v3, String v4) {
        Map<String, String> options(List<NfsGrant> grants) {
            Set<String> versions = grants.stream()
                    .filter(grant -> !grant.denies())
                    .map(grant -> grant.options().getOrDefault(NfsClient.VERSIONS, "both"))
                    .collect(Collectors.toSet());
            if (versions.equals(Set.of("4"))) {
                return Map.of(NfsExport.MOUNT_PATH, v4);
            }
            return versions.equals(Set.of("3")) || v3.equals(v4)
                    ? Map.of(NfsExport.MOUNT_PATH, v3)
                    : Map.of(NfsExport.MOUNT_PATH, v3, NfsExport.MOUNT_PATH_V4, v4);
        }
    }

    /** NFSv4 clients mount Pseudo. NFSv3 clients mount Path, unless mount_path_pseudo is set. */
    private MountPaths mountPaths(String path, String pseudo, List<String> warnings) {
        boolean first = paths.add(path);
        if (pseudo.isEmpty()) {
            return new MountPaths(path, "");
        }
        String v4 = NfsExport.mountPath(pseudo);
        if (isTrue(core.getOrDefault("mount_path_pseudo", "false"))) {
            return new MountPaths(v4, v4);
        }
        if (!first) {
            // This export gets no NFSv3 path, because an NFSv3 mount finds only the first export of a path.
            return new MountPaths("", v4);
        }
        if (NfsExports.ancestors(v4).contains(path)) {
            warnings.add(
                    "NFSv3 clients must now mount " + v4 + " instead of " + path + ", which is above the NFSv4 path.");
            return new MountPaths(v4, v4);
        }
        return new MountPaths(path, v4);
    }

    /**
     * The grants, in the order in which Ganesha matches them: the CLIENT blocks as written, then the export's own
     * settings for all other clients.
     */
    private List<NfsGrant> grants(
            Block export, Map<String, String> inherited, MountPaths mounted, List<String> warnings) {
        List<Block> clients = export.blocks("client");
        if (clients.isEmpty() && !defaultClients.isEmpty()) {
            clients = defaultClients;
            warnings.add("The CLIENT blocks of EXPORT_DEFAULTS were applied to this export. Ganesha 4.3 ignores them.");
        }
        List<Map.Entry<String, Map<String, String>>> listed = new ArrayList<>();
        for (Block block : clients) {
            Map<String, String> settings = values(List.of(block), inherited);
            block.values().getOrDefault("clients", List.of()).stream()
                    .flatMap(list -> Stream.of(list.strip().split("[,\\s]+", -1)))
                    .forEach(client -> listed.add(Map.entry(client.equals("0.0.0.0") ? "*" : client, settings)));
        }
        listed.add(Map.entry("*", inherited));
        List<NfsGrant> grants = new ArrayList<>();
        List<Invalid> reasons = new ArrayList<>();
        for (Map.Entry<String, Map<String, String>> entry : listed) {
            String client = entry.getKey();
            Map<String, String> settings = entry.getValue();
            String flavors = settings.getOrDefault("sectype", "sys");
            Set<String> versions = versions(settings, mounted);
            if (settings.getOrDefault("access_type", "none").equalsIgnoreCase("none")) {
                grants.add(NfsGrant.denied(client));
            } else if (!List.of(lower(flavors).split(",\\s*", -1)).contains("sys")) {
                grants.add(NfsGrant.denied(client));
                reasons.add(new Invalid(
                        "SecType", flavors, "sys in the list: a group's NFS server does not support Kerberos"));
                warnings.add("Client " + client + " loses its access: it had to use SecType = " + flavors + ".");
            } else if (versions.isEmpty()) {
                grants.add(NfsGrant.denied(client));
                reasons.add(new Invalid(
                        "Protocols",
                        settings.getOrDefault("protocols", "3, 4"),
                        "a version that NFS_CORE_PARAM enables (" + core.getOrDefault("protocols", "3, 4")
                                + "); NFSv4 needs Pseudo, and NFSv3 a Path that no earlier export has"));
            } else {
                grants.add(grant(client, settings, versions, warnings));
            }
            if (client.equals("*")) {
                break;
            }
        }
        if (grants.stream().allMatch(NfsGrant::denies)) {
            throw reasons.isEmpty()
                    ? new Invalid("Access_Type", "None", "RO or RW, for everyone or for some clients")
                    : reasons.get(0);
        }
        return grants;
    }

    private Set<String> versions(Map<String, String> settings, MountPaths mounted) {
        return Stream.of("3", "4")
                .filter(version -> !(version.equals("3") ? mounted.v3 : mounted.v4).isEmpty())
                .filter(settings.getOrDefault("protocols", "3, 4")::contains)
                .filter(core.getOrDefault("protocols", "3, 4")::contains)
                .collect(Collectors.toSet());
    }

    private void checkServer() {
        for (GaneshaSource source : sources) {
            // Refuse if an include was not read. It may hold EXPORT_DEFAULTS, which apply regardless of their position.
            if (!source.unread().isEmpty()) {
                throw SourceFiles.unreadInclude(source.unread().get(0));
            }
        }
        String address = core.getOrDefault("bind_addr", "");
        if (Clients.isLoopback(address)) {
            throw ShareImporter.unsupported("Bind_Addr", address, "a local export would be open to the network");
        }
    }

    private void checkBlocks(Block export) {
        for (Block block :
                Stream.concat(export.blocks().stream(), defaultClients.stream()).toList()) {
            if (block.name().equals("fsal")) {
                String kind = String.join(", ", block.values().getOrDefault("name", List.of("VFS")));
                if (!kind.matches("(?i)vfs|xfs")) {
                    throw new Invalid("FSAL", kind, "VFS or XFS: a share must be a directory on a volume");
                }
            } else if (!block.name().equals("client") || !block.values().containsKey("clients")) {
                throw new Invalid("block", block.name(), "FSAL, or CLIENT with a Clients list");
            }
        }
    }

    private static NfsGrant grant(
            String client, Map<String, String> settings, Set<String> versions, List<String> warnings) {
        String access = settings.getOrDefault("access_type", "None").toUpperCase(Locale.ROOT);
        if (!access.matches("R[OW]")) {
            throw new Invalid("Access_Type", access, "RW, RO or None");
        }
        Map<String, String> options = new TreeMap<>(
                Map.of(NfsClient.ACCESS, access, NfsClient.SQUASH, "Root_Squash", NfsClient.SECURE, "false"));
        if (versions.size() == 1) {
            options.put(NfsClient.VERSIONS, versions.iterator().next());
        }
        List<String> lost = new ArrayList<>();
        settings.forEach((key, value) -> {
            switch (key) {
                case "squash" -> options.put(NfsClient.SQUASH, squash(value, warnings));
                case "anonymous_uid" -> options.put(NfsClient.ANON_UID, id(key, value));
                case "anonymous_gid" -> options.put(NfsClient.ANON_GID, id(key, value));
                case "privilegedport", "manage_gids", "disable_acl" -> {
                    if (isTrue(value)) {
                        options.put(OPTIONS.getOrDefault(key, key), "true");
                    }
                }
                default -> {
                    if (FIELDS.contains(key)) {
                        return;
                    }
                    if (OPTIONS.containsKey(key) && NfsConf.isWord(value)) {
                        options.put(OPTIONS.get(key), value);
                    } else if (HARMLESS.contains(key) || lower(value).matches(UNRESTRICTED.getOrDefault(key, ""))) {
                        lost.add(key + " = " + value);
                    } else {
                        throw ShareImporter.unsupported(key, value, "this setting may restrict access");
                    }
                }
            }
        });
        return new NfsGrant(client, options, lost);
    }

    private static boolean isTrue(String value) {
        if (!value.matches("(?i)true|yes|on|false|no|off")) {
            throw new Invalid("value", value, "true or false");
        }
        return value.matches("(?i)true|yes|on");
    }

    /** Parses a user or group ID, which Ganesha also accepts in octal and hexadecimal. */
    private static String id(String key, String value) {
        boolean decodable = value.matches("-?(0[0-7]{1,12}|0[xX]\\p{XDigit}{1,8})");
        return NfsClient.id(key + " = " + value, decodable ? Long.decode(value).toString() : value);
    }

    private static String squash(String value, List<String> warnings) {
        if (value.matches("(?i)root_?id.*")) {
            warnings.add(
                    "Squash = " + value + " is imported as Root_Squash: root also loses its supplementary groups.");
        }
        String known = switch (lower(value)) {
            case "rootsquash", "rootid", "root_id_squash", "rootidsquash" -> "Root_Squash";
            case "allsquash", "all_anonymous", "allanonymous" -> "All_Squash";
            case "noidsquash" -> "No_Root_Squash";
            default -> NfsConf.SQUASH.get(lower(value));
        };
        if (known == null) {
            throw new Invalid("Squash", value, "Root_Squash, No_Root_Squash or All_Squash");
        }
        return known;
    }

    private static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
