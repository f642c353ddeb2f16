package sfo.ops.share.nfs;

import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.server.MountTable;
import sfo.ops.server.ShareDirectories;
import sfo.ops.share.nfs.NameService.Host;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Durability;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.NfsExports;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * The exports of the kernel NFS server as text. Each line holds a mount path without its leading slash, a directory
 * and its access rules in exports(5) syntax. A line without a directory is a cover: an empty file system that is
 * exported in place of one of the {@link HiddenDirectories}. The text is the same on every host, except for the mount points of the volumes.
 */
public record KernelExports(List<Export> all) {
    record Export(String name, String folder, String grants) {
        private String line() {
            return name + "\t" + folder + "\t" + grants + "\n";
        }

        private boolean isCover() {
            return folder.isEmpty();
        }

        /** The name, escaped as exportfs does it. */
        private String escaped() {
            return name.replace(" ", "\\040");
        }
    }

    /** Maps Ganesha's squash values, which share options use, to those of exports(5). */
    private static final Map<String, String> SQUASH = Map.of(
            "Root_Squash", "root_squash",
            "No_Root_Squash", "no_root_squash",
            "All_Squash", "all_squash");

    static final String ROOT = "/run/exported";

    /** Added to a share's ID for the fsid of its second mount path. */
    private static final int SECOND_FSID = 65536;

    /** Builds the exports without resolving host names or netgroups, so rules that use them match no client. */
    public static KernelExports of(NfsServer server) throws HostException {
        return of(server, Map.of());
    }

    /**
     * Builds the server's exports. The kernel has one tree of exports for both NFS versions, and NFSv4 paths start at
     * the export with fsid=0. A share is exported a second time if its NFSv4 path leads to another place in that tree
     * than its NFSv3 path.
     */
    static KernelExports of(NfsServer server, Map<String, List<Host>> addresses) throws HostException {
        List<NfsExport> exports = NfsConf.checked(server, true);
        Optional<NfsExport> root = exports.stream()
                .filter(export -> export.v4Path().equals(Optional.of("/")))
                .findFirst();
        String base = root.map(export -> export.paths().get(0)).orElse("/");
        Map<String, Export> all = new TreeMap<>();
        Set<String> shown = HiddenDirectories.shown(exports);
        for (NfsExport export : exports) {
            Share share = export.share();
            String folder = ShareDirectories.plain(
                    share, "path", ShareDirectories.of(share, server.mounts()).toString());
            Map<String, Integer> fsids = new LinkedHashMap<>();
            fsids.put(export.paths().get(0), root.equals(Optional.of(export)) ? 0 : share.id());
            export.v4Path()
                    .ifPresent(path -> fsids.putIfAbsent(Path.of(base, path).toString(), SECOND_FSID + share.id()));
            for (Map.Entry<String, Integer> place : fsids.entrySet()) {
                String name = place.getKey().substring(1);
                String grants = grants(export, place.getValue(), addresses);
                for (String hidden : HiddenDirectories.in(share)) {
                    if (!shown.contains(hidden)) {
                        all.putIfAbsent(name + "/" + hidden, cover(name + "/" + hidden, grants));
                    }
                }
                if (all.put(name, new Export(name, folder, grants)) != null) {
                    throw new HostException(
                            "share " + share.name() + ": the kernel NFS server would export two shares at "
                                    + place.getKey() + "; choose another mount path");
                }
            }
        }
        return new KernelExports(List.copyOf(all.values()));
    }

    /** Admits every client of the export above it. The server would show the covered directory to any other. */
    private static Export cover(String name, String grantsAbove) {
        UUID fsid = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
        return new Export(
                name,
                "",
                grantsAbove.replaceAll("\\(.*?\\)", "(ro,nohide,insecure,no_subtree_check,fsid=" + fsid + ")"));
    }

