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
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ResyncProgress> resync) {
    public MirrorState {
        resync = Objects.requireNonNullElse(resync, Optional.empty());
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
        return new MirrorState(group, volume, role, claim, sync, since, earlier, bytesBehind, link, why, resync);
    }

    public MirrorState withResync(Optional<ResyncProgress> progress) {
        return new MirrorState(group, volume, role, claim, sync, since, earlier, bytesBehind, link, detail, progress);
    }

    /** With that after what its detail says already. */
    public MirrorState explainedToo(String more) {
        return explained(detail.isEmpty() ? more : detail + "; " + more);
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
