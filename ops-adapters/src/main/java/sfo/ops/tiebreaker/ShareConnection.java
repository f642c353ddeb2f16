package sfo.ops.tiebreaker;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest.Login;

/**
 * One connection to a group's directory on its tie-breaker. It never reconnects and never repeats a request. Its methods
 * block for seconds, and may be called at the same time.
 */
public interface ShareConnection extends AutoCloseable {
    /**
     * @param present the other connections that this very server has open
     * @param used the tokens whose directories exist
     */
    record Listing(List<String> present, List<String> used) {}

    /** The server has refused the credentials. */
    final class LoginRefused extends HostException {
        private static final long serialVersionUID = 1L;

        /** Only such a refusal counts towards locking the account. */
        public final boolean wrongPassword;

        public LoginRefused(String message, boolean wrongPassword, Throwable cause) {
            super(message, cause);
            this.wrongPassword = wrongPassword;
        }
    }

    interface Factory {
        ShareConnection open(InetAddress server, String group, Tiebreaker share, Optional<Login> login)
                throws HostException;
    }

    static Factory smb() {
        return SmbLibrary.FACTORY;
    }

    /** A random ID, under which the other connections find this one. */
    String id();

    /** Every few seconds, also proves that a token could be created, and removes what ended connections have left. */
    Listing read() throws HostException;

    /** Creates the token's directory. Returns false if it exists. */
    boolean create(String token) throws HostException;

    void remove(String token) throws HostException;

    /** The last connection also removes the group's directory, if that is empty. */
    @Override
    void close();
}
