package sfo.agent.monitor;

import java.io.IOException;
import java.time.Duration;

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

    /** The channel's name for logs. It contains no secrets. */
    String name();

    /** Blocks until the receiver has accepted the message. */
    void send(Message message) throws IOException;
}
