package sfo.ops.share.nfs;

import java.util.List;
import java.util.Locale;
import sfo.ops.api.HostException;
import sfo.protocol.model.Share;

/**
 * The export option that turns on NFSv3 locks (NLM). A server has one lock manager, so the option on any export applies to the
 * whole group. It is off by default because it lengthens the grace period; see {@link NfsGlobals#SHORTEST_GRACE}.
 */
public final class NfsLocks {
    public static final String OPTION = "Enable_NLM";

    private NfsLocks() {}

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
