package sfo.ops.server;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers.Server;
import sfo.protocol.json.Json;
import sfo.protocol.model.Durability;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;

/**
 * All that decides how Samba or NFS-Ganesha behaves. Both parts are compared, checkpointed and rolled back together.
 *
 * @param text the server's own configuration file
 */
public record ServerConfig(String text, Options options) {
    /** The name of the fact, and of the server's file, that hold the options in effect as JSON. */
    private static final String OPTIONS = "options";

    private static final String TEXT = "config";

    /** The libraries that a server starts with. Checkpoints store these names. */
    public enum Libraries {
        UNMODIFIED,
        /** All but {@link Preload#SYNC_CHANGES}. */
        UNSYNCED,
        SYNCED;

        /** @param settings empty if release 0.1.0 made the plan */
        public static Libraries of(Optional<ServerSettings> settings, List<Share> shares) {
            if (settings.isEmpty()) {
                return UNSYNCED;
            }
            ServerSettings group = settings.get();
            if (group.unmodified()) {
                return UNMODIFIED;
            }
            boolean anyStrict = shares.stream().anyMatch(share -> Durability.of(share, group) == Durability.STRICT);
            return !group.relaxed() || anyStrict ? SYNCED : UNSYNCED;
        }
    }

    /**
     * What the server's own file cannot express. Checkpoints store this record.
     *
     * @param nfsLease in seconds; empty for Samba, and if release 0.1.0 made the plan
     */
    public record Options(Libraries libraries, Optional<Integer> nfsLease, FlushRules flushRules) {}

    /** Joins a configuration file of the server with the options that are in effect. */
    public static ServerConfig of(Server server, String text) throws HostException {
        try {
            return of(text, RunFiles.read(server.file(OPTIONS)));
        } catch (UncheckedIOException e) {
            throw new HostException("cannot read " + server.file(OPTIONS) + ": " + e.getMessage(), e);
        }
    }

    public static ServerConfig of(Facts facts) {
        return of(facts.get(TEXT), facts.get(OPTIONS));
    }

    private static ServerConfig of(String text, String options) {
        return new ServerConfig(
                CommentedOptions.removeFrom(text),
                options.isEmpty() ? CommentedOptions.of(text) : Json.read(options, Options.class));
    }

    public Facts facts() {
        return Facts.of(TEXT, text, OPTIONS, Json.text(options));
    }

    /** Whether the options differ in what a server reads only when it starts. */
    public boolean needsRestartFor(ServerConfig next) {
        return options.libraries != next.options.libraries || !options.nfsLease.equals(next.options.nfsLease);
    }

    /** Prepares the server that has loaded this configuration for the next one. Call this before any file changes. */
    public void prepareFor(ServerConfig next, Exec exec, Server server, Collection<String> mounts, Call call)
            throws HostException {
        if (!text.isEmpty() && !Files.exists(server.file(OPTIONS))) {
            // Release 0.4.0 started the server. Its options would be lost with its comments if the change is
            // interrupted.
            record(server);
        }
        if (!options.flushRules.equals(next.options.flushRules)) {
            options.flushRules.suspend(exec, server, mounts, call);
        }
    }

    /** Puts the options into effect, for a server that is about to start or has loaded the text. */
    public void installOptions(Server server) throws HostException {
        options.flushRules.install(server);
        record(server);
    }

    private void record(Server server) throws HostException {
        RunFiles.write(server.file(OPTIONS), Json.text(options));
    }
}
