package sfo.ops.share.smb;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/**
 * Keeps clients from the agent's own files, and from the previous versions of closed files. {@link Preload#GUARD_SHARES}
 * does that exactly. A server that cannot rely on the library gets settings that hide more than necessary.
 */
public final class GuardedShares {
    /** The entries of a volume's root that no share of that root serves. {@code own-files.h} has the same names. */
    static final List<String> OWN = Stream.concat(SnapshotRestore.INTERNAL.stream(), Stream.of(Share.LUNS))
            .toList();

    /** A dataset or subvolume anywhere in a share can have these. */
    private static final List<String> NESTED = List.of(".sfo", ".zfs");

    /** The library's list of mount points. A server that release 0.4.0 started has none. */
    private static final String VOLUMES = "volumes";

    private static final String VETO = "veto files";

    private static final Pattern MODULE_OPTION = Pattern.compile("^[^=#]*:");

    private GuardedShares() {}

    /** Prepares a server that is about to start, and whose libraries are unpacked. */
    static void install(Server server, String config, Collection<String> mounts) throws HostException {
        RunFiles.write(server.file(VOLUMES), "");
        update(server, config, mounts);
    }

    /** Call this before the server loads the configuration. */
    static void update(Server server, String config, Collection<String> mounts) throws HostException {
        List<Path> volumes = new ArrayList<>();
        for (String mount : mounts) {
            volumes.add(resolved(mount));
        }
        boolean adopted = isAdopted(server);
        if (!adopted) {
            RunFiles.write(
                    server.file(VOLUMES),
                    volumes.stream().map(volume -> volume + "\n").collect(Collectors.joining()));
        }
        StringBuilder settings = new StringBuilder();
        Map<String, String> sections = SmbConf.sections(config);
        for (var share : ConfChange.parse(config).entrySet()) {
            String path = share.getValue().get("path");
            if (path != null) {
                settings.append('[').append(share.getKey()).append("]\n");
                // Samba forgets the options of a share's modules when the section begins again.
                sections.getOrDefault(share.getKey(), "")
                        .lines()
                        .filter(MODULE_OPTION.asPredicate())
                        .forEach(line -> settings.append(line).append('\n'));
                settings.append(substitute(share.getValue(), resolved(path), volumes, adopted));
            }
        }
        Preload.substituteForGuard(server, settings.toString());
    }

    /** Changes to the substitute settings if the new server has not loaded the library, as AppArmor may prevent. */
    static void verify(GroupServers servers, Server server, String config, Collection<String> mounts)
            throws HostException {
        Path library = server.file(Preload.GUARD_SHARES.file);
        if (Files.exists(library) && !Preload.GUARD_SHARES.isLoadedIn(servers, server)) {
            RunFiles.delete(library);
            update(server, config, mounts);
        }
    }

    /**
     * The lines that override a share's parameters.
     *
     * @param adopted whether to leave the share's Previous Versions and symbolic links to the clients that use them
     */
    private static String substitute(Map<String, String> share, Path directory, List<Path> volumes, boolean adopted) {
        boolean showsRoot = volumes.contains(directory)
                || isIn(directory, volumes, ".snapshots")
                || isIn(directory, volumes, ".zfs");
        List<String> hidden = isIn(directory, volumes, ".sfo") ? List.of("*") : showsRoot ? OWN : NESTED;
        StringBuilder out = new StringBuilder();
        SmbConf.line(out, VETO, "/" + String.join("/", hidden) + "/" + share.getOrDefault(VETO, ""));
        if (showsRoot) {
            // Otherwise a user's own hidden "luns" would be deleted with a parent that looks empty.
            SmbConf.line(out, "delete veto files", "no");
        }
        if (!adopted) {
            // The share's own modules, without the one for Previous Versions.
            SmbConf.line(out, SmbModules.MODULES, share.getOrDefault(SmbModules.MODULES, ""));
            if (showsRoot) {
                SmbConf.line(out, "follow symlinks", "no");
            }
        }
        return out.toString();
    }

    private static boolean isIn(Path directory, List<Path> volumes, String name) {
        return volumes.stream().anyMatch(volume -> directory.startsWith(volume.resolve(name)));
    }

    /** Resolves symbolic links. The path need not exist. */
    private static Path resolved(String path) throws HostException {
        return Io.TERSE.get(
                "cannot resolve " + path,
                () -> Path.of(path).toFile().getCanonicalFile().toPath());
    }

    private static boolean isAdopted(Server server) {
        return !Files.exists(server.file(VOLUMES));
    }

    /** Whether the server runs, and an earlier release started it. */
    public static boolean runsAdopted(GroupServers servers, Server server) throws HostException {
        return Files.exists(server.file(SmbServerAdapter.LOADED))
                && isAdopted(server)
                && !servers.processes(server).isEmpty();
    }

    /**
     * Reports a running server that an earlier release started.
     *
     * @param members how many appliances can serve the group
     */
    public static Optional<Reason> finding(GroupServers servers, Server server, int members) throws HostException {
        if (!runsAdopted(servers, server)) {
            return Optional.empty();
        }
        return Optional.of(ReasonCode.SHARE_EXPOSED.warns(
                "An earlier release started the SMB server of group " + server.group()
                        + ". Anonymous clients may learn user names, Previous Versions ignore later restrictions, and a"
                        + " share of a volume's root may serve luns and .snapshots.",
                "to start a new server, run: sfo move " + server.group() + (members > 2 ? " --to APPLIANCE" : "")));
    }
}
