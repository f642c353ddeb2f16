package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * What one appliance knows of its side of a mirror. Every change of {@code sync} is on its disk (fsync) before anything
 * depends on it.
 *
 * @param since when {@code sync} became what it is; for SOLO, LOST and INCONSISTENT: since when the other side may differ
 * @param earlier whether {@code since} was told by that appliance's clock before it booted last: no time that is told now
 *     compares with it
 * @param bytesBehind what is known to be missing on the other side; 0 if nothing or unknown
 * @param link names the connection between the two sides that is, or was last; another one has another name; "" if none was
 * @param detail for people: the export, the error
 * @param resync present during a resync whose progress is known; never stored
 * @param hold empty if the volume cannot hold writes until a vote; never stored
 * @param copies empty if nothing is known of any; never stored
 */
public record MirrorState(
        String group,
        String volume,
        Role role,
        Claim claim,
        Sync sync,
        Optional<Instant> since,
        boolean earlier,
        long bytesBehind,
        String link,
        String detail,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ResyncProgress> resync,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Hold> hold,

        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<OtherCopies> copies) {
    public MirrorState {
        copies = Objects.requireNonNullElse(copies, Optional.<OtherCopies>empty())
                .filter(it -> !it.equals(OtherCopies.NONE));
        resync = Objects.requireNonNullElse(resync, Optional.empty());
        hold = Objects.requireNonNullElse(hold, Optional.empty());
    }

    /** With the fields of version 0.1.0. */
    public MirrorState(
            String group,
            String volume,
            Role role,
            Claim claim,
            Sync sync,
            Optional<Instant> since,
            boolean earlier,
            long bytesBehind,
            String link,
            String detail,
            Optional<ResyncProgress> resync) {
        this(
                group,
                volume,
                role,
                claim,
                sync,
                since,
                earlier,
                bytesBehind,
                link,
                detail,
                resync,
                Optional.empty(),
                Optional.empty());
    }

    /** A state without resync progress. */
    public MirrorState(
            String group,
            String volume,
            Role role,
            Claim claim,
            Sync sync,
            Optional<Instant> since,
            boolean earlier,
            long bytesBehind,
            String link,
            String detail) {
        this(group, volume, role, claim, sync, since, earlier, bytesBehind, link, detail, Optional.empty());
    }

    /** One of this boot. */
    public MirrorState(
            String group,
            String volume,
            Role role,
            Claim claim,
            Sync sync,
            Optional<Instant> since,
            long bytesBehind,
            String link,
            String detail) {
        this(group, volume, role, claim, sync, since, false, bytesBehind, link, detail);
    }

    /** The same, with another detail. */
    public MirrorState explained(String why) {
        return new MirrorState(
                group, volume, role, claim, sync, since, earlier, bytesBehind, link, why, resync, hold, copies);
    }

    public MirrorState withResync(Optional<ResyncProgress> progress) {
        return new MirrorState(
                group, volume, role, claim, sync, since, earlier, bytesBehind, link, detail, progress, hold, copies);
    }

    public MirrorState withHold(Hold next) {
        return new MirrorState(
                group,
                volume,
                role,
                claim,
                sync,
                since,
                earlier,
                bytesBehind,
                link,
                detail,
                resync,
                Optional.of(next),
                copies);
    }

    public MirrorState withCopies(OtherCopies next) {
        return new MirrorState(
                group,
                volume,
                role,
                claim,
                sync,
                since,
                earlier,
                bytesBehind,
                link,
                detail,
                resync,
                hold,
                Optional.of(next));
    }

    public OtherCopies otherCopies() {
        return copies.orElse(OtherCopies.NONE);
    }

    public boolean has(Hold wanted) {
        return hold.equals(Optional.of(wanted));
    }

    /** With that after what its detail says already. */
    public MirrorState explainedToo(String more) {
        return explained(detail.isEmpty() ? more : detail + "; " + more);
    }

    /** Whether a primary that loses its replica holds writes until the agent releases them (ADR 0011). */
    public enum Hold {
        OFF,
        /** A primary's link is synchronous and holds writes. Any other side will hold them when it becomes primary. */
        ON,
        /** A primary has no synchronous link with the wanted setting. */
        STALE,
        /** The primary must continue without its replica, and waits for the release. */
        WAITING
    }

    public enum Role {
        /** nothing of it runs here */
        IDLE,
        PRIMARY,
        SECONDARY
    }

    public enum Sync {
        /** primary: the other side gets every write; secondary: it has every acknowledged write, and the link lives */
        REPLICATING,
        /** primary: a resync is under way */
        SYNCING,
        /** primary: alone; writes are not mirrored */
        SOLO,
        /** primary: writes wait for the link */
        BLOCKED,
        /** secondary: in the middle of a resync, or one was cut off: never promoted */
        INCONSISTENT,
        /** secondary: was replicating when the link ended */
        LOST,
        /** secondary: it knows that its primary went on without it */
        OUTDATED,
        /** the data of both sides was equal when it was taken down in order */
        CLEAN,
        /** a daemon or device has failed */
        FAILED,
        /** never mirrored */
        NEW
    }
}
