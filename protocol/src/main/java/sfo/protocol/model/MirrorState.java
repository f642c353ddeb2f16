package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Optional;

/**
 * The state of one appliance's copy of a mirrored volume. Each change of {@code sync} is flushed to disk before
 * anything depends on it.
 *
 * @param since when {@code sync} last changed; for SOLO, LOST and INCONSISTENT, the earliest time at which the copies
 *     might have diverged
 * @param earlier whether {@code since} was recorded before the last boot, so that it cannot be compared with current
 *     times
 * @param bytesBehind how far the peer is behind; 0 if it is up to date or the amount is unknown
 * @param link the unique name of the current or last replication connection; empty if there was none
 * @param detail text for the operator, such as an error
 * @param resync present during a resync whose progress is known; never stored
 * @param hold empty if the volume does not support holding writes until a replica vote; never stored
 * @param copies empty if no other copy is known; never stored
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
        copies = copies.filter(it -> !it.equals(OtherCopies.NONE));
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
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** A state that was recorded in the current boot. */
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

    /** A copy with another detail. */
    public MirrorState explained(String why) {
        return with(why, resync, hold, copies);
    }

    public MirrorState withResync(Optional<ResyncProgress> progress) {
        return with(detail, progress, hold, copies);
    }

    public MirrorState withHold(Hold next) {
        return with(detail, resync, Optional.of(next), copies);
    }

    public MirrorState withCopies(OtherCopies next) {
        return with(detail, resync, hold, Optional.of(next));
    }

    private MirrorState with(
            String why, Optional<ResyncProgress> progress, Optional<Hold> held, Optional<OtherCopies> others) {
        return new MirrorState(
                group, volume, role, claim, sync, since, earlier, bytesBehind, link, why, progress, held, others);
    }

    public OtherCopies otherCopies() {
        return copies.orElse(OtherCopies.NONE);
    }

    public boolean has(Hold wanted) {
        return hold.equals(Optional.of(wanted));
    }

    /** A copy with {@code more} appended to the detail. */
    public MirrorState explainedToo(String more) {
        return explained(detail.isEmpty() ? more : detail + "; " + more);
    }

    /** Whether a primary that loses its replica holds writes until the agent releases them (ADR 0011). */
    public enum Hold {
        OFF,
        /**
         * On a primary: the link is synchronous, and writes are held if it fails. On a replica: the hold takes effect
         * after promotion.
         */
        ON,
        /** The primary's link lacks the requested hold setting or is not synchronous, or there is no link. */
        STALE,
        /** The primary has to continue without its replica, and is waiting for the agent to release the held writes. */
        WAITING
    }

    public enum Role {
        /** The mirror is not running on this appliance. */
        IDLE,
        PRIMARY,
        SECONDARY
    }

    public enum Sync {
        /** The link is up: the primary sends every write, and the secondary has every acknowledged one. */
        REPLICATING,
        /** Primary: a resync is running. */
        SYNCING,
        /** Primary: standalone, so writes are not mirrored. */
        SOLO,
        /** Primary: writes wait for the link. */
        BLOCKED,
        /** Secondary: a resync is running or was interrupted. The data must not be promoted in this state. */
        INCONSISTENT,
        /** Secondary: was replicating when the link ended. */
        LOST,
        /** Secondary: the primary is known to have continued standalone. */
        OUTDATED,
        /** The mirror was stopped cleanly, with both copies equal. */
        CLEAN,
        /** A daemon or device has failed. */
        FAILED,
        /** The volume was never mirrored. */
        NEW
    }
}
