package sfo.agent.monitor;

import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Objects;

/** A channel that delivers alerts to an administrator. */
interface Channel {
    Duration LIMIT = Duration.ofSeconds(10);

    /** The receiver will never accept this message, so a retry would only hold up later ones. */
    final class Rejected extends IOException {
        private static final long serialVersionUID = 1;

        Rejected(String why) {
            super(why);
        }
    }

    static String why(Exception e) {
        return e instanceof UnknownHostException
                ? "unknown host " + e.getMessage()
                : Objects.requireNonNullElse(e.getMessage(), e.toString());
    }

    /** The channel's name for logs. It contains no secrets. */
    String name();

    /** Blocks until the receiver has accepted the message. */
    void send(Message message) throws IOException;
}
