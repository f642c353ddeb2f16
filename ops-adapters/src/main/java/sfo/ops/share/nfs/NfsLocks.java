package sfo.ops.share.nfs;

import java.util.List;
import java.util.Locale;
import sfo.ops.api.HostException;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Whether a group serves NFSv3 locks (NLM). Its settings turn them on, and so does an option on any of its exports, because a
 * server has one lock manager.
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
}