    /** @param text the result of {@link #text} */
    static KernelExports parse(String text) {
        return new KernelExports(text.lines()
                .map(line -> line.split("\t", -1))
                .map(words -> new Export(words[0], words[1], words[2]))
                .toList());
    }

    String text() {
        return all.stream().map(Export::line).collect(Collectors.joining());
    }

    private Stream<Export> shares() {
        return all.stream().filter(export -> !export.isCover());
    }

    /** One line for each cover: its mount point, a tab and its line of /etc/exports. */
    String covers() {
        return all.stream()
                .filter(Export::isCover)
                .map(cover -> at(cover) + "\t/" + cover.escaped() + " " + cover.grants + "\n")
                .collect(Collectors.joining());
    }

    /** Whether a cover of {@code before} must go although the export above it stays. That needs a restart. */
    boolean uncovers(KernelExports before) {
        Set<String> names =
                all.stream().filter(Export::isCover).map(Export::name).collect(Collectors.toSet());
        List<Export> removed = before.minus(this).toList();
        return before.all.stream()
                .filter(cover -> cover.isCover() && !names.contains(cover.name))
                .anyMatch(cover -> removed.stream().noneMatch(export -> cover.name.startsWith(export.name + "/")));
    }

    /** The content of /etc/exports, without the covers. */
    String exports() {
        return shares().map(export -> "/" + export.escaped() + " " + export.grants + "\n")
                .collect(Collectors.joining());
    }

    /** The sorted export names, as the server reports them, without the covers. */
    String names() {
        return shares().map(Export::escaped).sorted().collect(Collectors.joining(" "));
    }

    /** An fstab with a bind mount for each export that {@code before} lacks. */
    String binds(KernelExports before) {
        return minus(before)
                .map(export -> MountTable.escape(export.folder) + " " + MountTable.escape(at(export))
                        + " none bind,X-mount.mkdir 0 0\n")
                .collect(Collectors.joining());
    }

    /** The mount points of the exports that {@code after} lacks. */
    String gone(KernelExports after) {
        return minus(after).map(export -> at(export) + "\n").collect(Collectors.joining());
    }

    private static String at(Export export) {
        return ROOT + "/" + export.name;
    }

    private Stream<Export> minus(KernelExports others) {
        Map<String, String> there = new TreeMap<>();
        others.bound().forEach(other -> there.put(other.name, other.folder));
        return bound().filter(export -> !export.folder.equals(there.get(export.name)));
    }

    /** The exports that need a bind mount. All other exports are nested inside them. */
    private Stream<Export> bound() {
        Set<String> paths = all.stream().map(export -> "/" + export.name).collect(Collectors.toSet());
        return all.stream()
                .filter(export ->
                        NfsExports.ancestors("/" + export.name).stream().noneMatch(paths::contains));
    }

    private static String grants(NfsExport export, int fsid, Map<String, List<Host>> addresses) throws HostException {
        Share share = export.share();
        // Only the agent's probe connects from the loopback address of the group's network namespace.
        String probe = "127.0.0.1" + rights(share, fsid, Map.of(NfsClient.ACCESS, "RO"));
        if (export.rules().isEmpty()) {
            String rights = rights(share, fsid, Map.of(NfsClient.ACCESS, share.readOnly() ? "RO" : "RW"));
            return share.clients().isEmpty()
                    ? "*" + rights
                    : ShareDirectories.clients(share).stream()
                                    .map(client -> client + rights + " ")
                                    .collect(Collectors.joining())
                            + probe;
        }
        StringBuilder grants = new StringBuilder(probe);
        for (NfsClient rule : unshadowed(export.rules(), addresses)) {
            grants.append(' ').append(rule.host()).append(rights(share, fsid, rule.settings()));
        }
        return grants.toString();
    }

