package sfo.ops.share.smb;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import sfo.ops.api.HostException;
import sfo.ops.server.FlushRules;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ServerConfig;
import sfo.ops.server.ServerConfig.Libraries;
import sfo.ops.server.ServerConfig.Options;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.Durability;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Renders a group's smb.conf. The same server definition produces the same text on every host, except for the agent's
 * run directory, and for Previous Versions on a host that lacks the module.
 */
public final class SmbConf {
    /** Samba's special section that gives each user a personal share, named after the user. */
    public static final String HOMES = "homes";

    static final String WORKGROUP = "WORKGROUP";

    /**
     * Disables directory leases. Samba has this setting only for the whole server, and applies it to the next open
     * after a reload.
     */
    static final String NO_DIRECTORY_LEASES = "    smb3 directory leases = no\n";

    private static final Pattern RESERVED = Pattern.compile("(?i)globals?|printers|ipc\\$");

    private static final Pattern CONNECTION_SETTING = Pattern.compile(
            "(?m)^ +(server min protocol|map to guest|restrict anonymous|include|netbios aliases|log level|debug syslog format|max log size|"
                    + UserFolders.REPAIRED_BIN + ") = .*\n");

    private SmbConf() {}

    /**
     * Removes the settings that affect only new connections. They need no restart, and a server of an earlier release may
     * keep its own values until its next change.
     */
    static String withoutConnectionSettings(String config) {
        return CONNECTION_SETTING.matcher(config).replaceAll("");
    }

    static ServerConfig config(SmbServer server, Path folder) throws HostException {
        return new ServerConfig(
                render(server, folder),
                new Options(
                        Libraries.of(server.settings(), server.shares()),
                        Optional.empty(),
                        FlushRules.of(server.settings(), server.shares(), server.mounts(), server.state())));
    }

    /**
     * Renders the configuration. Unless a share has client durability, every write is flushed, either by
     * {@link Preload#SYNC_CHANGES} or by {@code sync always}. A share that is also exported over NFS grants no leases,
     * because Samba would not break them when an NFS client accesses the file.
     *
     * @param folder the server's runtime directory
     */
    public static String render(SmbServer server, Path folder) throws HostException {
        return render(server, folder, InstalledModules.has(PreviousVersions.MODULE));
    }

    /**
     * @param previousVersions whether the shadow_copy2 module is installed. Samba refuses a share that loads a missing
     *     module
     */
    static String render(SmbServer server, Path folder, boolean previousVersions) throws HostException {
        ShareDirectories.distinct(server.shares());
        for (Share share : server.shares()) {
            check(share);
        }
        StringBuilder out = new StringBuilder();
        out.append("# Made by simple-failover for group ").append(server.group());
        out.append("; changes are lost. See: sfo share\n");

        out.append("[global]\n");
        Map<String, Object> global = new LinkedHashMap<>();
        global.put("netbios name", netbiosName(server.group()));
        ServerSettings settings = server.settings().orElse(ServerSettings.DEFAULT.withRelaxed(true));
        if (!settings.names().isEmpty()) {
            // The main name stays, because the server's SID and its account in a domain belong to it.
            global.put("netbios aliases", String.join(" ", settings.names()));
        }
        global.put("workgroup", WORKGROUP);
        global.put("server role", "standalone server");
        global.put("server string", server.group());
        global.put("server min protocol", "SMB2_02");
        global.put("disable netbios", "yes");
        global.put("smb ports", "445");
        boolean guests = server.shares().stream().anyMatch(Share::guest);
        // Windows reaches a guest share by logging on under its own user's name, which the server does not know.
        global.put("map to guest", guests ? "Bad User" : "Never");
        // Level 1 would keep guests from listing the shares, so guard-shares.so hides the users from them instead.
        global.put("restrict anonymous", guests ? "0" : "2");
        global.put("sync always", settings.relaxed() || settings.unmodified() ? "yes" : "no");
        global.put("include", folder.resolve(Preload.UNPROVED));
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
        global.putAll(AuditLog.settings());
        server.domain().map(DomainMember::settings).ifPresent(global::putAll);
        global.putAll(serverWide(server.shares()));

        global.forEach((key, value) -> line(out, key, value));
        if (!server.mixed().isEmpty() && InstalledModules.hasDirectoryLeases()) {
            out.append(NO_DIRECTORY_LEASES);
        }

        boolean persistent = PersistentHandles.areUsedFor(server.shares());
        out.append(persistent ? PersistentHandles.GLOBAL : "");
        Set<String> mixed = Set.copyOf(server.mixed());
        if (previousVersions) {
            out.append(PreviousVersions.renderGlobal(server.shares()));
        }
        List<Share> sorted = server.shares().stream()
                .sorted(Comparator.comparing(Share::name))
                .map(share -> PersistentHandles.asServed(share, persistent))
                .toList();
        for (Share share : sorted) {
            String path = path(share, server.mounts());
            Share served = AuditLog.asServed(UserFolders.asServed(share), OfficeShares.isAudited(share));
            share(out, served, path);
            out.append(UserFolders.render(share, path, folder));
            if (settings.unmodified()
                    ? Durability.of(share, settings) == Durability.CLIENT
                    : settings.relaxed() && Durability.setOn(share).isPresent()) {
                line(out, "sync always", "no");
            }
            if (mixed.contains(share.name())) {
                line(out, "oplocks", "no");
                line(out, "level2 oplocks", "no");
            }
            if (previousVersions) {
                out.append(PreviousVersions.render(
                        served, Objects.requireNonNull(server.mounts().get(share.volume()))));
            }
        }
        // This comes last, because the file overrides parameters of the shares above.
        line(out, "include", folder.resolve(Preload.UNGUARDED));
        return out.toString();
    }

