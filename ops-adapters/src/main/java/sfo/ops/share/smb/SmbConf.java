package sfo.ops.share.smb;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShareOptions;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Renders a group's smb.conf. The same server definition produces the same text on every host, except for the agent's
 * run directory.
 */
public final class SmbConf {
    /** Settings of a share that can't reach beyond it: no commands, no modules, no other paths. */
    public static final Set<String> OPTIONS = Stream.concat(
                    ShareOptions.ADDED_AFTER_FIRST_RELEASE.stream(),
                    Stream.of(
                            "access based share enum",
                            "browseable",
                            "case sensitive",
                            "comment",
                            "create mask",
                            "directory mask",
                            "force create mode",
                            "force directory mode",
                            "force group",
                            "force user",
                            "guest only",
                            "hide dot files",
                            "hide unreadable",
                            "hosts deny",
                            "inherit acls",
                            "inherit owner",
                            "inherit permissions",
                            "invalid users",
                            "level2 oplocks",
                            "map acl inherit",
                            "max connections",
                            "oplocks",
                            "read list",
                            "smb encrypt",
                            "store dos attributes",
                            "strict locking",
                            "valid users",
                            "veto files",
                            "write list"))
            .collect(Collectors.toUnmodifiableSet());

    /** Names that mean something else than a share to Samba. */
    public static final Set<String> RESERVED = Set.of("global", "homes", "printers", "ipc");

    private SmbConf() {}

    /**
     * {@code sync always}: an acknowledged write is on the mirror, also for clients that never ask for a flush; without
     * it a copied file was empty after a power cut. {@code kernel oplocks} are off since nothing on this host but this
     * server touches the folders; leases are per file and end with the session, which does not survive a failover.
     *
     * @param folder the server's own folder, for what does not outlive it
     */
    public static String render(SmbServer server, Path folder) throws HostException {
        ShareDirectories.distinct(server.shares());
        StringBuilder out = new StringBuilder();
        out.append("# Made by simple-failover for group ").append(server.group());
        out.append("; changes are lost. See: sfo share\n[global]\n");
        Map<String, Object> global = new LinkedHashMap<>();
        global.put("netbios name", netbiosName(server.group()));
        global.put("workgroup", "WORKGROUP");
        global.put("server role", "standalone server");
        global.put("server string", server.group());
        global.put("server min protocol", "SMB2");
        global.put("disable netbios", "yes");
        global.put("smb ports", "445");
        global.put("map to guest", "Bad User");
        global.put("sync always", "yes");
        global.put("strict sync", "yes");
        global.put("kernel oplocks", "no");
        global.put("load printers", "no");
        global.put("printcap name", "/dev/null");
        global.put("printing", "bsd");
        global.put("disable spoolss", "yes");
        global.put("usershare max shares", "0");
        global.put("private dir", server.state() + "/private");
        global.put("state directory", server.state() + "/state");
        for (String name : List.of("lock", "cache", "pid")) {
            global.put(name + " directory", folder.resolve(name));
        }
        global.put("ncalrpc dir", folder.resolve("ncalrpc"));
        global.put("log file", folder.resolve("smbd.log"));
        global.put("max log size", "4096");
        server.domain().map(DomainMember::settings).ifPresent(global::putAll);
        global.forEach((key, value) -> line(out, key, value));
        List<Share> sorted = server.shares().stream()
                .sorted(Comparator.comparing(Share::name))
                .toList();
        for (Share share : sorted) {
            share(out, share, ShareDirectories.of(share, server.mounts()));
        }
        return out.toString();
    }

    private static void share(StringBuilder out, Share share, Path path) throws HostException {
        if (RESERVED.contains(share.name().toLowerCase(Locale.ROOT))) {
            throw new HostException("share " + share.name() + ": this name is reserved by Samba; choose another name");
        }
        out.append("\n[").append(share.name()).append("]\n");
        line(out, "path", ShareDirectories.plain(share, "path", path.toString()));
        line(out, "read only", share.readOnly() ? "yes" : "no");
        line(out, "guest ok", share.guest() ? "yes" : "no");
        if (!share.clients().isEmpty()) {
            line(out, "hosts allow", String.join(" ", ShareDirectories.clients(share)));
        }
        for (Map.Entry<String, String> option : new TreeMap<>(share.options()).entrySet()) {
            ShareDirectories.allowed(share, option.getKey(), OPTIONS);
            String value = option.getValue();
            line(
                    out,
                    option.getKey(),
                    isAccounts(option.getKey(), value) ? value : ShareDirectories.plain(share, option.getKey(), value));
        }
    }

    /** Names such as {@code @"CORP\domain users"} have what no other value may; a backslash at the end would take in the next line. */
    public static boolean isAccounts(String key, String value) {
        return key.matches("(in)?valid users|(read|write) list|force (user|group)")
                && ShareDirectories.isPlain(value.replaceAll("\"|\\\\(?=[\\p{L}\\d_])", "-"));
    }

    /** The folders that {@link #render} names on the volume. */
    public static void makeState(Path state) throws HostException {
        RunFiles.folder(state.resolve("private"), "rwx------");
        RunFiles.folder(state.resolve("state"), "rwxr-xr-x");
    }

    /** With the folders that it names beside itself. */
    static void write(Server server, String config) throws HostException {
        for (String name : List.of("lock", "cache", "pid", "ncalrpc")) {
            RunFiles.folder(server.file(name), "rwxr-xr-x");
        }
        RunFiles.write(server.file("smb.conf"), config);
    }

    private static void line(StringBuilder out, String key, Object value) {
        out.append("    ").append(key).append(" = ").append(value).append('\n');
    }

    /**
     * What clients know the server as, and what its SID is kept under: at most 15 of A-Z, 0-9 and {@code -}, stable per
     * group, and different for two long names that begin alike.
     */
    static String netbiosName(String group) {
        String name = group.toUpperCase(Locale.ROOT).replace('_', '-');
        if (name.length() <= 15 && name.equals(group.toUpperCase(Locale.ROOT))) {
            return name;
        }
        CRC32 sum = new CRC32();
        sum.update(group.getBytes(StandardCharsets.UTF_8));
        String tail = String.format("-%04X", sum.getValue() & 0xffff);
        return name.substring(0, Math.min(10, name.length())) + tail;
    }

    /** The sections of a rendered text by name, as text; {@code global} is one of them. */
    public static Map<String, String> sections(String text) {
        Map<String, String> found = new LinkedHashMap<>();
        String name = "";
        List<String> lines = new ArrayList<>();
        for (String line : text.lines().toList()) {
            if (line.startsWith("[")) {
                found.put(name, String.join("\n", lines).strip());
                name = line.substring(1, line.length() - 1);
                lines.clear();
            } else {
                lines.add(line);
            }
        }
        found.put(name, String.join("\n", lines).strip());
        found.remove("");
        return found;
    }
}
