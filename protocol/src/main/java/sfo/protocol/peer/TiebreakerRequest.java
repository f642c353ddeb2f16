package sfo.protocol.peer;

import java.util.Optional;
import sfo.protocol.model.Tiebreaker;

/**
 * Asks a member to test a tie-breaker, or for the credentials that it has stored.
 *
 * @param connection for a test, the ID of the caller's connection, which the member must find on the share
 */
public record TiebreakerRequest(String group, Tiebreaker share, String connection, Optional<Login> login) {
    public static final String TEST = "/tiebreaker/test";
    public static final String CREDENTIALS = "/tiebreaker/credentials";

    public record Login(String user, String domain, String password) {
        @Override
        public String toString() {
            return "Login[" + user + "]";
        }
    }

    /** @param error empty after success */
    public record Reply(String error, Optional<Login> login) {}
}