    /**
     * Whether this section name has a special meaning to Samba. Spaces are removed first, because Samba ignores them in
     * "global".
     */
    public static boolean isReserved(String name) {
        return RESERVED.matcher(name.replace(" ", "")).matches();
    }

    private static void check(Share share) throws HostException {
        if (isReserved(share.name())) {
            throw new HostException("share " + share.name() + ": this name is reserved by Samba; choose another name");
        }
        if (share.guest() && share.isPerUser()) {
            throw new HostException(
                    "share " + share.name()
                            + ": guests have no directory of their own; remove --guest, or use another name and a path without variables");
        }
        SmbOptions.check(UserFolders.asServed(share));
    }

    /** The options of shares that Samba reads from [global] only. */
    private static Map<String, String> serverWide(List<Share> shares) throws HostException {
        Map<String, String> settings = new TreeMap<>();
        for (Share share : shares) {
            for (String key : SmbOptions.SERVER_WIDE) {
                String value = share.options().get(key);
                String other = value == null ? null : settings.putIfAbsent(key, value);
                if (other != null && !other.equalsIgnoreCase(value)) {
                    throw new HostException("share " + share.name() + ", " + key + " = '" + value + "': expected '"
                            + other + "', as on the group's other shares; this option applies to the whole server");
                }
            }
        }
        return settings;
    }

    private static String path(Share share, Map<String, String> mounts) throws HostException {
        try {
            Names.smbPath(share.path());
        } catch (Invalid e) {
            throw new HostException("share " + share.name() + ": " + e.getMessage(), e);
        }
        Path fixed = ShareDirectories.of(share, mounts);
        String variable = share.path().isEmpty()
                ? ""
                : share.path().substring(share.directory().length());
        String path = fixed + variable;
        if (!SmbOptions.isOneLine(path)) {
            throw new HostException(
                    "share " + share.name() + ", path = '" + path + "': expected " + SmbOptions.ONE_LINE);
        }
        return path;
    }

    private static void share(StringBuilder out, Share share, String path) throws HostException {
        out.append("\n[").append(share.name()).append("]\n");
        line(out, "path", path);
        line(out, "read only", share.readOnly() ? "yes" : "no");
        line(out, "guest ok", share.guest() ? "yes" : "no");
        if (!share.clients().isEmpty()) {
            line(out, "hosts allow", String.join(" ", ShareDirectories.clients(share)));
        }
        new TreeMap<>(share.options()).forEach((key, value) -> {
            if (!SmbOptions.SERVER_WIDE.contains(key)
                    && !key.equals(SmbModules.PREVIOUS_VERSIONS)
                    && !key.equals(Durability.OPTION)) {
                line(out, key, value);
            }
        });
    }

    /** Creates the directories on the volume that {@link #render} refers to. */
    public static void makeState(Path state) throws HostException {
        RunFiles.folder(state.resolve("private"), "rwx------");
        RunFiles.folder(state.resolve("state"), "rwxr-xr-x");
    }

    /** Writes smb.conf, and creates the runtime directories that it refers to. */
    static void write(Server server, String config) throws HostException {
        for (String name : List.of("lock", "cache", "pid", "ncalrpc")) {
            RunFiles.folder(server.file(name), "rwxr-xr-x");
        }
        RunFiles.write(server.file("smb.conf"), config);
    }

    static void line(StringBuilder out, String key, Object value) {
        out.append("    ").append(key).append(" = ").append(value).append('\n');
    }

    /**
     * The server's NetBIOS name, under which its SID is stored. It has at most 15 characters from A-Z, 0-9 and
     * {@code -}, never changes for a group, and differs for long names with a common prefix.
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

    /** Splits a rendered configuration into its sections by name, including {@code global}. */
    public static Map<String, String> sections(String text) {
        Map<String, String> found = new LinkedHashMap<>();
        String name = "";
        List<String> lines = new ArrayList<>();
        for (String line : text.lines().toList()) {
            if (line.startsWith("[") && line.length() > 1) {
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
