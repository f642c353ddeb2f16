package sfo.ops.share.importer;

import java.util.ArrayList;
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

/** Imports the configuration of NFS-Ganesha. Source: ganesha-config(8), ganesha-export-config(8). */
final class GaneshaReader {
    private static final Map<String, String> OPTIONS =
            NfsConf.OPTIONS.stream().collect(Collectors.toMap(GaneshaReader::lower, option -> option));

    /** What a share says by its own fields, or gets anew. */
    private static final Set<String> FIELDS =
            Set.of("access_type", "clients", "export_id", "filesystem_id", "path", "pseudo", "tag");

    /** Settings that deny no access. Any other setting might. */
    private static final Set<String> HARMLESS = Set.of(
            "attr_expiration_time",
            "delegations",
            "disablereaddirplus",
            "nfs_commit",
            "prefreaddir",
            "security_label",
            "trust_readdir_negative_cache",
            "usecookieverifier");

    /** Values with which a restricting setting admits everything that the group's server does. */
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

    private GaneshaReader(List<GaneshaSource> sources) {
        this.sources = sources;
        blocks = sources.stream()
                .flatMap(source -> source.root().blocks().stream())
                .collect(Collectors.groupingBy(Block::name));
        defaults = values(blocks("export_defaults"), Map.of());
        core = values(blocks("nfs_core_param"), Map.of());
        if (!core.getOrDefault("bind_addr", "::").matches("[0.:]+")) {
            serverWarnings.add("Bind_Addr is not imported: the export is served on all of the group's addresses.");
        }
        if (blocks("nfsv4").stream().anyMatch(block -> block.values().containsKey("minor_versions"))) {
            serverWarnings.add("Minor_Versions is not imported: NFS 4.0, 4.1 and 4.2 are all accepted.");
        }
        if (blocks.containsKey("pseudofs")
                || blocks("export").stream()
                        .anyMatch(export -> export.values()
                                .getOrDefault("pseudo", List.of())
                                .contains("/"))) {
            serverWarnings.add(
                    "Restrictions on the NFSv4 root (PSEUDOFS or Pseudo = /) no longer protect the exports below it.");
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
            source.root().blocks("export").forEach(export -> items.add(reader.item(export, warnings)));
            source.unread()
                    .forEach(target -> items.add(new Import.Skipped(file, "include " + target, "could not be read")));
            String others = source.root().blocks().stream()
                    .map(block -> block.name().toUpperCase(Locale.ROOT))
                    .filter(name -> !name.matches("EXPORT(_DEFAULTS)?"))
                    .distinct()
                    .collect(Collectors.joining(", "));
            if (!others.isEmpty()) {
                items.add(new Import.Skipped(file, others, "the group's NFS server uses its own global settings"));
            }
        }
        return items;
    }

    private List<Block> blocks(String name) {
        return blocks.getOrDefault(name, List.of());
    }

    /** The blocks' values on top of the inherited ones. Only {@code Clients} may be repeated with another value. */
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

    private Import.Item item(Block export, List<String> warnings) {
        String file = export.file().toString();
        String path = export.values().getOrDefault("path", List.of("")).get(0);
        try {
            checkServer();
            checkBlocks(export);
            Map<String, String> all = values(List.of(export), defaults);
            if (all.containsKey("clients")) {
                throw new Invalid("Clients", all.get("clients"), "this setting inside a CLIENT block");
            }
            all.putIfAbsent("protocols", "3, 4");
            List<NfsGrant> grants = new ArrayList<>();
            if (!all.getOrDefault("access_type", "none").equalsIgnoreCase("none")) {
                grants.add(grant("*", all));
            }
            for (Block some : export.blocks("client")) {
                Map<String, String> settings = values(List.of(some), all);
                some.values().getOrDefault("clients", List.of()).stream()
                        .flatMap(list -> Stream.of(list.split(",\\s*")))
                        .forEach(client -> grants.add(grant(client, settings)));
            }
            if (grants.isEmpty()) {
                throw new Invalid("Access_Type", "None", "RO or RW, for everyone or for some clients");
            }
            return NfsGrant.share(file, all.getOrDefault("pseudo", ""), path, grants, warnings);
        } catch (Invalid e) {
            return new Import.Skipped(file, path, String.valueOf(e.getMessage()));
        }
    }