    /**
     * Resolves the rules' names to addresses, and drops any rule that an earlier rule covers. This makes the first
     * matching rule apply, although the kernel always prefers a single host to a network or wildcard.
     */
    private static List<NfsClient> unshadowed(List<NfsClient> rules, Map<String, List<Host>> addresses) {
        List<NfsClient> kept = new ArrayList<>();
        List<Cidr> covered = new ArrayList<>(List.of(Cidr.parse("127.0.0.1/32")));
        List<PathMatcher> wildcards = new ArrayList<>();
        for (NfsClient rule : rules) {
            List<NfsClient> resolved = !rule.needsLookup()
                    ? List.of(rule)
                    : addresses.getOrDefault(rule.host(), List.of()).stream()
                            .filter(host -> wildcards.stream()
                                    .noneMatch(wildcard -> wildcard.matches(Path.of(host.name()))
                                            || wildcard.matches(
                                                    Path.of(host.name().toLowerCase(Locale.ROOT)))))
                            .map(host -> new NfsClient(host.address(), rule.settings()))
                            .toList();
            for (NfsClient one : resolved) {
                Optional<Cidr> network = one.network();
                if (network.isEmpty() || covered.stream().noneMatch(earlier -> earlier.contains(network.get()))) {
                    kept.add(one);
                    network.ifPresent(covered::add);
                }
            }
            if (rule.kind() == NfsClient.Kind.WILDCARD) {
                wildcards.add(FileSystems.getDefault().getPathMatcher("glob:" + rule.host()));
            } else if (rule.kind() == NfsClient.Kind.EVERYONE) {
                break;
            }
        }
        return kept;
    }

    /** The share's options, overridden by a rule's settings. */
    private static String rights(Share share, int fsid, Map<String, String> settings) throws HostException {
        Map<String, String> options = new TreeMap<>(share.options());
        options.keySet().removeAll(NfsExport.OPTIONS);
        // Exports are always "sync", because "async" also ignores the flushes that clients ask for.
        options.remove(Durability.OPTION);
        new TreeMap<>(settings).forEach((key, value) -> {
            if (!key.equals(NfsClient.ACCESS)) {
                options.put(key, value);
            }
        });
        if (HiddenDirectories.isAboveSnapshots(share)
                && NfsConf.squash(share, options.getOrDefault("Squash", "root")).equals("No_Root_Squash")) {
            // A new snapshot has no covers, so only the modes protect the hidden directories in it.
            options.remove("Squash");
        }
        String access = "RW".equals(settings.get(NfsClient.ACCESS)) ? "rw" : "ro";
        List<String> words =
                new ArrayList<>(List.of(access, "sync", "no_subtree_check", "fsid=" + fsid, "insecure", "root_squash"));
        for (Map.Entry<String, String> option : options.entrySet()) {
            set(share, option.getKey(), option.getValue(), words);
        }
        return "(" + String.join(",", words) + ")";
    }

    private static void set(Share share, String key, String value, List<String> words) throws HostException {
        boolean is = value.toLowerCase(Locale.ROOT).matches("true|yes|on");
        switch (key) {
            case "Squash" -> {
                words.remove("root_squash");
                words.add(SQUASH.get(NfsConf.squash(share, value)));
            }
            case "Anonymous_Uid" -> words.add("anonuid=" + number(share, key, value));
            case "Anonymous_Gid" -> words.add("anongid=" + number(share, key, value));
            case "PrivilegedPort" -> {
                if (is) {
                    words.remove("insecure");
                }
            }
            case "Disable_ACL" -> {
                if (is) {
                    words.add("no_acl");
                }
            }
            default ->
                throw new HostException("share " + share.name() + ", " + key + " = '" + value
                        + "': the kernel NFS server does not support this option per share; supported options are "
                        + String.join(", ", NfsExport.KERNEL_OPTIONS));
        }
    }

    private static String number(Share share, String key, String value) throws HostException {
        if (!value.matches("\\d{1,10}")) {
            throw new HostException("share " + share.name() + ", " + key + " = '" + value + "': expected a number");
        }
        return value;
    }
}
