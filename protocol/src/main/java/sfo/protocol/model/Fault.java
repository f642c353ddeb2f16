package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A part of an appliance that a health probe has found not to work.
 *
 * @param name the volume, server or failover interface
 * @param hangs whether requests go unanswered, instead of failing
 * @param text what is wrong, for people
 */
public record Fault(
        Kind kind,
        String name,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean hangs,
        String text) {
    public enum Kind {
        /** The device or file below a volume. */
        DISK,
        /** The disk below a volume has failed, and its engine serves clients from the replica. */
        DETACHED,
        /** The disk below a mirrored volume has failed some requests, and completes others. */
        MEDIA,
        /**
         * The storage of a volume without a block mirror reports errors. A handover cannot avoid them without data
         * loss.
         */
        STORAGE,
        /** Clients cannot create files on a volume whose storage works, as when it is full. */
        UNWRITABLE,
        /** A daemon of a volume's mirror. */
        DAEMON,
        /** A volume takes no writes, and no cause was found below its file system. */
        VOLUME,
        /** A file system has failed its check. Every replica has the same damage. */
        DAMAGE,
        /** A file system has recorded errors, and still takes writes. */
        ERRORS,
        SERVER,
        /** The NIC of a failover interface. */
        LINK,
        /** A probe could not run, so clients may or may not be affected. */
        UNKNOWN,
        /** Anything else, including the kinds of a later release. */
        OTHER;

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

    /** Whether clients of this appliance cannot use the resource at all. */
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
                || kind == Kind.DAEMON
                || (kind == Kind.VOLUME && !hangs);
    }
}
