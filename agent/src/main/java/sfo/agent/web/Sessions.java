package sfo.agent.web;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import sfo.agent.tls.Secrets;

/**
 * The browsers that are signed in. A session stands for the tokens that were typed into it, so it loses a power as soon
 * as that token is replaced. Browsers send its ID in a header and never as a cookie, so no other site or port gets to use it.
 */
final class Sessions {
    static final String HEADER = "X-Session";
    static final Duration ACTING = Duration.ofHours(12);
    static final Duration READING = Duration.ofDays(30);
    private static final int MOST = 200;

    private final LongSupplier nanos;

    /** By the hash of a session's ID: when each token was typed, by its hash. The session that was used last is last. */
    private final Map<String, Map<String, Long>> sessions = new LinkedHashMap<>(16, 0.75f, true);

    Sessions(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Returns the ID of a new session that has the token, and replaces the earlier session with its tokens. */
    synchronized String signIn(String earlier, String token) {
        Map<String, Long> tokens = new HashMap<>(sessions.getOrDefault(Secrets.hash(earlier), Map.of()));
        tokens.put(Secrets.hash(token), nanos.getAsLong());
        signOut(earlier);
        String id = Secrets.newToken();
        sessions.put(Secrets.hash(id), tokens);
        if (sessions.size() > MOST) {
            sessions.remove(sessions.keySet().iterator().next());
        }
        return id;
    }

    synchronized void signOut(String id) {
        sessions.remove(Secrets.hash(id));
    }

    /** @param accepted the hashes of the tokens that have the power */
    synchronized boolean has(String id, List<String> accepted, Duration within) {
        return sessions.getOrDefault(Secrets.hash(id), Map.of()).entrySet().stream()
                .anyMatch(token ->
                        accepted.contains(token.getKey()) && nanos.getAsLong() - token.getValue() < within.toNanos());
    }
}
