package sfo.ops.share.importer;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Invalid;

/** Converts the client lists in Samba's configuration to the client list of a share. */
final class Clients {
    private static final Set<String> EVERYONE = Set.of("*", "0.0.0.0/0");

    private Clients() {}

    /**
     * The addresses and networks in a client list; empty if everyone is allowed.
     *
     * @param lost receives the unsupported entries: host names, patterns and netgroups
     * @throws Invalid if all entries are unsupported, because an empty list would admit everyone
     */
    static List<String> of(Collection<String> words, Collection<String> lost, Collection<String> warnings) {
        List<String> addresses = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (String word : words) {
            if (isEveryone(word)) {
                if (!words.contains("*")) {
                    warnings.add(word + " is imported as everyone, which includes IPv6 clients.");
                }
                return List.of();
            }
            address(word).ifPresentOrElse(addresses::add, () -> others.add("client " + word));
        }
        if (addresses.isEmpty()) {
            throw new Invalid(
                    "clients",
                    String.join(" ", words),
                    "at least one address or network, such as 10.0.0.0/24; host names are not resolved");
        }
        lost.addAll(others);
        return addresses.stream().distinct().toList();
    }

    static boolean isEveryone(String word) {
        return EVERYONE.contains(word);
    }

    /** Whether a server that listens on this address or interface is reachable only from its own host. */
    static boolean isLoopback(String word) {
        return word.matches("lo|localhost|127\\..*|::1(/128)?");
    }

    static Optional<String> address(String word) {
        try {
            if (word.equals("localhost")) {
                return Optional.of("127.0.0.1");
            }
            int slash = word.indexOf('/');
            return Optional.of(
                    slash < 0
                            ? Cidr.client(word)
                            : Cidr.of(word.substring(0, slash), word.substring(slash + 1))
                                    .toString());
        } catch (Invalid name) {
            return Optional.empty();
        }
    }
}