    private void checkServer() {
        for (GaneshaSource source : sources) {
            // Any file may hold EXPORT_DEFAULTS, which apply wherever they stand.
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
        for (Block block : export.blocks()) {
            if (block.name().equals("fsal")) {
                String kind = String.join(", ", block.values().getOrDefault("name", List.of("VFS")));
                if (!kind.equalsIgnoreCase("vfs")) {
                    throw new Invalid("FSAL", kind, "VFS: a share must be a directory on a volume");
                }
            } else if (!block.name().equals("client") || !block.values().containsKey("clients")) {
                throw new Invalid("block", block.name(), "FSAL, or CLIENT with a Clients list");
            }
        }
        if (export.blocks("client").isEmpty()
                && blocks("export_defaults").stream()
                        .anyMatch(block -> !block.blocks().isEmpty())) {
            throw new Invalid(
                    "EXPORT_DEFAULTS",
                    "CLIENT",
                    "CLIENT blocks in the EXPORT itself, because only some Ganesha versions apply those of the defaults. Move them there");
        }
    }

    private NfsGrant grant(String client, Map<String, String> settings) {
        String access = settings.getOrDefault("access_type", "None");
        if (!access.equalsIgnoreCase("rw") && !access.equalsIgnoreCase("ro")) {
            throw new Invalid(
                    "Access_Type",
                    access,
                    "RO or RW for each client: a share cannot exclude individual clients of an allowed network");
        }
        Map<String, String> options = new TreeMap<>();
        List<String> lost = new ArrayList<>();
        settings.forEach((key, value) -> {
            switch (key) {
                case "squash" -> squash(value, options);
                case "protocols" -> protocols(value, options);
                case "sectype" -> {
                    if (!List.of(lower(value).split(", ")).contains("sys")) {
                        throw new Invalid(
                                "SecType", value, "sys in the list: a group's NFS server does not support Kerberos");
                    }
                }
                default -> {
                    if (OPTIONS.containsKey(key) && NfsConf.isWord(value)) {
                        options.put(OPTIONS.get(key), value);
                    } else if (HARMLESS.contains(key) || lower(value).matches(UNRESTRICTED.getOrDefault(key, ""))) {
                        lost.add(key + " = " + value);
                    } else if (!FIELDS.contains(key)) {
                        throw ShareImporter.unsupported(key, value, "this setting may restrict access");
                    }
                }
            }
        });
        return new NfsGrant(client, access.equalsIgnoreCase("ro"), options, lost);
    }

    private static void squash(String value, Map<String, String> options) {
        String known = switch (lower(value)) {
            case "rootsquash", "rootid", "root_id_squash", "rootidsquash" -> "Root_Squash";
            case "allsquash", "all_anonymous", "allanonymous" -> "All_Squash";
            case "noidsquash" -> "No_Root_Squash";
            default -> NfsConf.SQUASH.get(lower(value));
        };
        if (known == null) {
            throw new Invalid("Squash", value, "Root_Squash, No_Root_Squash or All_Squash");
        }
        if (!known.equals("Root_Squash")) {
            options.put("Squash", known);
        }
    }

    private void protocols(String value, Map<String, String> options) {
        String served = core.getOrDefault("protocols", "3, 4");
        boolean three = value.contains("3") && served.contains("3");
        boolean four = value.contains("4") && served.contains("4");
        if (!three && !four) {
            throw new Invalid(
                    "Protocols",
                    value,
                    "3, 4 or both, limited to the versions that NFS_CORE_PARAM enables (" + served + ")");
        }
        if (three != four) {
            options.put("Protocols", three ? "3" : "4");
        }
    }

    private static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
