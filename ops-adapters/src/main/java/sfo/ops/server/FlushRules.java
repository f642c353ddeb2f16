package sfo.ops.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers.Server;
import sfo.protocol.model.Durability;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;

/**
 * Tells the {@link Preload#SYNC_CHANGES} library which directories are exempt from flushing every change. The rules are
 * stored as comments in the server's configuration, so that they are compared and rolled back with it. The library
 * reads them from a separate file; see {@code flush-rules.h}.
 */
public final class FlushRules {
    private static final String FILE = "flush-rules";
    private static final String COMMENT = "# Flush rule: ";
    private static final char EXEMPT = '-';
    private static final char STRICT = '+';

    private FlushRules() {}

    /** The comment line that tells a server's start which libraries to load. */
    public static String librariesOf(Optional<ServerSettings> settings, List<Share> shares) {
        if (settings.filter(ServerSettings::unmodified).isPresent()) {
            return Preload.UNMODIFIED;
        }
        return needLibrary(settings, shares) ? Preload.SYNCED : "";
    }

    /** @param settings empty if release 0.1.0 made the plan */
    private static boolean needLibrary(Optional<ServerSettings> settings, List<Share> shares) {
        return settings.filter(group -> !group.unmodified())
                .filter(group -> !group.relaxed()
                        || shares.stream().anyMatch(share -> Durability.of(share, group) == Durability.STRICT))
                .isPresent();
    }

    /**
     * The comment lines; none if every change is flushed.
     *
     * @param state the directory of the server's own records, which are always flushed
     */
    public static String render(
            Optional<ServerSettings> settings, List<Share> shares, Map<String, String> mounts, String state)
            throws HostException {
        if (!needLibrary(settings, shares)) {
            return "";
        }
        ServerSettings group = settings.orElseThrow();
        Set<Path> exempt = new TreeSet<>();
        if (group.durability() == Durability.STRICT) {
            for (Share share : shares) {
                if (Durability.of(share, group) != Durability.STRICT) {
                    exempt.add(ShareDirectories.of(share, mounts));
                }
            }
        } else {
            mounts.values().forEach(mount -> exempt.add(Path.of(mount)));
        }
        if (exempt.isEmpty()) {
            return "";
        }
        Set<Path> strict = new TreeSet<>(Set.of(Path.of(state)));
        for (Share share : shares) {
            if (share.allowsChanges() && Durability.of(share, group) == Durability.STRICT) {
                strict.add(ShareDirectories.of(share, mounts));
            }
        }
        StringBuilder out = new StringBuilder();
        exempt.forEach(directory -> out.append(COMMENT + EXEMPT + directory + "/\n"));
        strict.forEach(directory -> out.append(COMMENT + STRICT + directory + "/\n"));
        return out.toString();
    }

    /** Whether the running server has the library of an earlier release, which would ignore the configuration's rules. */
    public static boolean needRestart(Server server, String config) {
        return !Files.exists(server.file(FILE)) && !directories(config, EXEMPT).isEmpty();
    }

    /**
     * Prepares for new rules: makes the server flush everything, and syncs the volumes that may have unflushed changes.
     * This keeps every share at least as durable during the switch as under the old or the new rules.
     */
    public static void suspend(
            Exec exec, Server server, String loaded, String config, Collection<String> mounts, Call call)
            throws HostException {
        List<Path> exempt = directories(loaded, EXEMPT);
        if (exempt.isEmpty()
                || (exempt.equals(directories(config, EXEMPT))
                        && directories(loaded, STRICT).equals(directories(config, STRICT)))) {
            return;
        }
        update(server, "");
        for (String mount : mounts) {
            if (exempt.stream().anyMatch(directory -> directory.startsWith(mount))) {
                exec.need(call, "sync", "--file-system", mount);
            }
        }
    }

    /** Applies the configuration's rules to a running server. They take effect with the next file change. */
    public static void update(Server server, String config) throws HostException {
        if (Files.exists(server.file(FILE))) {
            install(server, config);
        }
    }

    /** Writes the rules for a server that is about to start. Its runtime files, such as logs, are exempt too. */
    public static void install(Server server, String config) throws HostException {
        Set<Path> exempt = new TreeSet<>(Set.of(resolved(server.folder())));
        for (Path directory : directories(config, EXEMPT)) {
            exempt.add(resolved(directory));
        }
        StringBuilder out = new StringBuilder();
        exempt.forEach(directory -> out.append(EXEMPT).append(directory).append("/\n"));
        for (Path directory : directories(config, STRICT)) {
            Path strict = resolved(directory);
            // List a strict directory only if it overlaps an exempt one. This keeps the file short, because the library
            // reads it for each change.
            if (exempt.stream().anyMatch(other -> other.startsWith(strict) || strict.startsWith(other))) {
                out.append(STRICT).append(strict).append("/\n");
            }
        }
        RunFiles.write(server.file(FILE), out.toString());
    }

    private static List<Path> directories(String config, char kind) {
        String prefix = COMMENT + kind;
        return config.lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> Path.of(line.substring(prefix.length())))
                .toList();
    }

    /**
     * The path with symbolic links resolved, as the kernel reports it for an open file. Tolerates a missing directory,
     * because a rollback may name one that no longer exists.
     */
    private static Path resolved(Path directory) throws HostException {
        Path parent = directory.getParent();
        try {
            return parent == null || Files.exists(directory)
                    ? directory.toRealPath()
                    : resolved(parent).resolve(directory.getFileName());
        } catch (IOException e) {
            throw new HostException("cannot resolve " + directory + ": " + e, e);
        }
    }
}
