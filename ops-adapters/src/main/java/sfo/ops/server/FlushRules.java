package sfo.ops.server;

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
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.ServerConfig.Libraries;
import sfo.protocol.model.Durability;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;

/**
 * Tells the {@link Preload#SYNC_CHANGES} library which directories are exempt from flushing every change. The library
 * reads the rules from a file; see {@code flush-rules.h}.
 *
 * @param strict the directories that are flushed even where they overlap an exempt one
 */
public record FlushRules(List<String> exempt, List<String> strict) {
    private static final FlushRules FLUSH_ALL = new FlushRules(List.of(), List.of());

    /** @param state the directory of the server's own records, which are always flushed */
    public static FlushRules of(
            Optional<ServerSettings> settings, List<Share> shares, Map<String, String> mounts, String state)
            throws HostException {
        if (Libraries.of(settings, shares) != Libraries.SYNCED) {
            return FLUSH_ALL;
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
            return FLUSH_ALL;
        }
        Set<Path> strict = new TreeSet<>(Set.of(Path.of(state)));
        for (Share share : shares) {
            if (share.allowsChanges() && Durability.of(share, group) == Durability.STRICT) {
                strict.add(ShareDirectories.of(share, mounts));
            }
        }
        return new FlushRules(
                exempt.stream().map(Path::toString).toList(),
                strict.stream().map(Path::toString).toList());
    }

    /**
     * Prepares for other rules: makes the server flush everything, and syncs the volumes that may have unflushed changes.
     * This keeps every share at least as durable during the switch as under the old or the new rules.
     */
    void suspend(Exec exec, Server server, Collection<String> mounts, Call call) throws HostException {
        if (exempt.isEmpty()) {
            return;
        }
        FLUSH_ALL.install(server);
        for (String mount : mounts) {
            if (exempt.stream().anyMatch(directory -> Path.of(directory).startsWith(mount))) {
                exec.need(call, "sync", "--file-system", mount);
            }
        }
    }

    /** The rules take effect with the next file change. The server's runtime files, such as logs, are exempt too. */
    void install(Server server) throws HostException {
        Set<Path> unflushed = new TreeSet<>(Set.of(resolved(server.folder())));
        for (String directory : exempt) {
            unflushed.add(resolved(Path.of(directory)));
        }
        StringBuilder out = new StringBuilder();
        unflushed.forEach(directory -> out.append('-').append(directory).append("/\n"));
        for (String directory : strict) {
            Path flushed = resolved(Path.of(directory));
            // List a strict directory only if it overlaps an exempt one. This keeps the file short, because the library
            // reads it for each change.
            if (unflushed.stream().anyMatch(other -> other.startsWith(flushed) || flushed.startsWith(other))) {
                out.append('+').append(flushed).append("/\n");
            }
        }
        RunFiles.write(server.file("flush-rules"), out.toString());
    }

    /**
     * The path with symbolic links resolved, as the kernel reports it for an open file. Tolerates a missing directory,
     * because a rollback may name one that no longer exists.
     */
    private static Path resolved(Path directory) throws HostException {
        Path parent = directory.getParent();
        return Io.TYPED.get(
                "cannot resolve " + directory,
                () -> parent == null || Files.exists(directory)
                        ? directory.toRealPath()
                        : resolved(parent).resolve(directory.getFileName()));
    }
}
