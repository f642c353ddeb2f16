package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * An iSCSI target. Either {@code initiators} or {@code clients} restricts logins; if both are empty, anyone can log in.
 * The two lists cannot be combined, because some server versions require a login to match both, while others accept a
 * match in either.
 *
 * @param name the name in commands, unique within the group
 * @param iqn the name for initiators, unique within the group
 * @param id the server's target ID; stable, and unique within the group
 * @param initiators initiator names (IQN, EUI or NAA)
 * @param clients addresses or networks
 * @param chapUser unique within the group; the secret is stored only on the LUNs' volumes
 * @param everyone whether the administrator has asked for a target without any restriction
 */
public record IscsiTarget(
        String name,
        String iqn,
        int id,
        List<Lun> luns,
        List<String> initiators,
        List<String> clients,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> chapUser,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean everyone) {
    /** Creates a target without CHAP. */
    public IscsiTarget(String name, String iqn, int id, List<Lun> luns, List<String> initiators, List<String> clients) {
        this(name, iqn, id, luns, initiators, clients, Optional.empty(), false);
    }

    /** A CHAP user name must also be safe as a file name. */
    private static final Pattern USER = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._:@-]{0,199}");

    private static final int LONGEST = 223;
    private static final Pattern IQN =
            Pattern.compile("iqn\\.\\d{4}-(0[1-9]|1[0-2])\\.[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:[a-z0-9.:-]+)?");
    private static final Pattern OTHER = Pattern.compile("eui\\.[0-9A-Fa-f]{16}|naa\\.([0-9A-Fa-f]{16}){1,2}");
    /** The IQN naming authority: the reserved domain .internal, and the month of its reservation. */
    private static final String AUTHORITY = "iqn.2024-07.internal.simple-failover";

    public IscsiTarget {
        Names.name("target", name);
        iqn(iqn);
        if (id < 1 || id > 32767) {
            throw new Invalid("id", id, "1 to 32767");
        }
        Set<Integer> numbers = new HashSet<>();
        for (Lun lun : luns) {
            if (!numbers.add(lun.number())) {
                throw new Invalid("LUN", lun.number(), "a number that target " + name + " does not already use");
            }
        }
        initiators.forEach(IscsiTarget::initiator);
        clients.forEach(Cidr::client);
        clients = Cidr.withPrefixLengths(clients);
        chapUser.ifPresent(IscsiTarget::user);
        everyone &= initiators.isEmpty() && clients.isEmpty() && chapUser.isEmpty();
        if (!initiators.isEmpty() && !clients.isEmpty()) {
            throw Invalid.of(
                    "clients",
                    "target " + name,
                    String.join(", ", clients),
                    "initiator names or client addresses, not both; clear one list with --every-initiator or --everyone");
        }
    }

    /** Whether every host that reaches the address can log in. */
    public boolean admitsAll() {
        return initiators.isEmpty() && clients.isEmpty() && chapUser.isEmpty();
    }

    public IscsiTarget withLuns(List<Lun> changed) {
        return new IscsiTarget(name, iqn, id, changed, initiators, clients, chapUser, everyone);
    }

    /** @throws Invalid unless {@code text} can be a CHAP user's name */
    public static String user(String text) {
        if (!USER.matcher(text).matches()) {
            throw new Invalid("CHAP user", text, "up to 200 letters, digits and . _ : @ -, such as esx-1");
        }
        return text;
    }

    /** The default IQN. Underscores are replaced, because an IQN cannot contain them. */
    public static String iqn(String group, String name) {
        return AUTHORITY + ":" + (group + ":" + name).replace('_', '-');
    }

    /** @throws Invalid unless {@code text} is a target's iSCSI qualified name (RFC 7143), in lower case */
    public static String iqn(String text) {
        if (text.length() > LONGEST || !IQN.matcher(text).matches()) {
            throw new Invalid(
                    "IQN",
                    text,
                    "iqn.YEAR-MONTH.DOMAIN:NAME in lower case, such as iqn.2024-07.internal.example:disk1");
        }
        return text;
    }

    /** @throws Invalid unless {@code text} is an initiator's name: an IQN, {@code eui.} or {@code naa.} */
    public static String initiator(String text) {
        if (text.length() > LONGEST
                || !(IQN.matcher(text).matches() || OTHER.matcher(text).matches())) {
            throw new Invalid(
                    "initiator", text, "an iSCSI initiator name, such as iqn.1993-08.org.debian:01:0123456789ab");
        }
        return text;
    }
}
