package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Decides whether a group serves NFSv3 locks (NLM). They are enabled by the group's settings or by an option on any
 * export. The option affects all exports, because a server has only one lock manager.
 */
public final class NfsLocks {
    public static final String OPTION = "Enable_NLM";

    private NfsLocks() {}

    /** @throws HostException if a value is not a Boolean */
    public static boolean enabled(NfsServer server) throws HostException {
        return enabled(server.shares())
                || server.settings().filter(ServerSettings::nfs3Locks).isPresent();
    }

    /** @throws HostException if a value is not a Boolean */
    public static boolean enabled(List<Share> shares) throws HostException {
        boolean enabled = false;
        for (Share share : shares) {
            enabled |= enabled(share);
        }
        return enabled;
    }

    /** @throws HostException if the value is not a Boolean */
    static boolean enabled(Share share) throws HostException {
        String value = share.options().getOrDefault(OPTION, "false");
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on" -> true;
            case "false", "no", "off" -> false;
            default ->
                throw new HostException(
                        "share " + share.name() + ", " + OPTION + " = '" + value + "': expected true or false");
        };
    }

    /** Whether clients rely on NFSv3 locks. If they do, the server may start only if it can write its lock records. */
    public static boolean areNeeded(NfsServer server) throws HostException {
        Path monitored = Path.of(server.state(), "statd/current/sm");
        return enabled(server.shares())
                || (enabled(server)
                        && Files.isDirectory(monitored)
                        && !RunFiles.list(monitored).isEmpty());
    }
}
