package sfo.protocol.model;

import java.util.Locale;
import java.util.Optional;

/** Which changes an SMB or NFS server writes to stable storage before it acknowledges them (ADR 0010). */
public enum Durability {
    /** The server stores every change before it replies. */
    STRICT,
    /** The server stores every SMB write before it replies. It stores other changes when the client flushes them. */
    RELAXED,
    /** The server stores a change before it replies only if the client asks for a flush or write-through. */
    CLIENT;

    /** The key in {@link Share#options} that overrides the group's setting. It is not passed to the server. */
    public static final String OPTION = "durability";

    /** The option value that makes a share use its group's setting. The value itself is not stored. */
    public static final String INHERITED = "group";

    /** @throws Invalid if the share's own setting is neither strict nor client */
    public static Optional<Durability> setOn(Share share) {
        return Optional.ofNullable(share.options().get(OPTION)).map(value -> switch (value) {
            case "strict" -> STRICT;
            case "client" -> CLIENT;
            default -> throw Invalid.of("durability", "share " + share.name(), value, "strict, client or " + INHERITED);
        });
    }

    /**
     * The share's effective durability. A continuous share never inherits {@link #CLIENT}. Its clients do not notice a
     * failover, so they would not know that unflushed writes were lost.
     */
    public static Durability of(Share share, ServerSettings group) {
        return setOn(share)
                .orElse(group.durability() == CLIENT && ContinuousShares.isOne(share) ? STRICT : group.durability());
    }

    /** The name that users type. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
