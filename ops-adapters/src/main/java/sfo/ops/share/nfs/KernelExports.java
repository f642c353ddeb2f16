package sfo.ops.share.nfs;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import sfo.ops.api.HostException;
import sfo.ops.server.MountTable;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * The exports of the kernel NFS server as text. Each line holds a share's name, its directory and its access rules in
 * exports(5) syntax. The text is the same on every host, except for the mount points of the volumes.
 */
public record KernelExports(List<Export> all) {
    record Export(String name, String folder, String grants) {
        private String line() {
            return name + "\t" + folder + "\t" + grants + "\n";
        }
    }

    /** Options of shares, by Ganesha's names for them. */
    private static final Map<String, String> SQUASH = Map.of(
            "Root_Squash", "root_squash",
            "No_Root_Squash", "no_root_squash",
            "All_Squash", "all_squash");

    static final String ROOT = "/run/exported";

    public static KernelExports of(NfsServer server) throws HostException {
        ShareDirectories.distinct(server.shares());
        List<Export> all = new ArrayList<>();
        for (Share share : server.shares().stream()
                .sorted(Comparator.comparing(Share::name))
                .toList()) {
            Path folder = ShareDirectories.of(share, server.mounts());
            all.add(new Export(share.name(), ShareDirectories.plain(share, "path", folder.toString()), grants(share)));
        }
        return new KernelExports(List.copyOf(all));
    }

    /** @param text as {@link #text} says it */
    static KernelExports parse(String text) {
        return new KernelExports(text.lines()
                .map(line -> line.split("\t", -1))
                .map(words -> new Export(words[0], words[1], words[2]))
                .toList());
    }

    String text() {
        return all.stream().map(Export::line).collect(Collectors.joining());
    }

    /** For /etc/exports. */
    String exports() {
        return all.stream()
                .map(export -> "/" + export.name + " " + export.grants + "\n")
                .collect(Collectors.joining());
    }

    /** Names that it says it exports, sorted. */
    String names() {
        return all.stream().map(Export::name).sorted().collect(Collectors.joining(" "));
    }

    /** A table of mounts by which those appear that {@code before} does not have. */
    String binds(KernelExports before) {
        return minus(before)
                .map(export -> MountTable.escape(export.folder) + " " + at(export) + " none bind,X-mount.mkdir 0 0\n")
                .collect(Collectors.joining());
    }

    /** Where those are mounted that {@code after} does not have. */
    String gone(KernelExports after) {
        return minus(after).map(export -> at(export) + "\n").collect(Collectors.joining());
    }

    private static String at(Export export) {
        return ROOT + "/" + export.name;
    }

    private java.util.stream.Stream<Export> minus(KernelExports others) {
        Map<String, String> there = new TreeMap<>();
        others.all.forEach(other -> there.put(other.name, other.folder));
        return all.stream().filter(export -> !export.folder.equals(there.get(export.name)));
    }

    private static String grants(Share share) throws HostException {
        List<String> words = new ArrayList<>(List.of("sync", "no_subtree_check", "fsid=" + share.id()));
        words.add("insecure");
        words.add("root_squash");
        for (Map.Entry<String, String> option : new TreeMap<>(share.options()).entrySet()) {
            set(share, option.getKey(), option.getValue(), words);
        }
        String rights = String.join(",", words) + ")";
        String may = (share.readOnly() ? "(ro," : "(rw,") + rights;
        if (share.clients().isEmpty()) {
            return "*" + may;
        }
        // nobody but the agent's own question comes by the group host's loopback
        return ShareDirectories.clients(share).stream()
                        .map(client -> client + may)
                        .collect(Collectors.joining(" ")) + " 127.0.0.1(ro," + rights;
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
                        + "': the kernel NFS server does not support this option per share; supported options are Squash, Anonymous_Uid,"
                        + " Anonymous_Gid, PrivilegedPort and Disable_ACL");
        }
    }

    private static String number(Share share, String key, String value) throws HostException {
        if (!value.matches("\\d{1,10}")) {
            throw new HostException("share " + share.name() + ", " + key + " = '" + value + "': expected a number");
        }
        return value;
    }
}
