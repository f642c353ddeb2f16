package sfo.protocol.model;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Which addresses a share admits if it lists no clients. A share with neither admits every address, which only a share
 * with passwords, an imported one, or one from before release 0.5.0 does.
 */
public final class Audience {
    public static final String OPTION = "audience";
    /** The networks of the failover interfaces, whatever they are at the time. */
    public static final String LOCAL = "local";

    public static final String EVERYONE = "everyone";

    private Audience() {}

    public static Optional<String> of(Share share) {
        return Optional.ofNullable(share.options().get(OPTION));
    }

    public static boolean isStated(Share share) {
        return !share.clients().isEmpty() || of(share).isPresent();
    }

    /** @throws Invalid if the option is malformed, or stands beside a list of clients */
    public static void check(Share share) {
        of(share).ifPresent(value -> {
            if (!List.of(LOCAL, EVERYONE).contains(value)) {
                throw new Invalid(OPTION, value, LOCAL + " or " + EVERYONE);
            }
            if (!share.clients().isEmpty()) {
                throw new Invalid(OPTION, value, "either a list of clients or " + value + ", not both");
            }
        });
    }

    /** The networks of the group's failover interfaces. */
    public static List<String> localNetworks(GroupDefinition group) {
        return group.interfaces().stream()
                .flatMap(slot -> slot.addresses().stream())
                .map(address -> address.network().toString())
                .distinct()
                .toList();
    }

    /** The options that admit these networks, for a hint. */
    public static String localOptions(GroupDefinition group) {
        return "--client " + String.join(" --client ", localNetworks(group));
    }

    /** The share with its audience as a list of clients. */
    static Share resolved(Share share, List<String> localNetworks) {
        if (of(share).isEmpty()) {
            return share;
        }
        Map<String, String> options = new TreeMap<>(share.options());
        return share.withClients(LOCAL.equals(options.remove(OPTION)) ? localNetworks : List.of())
                .withOptions(options);
    }
}
