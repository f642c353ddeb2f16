package sfo.protocol.model;

import java.util.Optional;

/**
 * How a failover interface gets its MAC. {@code mac} is present for {@link Kind#GIVEN} and {@link Kind#AUTOMATIC}, and
 * empty otherwise.
 */
public record MacChoice(Kind kind, Optional<Mac> mac) {
    public enum Kind {
        /** Locally administered, and derived from the group and slot when the group is created. */
        AUTOMATIC,
        /** Specified by the operator. */
        GIVEN,
        /** Each member uses its own address, which clients learn by gratuitous ARP. */
        NONE
    }
}
