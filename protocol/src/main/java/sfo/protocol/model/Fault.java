package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A failure that a health probe has found on an appliance.
 *
 * @param name the volume, server or failover interface
 * @param hangs whether requests go unanswered, instead of failing
 * @param text a human-readable description
 */
public record Fault(
        Kind kind,
        String name,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean hangs,
        String text) {
    public enum Kind {
        /** The device or file below a volume. */
        DISK,
        /** The disk below a volume has failed, and the replication engine serves clients from the peer's replica. */
        DETACHED,
        /** The disk below a mirrored volume has failed some requests, and completes others. */
        MEDIA,
        /**
         * The storage of a volume without a block mirror reports errors. Handing the group to another appliance would
         * either not help or lose data.
         */
        STORAGE,
        /** Clients cannot create files on a volume although its storage works, for example because it is full. */
        UNWRITABLE,
        /** A daemon of a volume's mirror. */
        DAEMON,
        /** A volume does not accept writes, and no cause was found below its file system. */
        VOLUME,
        /** A file system has failed its check. Every replica has the same damage. */
        DAMAGE,
        /** A file system has recorded errors, but still accepts writes. */
        ERRORS,
        SERVER,
        /** The NIC of a failover interface. */
        LINK,
        /** A probe could not run, so clients may or may not be affected. */
        UNKNOWN,
        /** Any other fault, including kinds that a later release adds. */
        OTHER,
        /** The owner's copy of a volume is missing, or lacks acknowledged writes. */
        OUTDATED;

        @JsonCreator
        static Kind named(String name) {
            return Stream.of(values())
                    .filter(kind -> kind.name().equals(name))
                    .findFirst()
                    .orElse(OTHER);
        }

        public Fault fails(String name, String text) {
            return new Fault(this, name, false, text);
        }

        public Fault hangs(String name, String text) {
            return new Fault(this, name, true, text);
        }
    }

    /** Identifies the fault, as in {@code disk:tank}. */
    public String resource() {
        return kind.name().toLowerCase(Locale.ROOT) + ":" + name;
    }

    /** Whether the fault makes the resource completely unusable for this appliance's clients. */
    @JsonIgnore
    public boolean isOutage() {
        return switch (kind) {
            case ERRORS, UNKNOWN, DETACHED, MEDIA, STORAGE, UNWRITABLE -> false;
            default -> true;
        };
    }

    /** Whether the volume's own storage on this appliance has failed. */
    @JsonIgnore
    public boolean isOfStorage() {
        return kind == Kind.DISK
                || kind == Kind.MEDIA
                || kind == Kind.DETACHED
                || kind == Kind.OUTDATED
                || kind == Kind.DAEMON
                || (kind == Kind.VOLUME && !hangs);
    }
}
