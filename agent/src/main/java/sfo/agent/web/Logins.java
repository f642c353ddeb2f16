package sfo.agent.web;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import sfo.agent.tls.Secrets;

/** Checks one kind of token, and limits how fast a client can try wrong ones. */
final class Logins {
    static final int ATTEMPTS = 5;
    private static final Duration WINDOW = Duration.ofMinutes(1);
    private static final int CLIENTS = 1000;

    enum Verdict {
        ACCEPTED,
        REJECTED,
        /** The client is rate-limited, so its token was not checked. */
        LIMITED
    }

    /**
     * The wrong tokens that a client has sent. Repeats of a token count once, because a page that keeps polling with an
     * outdated token is not guessing.
     */
    private record Failures(long since, Set<String> hashes) {}

    private final LongSupplier nanos;
    private final Map<InetAddress, Failures> failures = new LinkedHashMap<>();

    Logins(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** @param accepted the hashes of the valid tokens; an empty hash matches no token */
    synchronized Verdict check(InetAddress client, String token, List<String> accepted) {
        long now = nanos.getAsLong();
        failures.values().removeIf(past -> now - past.since() > WINDOW.toNanos());
        Failures past = failures.getOrDefault(client, new Failures(now, new HashSet<>()));
        if (past.hashes().size() >= ATTEMPTS) {
            return Verdict.LIMITED;
        }
        // Compare hashes instead of tokens, so that the comparison's timing reveals nothing about a valid token.
        String hash = Secrets.hash(token);
        if (token.isEmpty() || accepted.contains(hash)) {
            return token.isEmpty() ? Verdict.REJECTED : Verdict.ACCEPTED;
        }
        past.hashes().add(hash);
        failures.put(client, past);
        if (failures.size() > CLIENTS) {
            failures.remove(failures.keySet().iterator().next());
        }
        return Verdict.REJECTED;
    }
}
