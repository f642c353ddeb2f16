package sfo.ops.share.nfs;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32;
import sfo.ops.api.HostException;
import sfo.ops.server.ShareDirectories;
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

    private NfsConf() {}

    /**
     * Scope and owner are the group's name, not the host's: clients that reclaim on another appliance find the server
     * that they left. {@code Filesystem_Id} keeps the fsid attribute stable. It does not affect file handles, which
     * contain the ID of the underlying file system and so stay valid only on a block-level replica.
     */
    public static String render(NfsServer server) throws HostException {
        ShareDirectories.distinct(server.shares());
        StringBuilder out = new StringBuilder(NfsGlobals.render(server));
        List<Share> sorted =
                server.shares().stream().sorted(Comparator.comparing(Share::id)).toList();
        for (Share share : sorted) {
            export(out, server, share, ShareDirectories.of(share, server.mounts()));
        }
        return out.toString();
    }

    private static void export(StringBuilder out, NfsServer server, Share share, Path path) throws HostException {
        out.append("EXPORT {\n    Export_Id = ").append(share.id()).append(";\n");
        out.append("    Filesystem_Id = ").append(fsid(server.group()));
        out.append('.').append(share.id()).append(";\n");
        out.append("    Path = \"")
                .append(ShareDirectories.plain(share, "path", path.toString()))
                .append("\";\n");
        out.append("    Pseudo = \"/").append(share.name()).append("\";\n");
        out.append("    SecType = sys;\n    Transports = TCP;\n");
        TreeMap<String, String> options = new TreeMap<>(share.options());
        options.remove(NfsLocks.OPTION); // NfsGlobals renders it.
        options.putIfAbsent("Squash", "Root_Squash");
        options.putIfAbsent("Protocols", "3, 4");
        for (Map.Entry<String, String> option : options.entrySet()) {
            ShareDirectories.allowed(share, option.getKey(), OPTIONS);
            out.append("    ").append(option.getKey()).append(" = ");
            out.append(value(share, option.getKey(), option.getValue())).append(";\n");
        }
        String access = share.readOnly() ? "RO" : "RW";
        if (share.clients().isEmpty()) {
            out.append("    Access_Type = ").append(access).append(";\n");
        } else {
            out.append("    Access_Type = None;\n    CLIENT {\n        Clients = ");
            out.append(String.join(", ", ShareDirectories.clients(share)));
            out.append(";\n        Access_Type = ").append(access).append(";\n    }\n");
            // nobody but the agent's own question comes by the group host's loopback
            out.append("    CLIENT {\n        Clients = 127.0.0.1;\n        Access_Type = RO;\n    }\n");
        }
        out.append("    FSAL {\n        Name = VFS;\n    }\n}\n");
    }

    private static String value(Share share, String key, String value) throws HostException {
        if (key.equals("Squash")) {
            return squash(share, value);
        }
        if (key.equals("Protocols") && !value.matches("3|4|3, ?4")) {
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
        return value.matches("[A-Za-z0-9, -]{1,40}");
    }

    /** The group's part of its exports' file-system ids: not zero, and stable for ever. */
    static long fsid(String group) {
        CRC32 sum = new CRC32();
        sum.update(group.getBytes(StandardCharsets.UTF_8));
        return Math.max(1, sum.getValue());
    }

    /** NFSv3 where the share offers it, since NFSv4 waits for the end of grace. */
    static int probeVersion(Share share) {
        return share.options().getOrDefault("Protocols", "3").startsWith("3") ? 3 : 4;
    }
}
