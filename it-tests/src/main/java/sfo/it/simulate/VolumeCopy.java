package sfo.it.simulate;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.plan.Facts;

/** One appliance's copy of the mirrored volume, and the state of its daemon. */
final class VolumeCopy {
    Role role = Role.IDLE;
    Sync sync = Sync.NEW;
    Claim claim = Claim.NONE;
    Optional<Instant> since = Optional.empty();
    /** Whether {@link #since} was recorded during an earlier boot. */
    boolean earlier;

    String link = "";
    /** The other end of the last link. */
    String peer = "";
    /** On a replica, the name of the open export until a resync starts on it. The next link takes this name. */
    String export = "";
    /** On a primary, the export to which it has connected, until the resync starts. */
    String connectingTo = "";
    /** The numbers of the client records in this copy. */
    Set<Integer> data = new TreeSet<>();
    /** Whether it has accepted unreplicated writes since its promotion. */
    boolean written;

    /** Whether the backing disk fails all I/O. Its data survives the failure. */
    boolean broken;

    /** Whether the agent knows that the peer had every acknowledged write when this copy stopped being the primary. */
    boolean peerComplete;

    /** When the link was last seen alive, by the local wall clock. */
    Instant linkAliveAt = Instant.EPOCH;

    /** When the link was last seen alive, in simulated time. Used for the kernel's timeout. */
    long heard;

    /** The claim under which the receiver of a handover may connect to this replica. */
    Claim offered = Claim.NONE;

    /** Whether new links are created with a write hold. This setting survives a power cut. */
    boolean armed;

    /** Whether writes wait for a fixed time after a link is lost. This setting survives a power cut. */
    boolean timedHold;

    /** Whether the last link was created with a write hold that has not been released yet. */
    boolean held;

    /** Whether the primary has noticed the loss of a link that has a write hold. */
    boolean lost;

    /** The number of tasks that wait for the write hold to be released. */
    int waiters;

    /** Takes what the data directory stores from another copy. */
    void restoreRecord(VolumeCopy from) {
        role = from.role;
        sync = from.sync;
        claim = from.claim;
        since = from.since;
        written = from.written;
        armed = from.armed;
        linkAliveAt = from.linkAliveAt;
    }

    void setSync(Sync now, Instant at) {
        if (sync != now) {
            sync = now;
            since = Optional.of(at);
            earlier = false;
        }
    }

    MirrorState state(String group, String volume) {
        return new MirrorState(group, volume, role, claim, lost ? Sync.BLOCKED : sync, since, earlier, 0, link, "")
                .withHold(hold());
    }

    private Hold hold() {
        if (held && (lost || waiters > 0)) {
            return Hold.WAITING;
        }
        if (!armed) {
            return held ? Hold.STALE : Hold.OFF;
        }
        return role != Role.PRIMARY || (held && sync == Sync.REPLICATING) ? Hold.ON : Hold.STALE;
    }

    void release() {
        held = false;
        lost = false;
    }

    Facts facts() {
        return Facts.of(
                "role",
                role.name(),
                "sync",
                sync.name(),
                "since",
                since.map(Instant::toString).orElse(""),
                "earlier",
                String.valueOf(earlier));
    }

    /** Stops the daemons, and keeps the state on disk. */
    void powerCut() {
        if (role == Role.PRIMARY) {
            // A primary has no more data than its replica unless it was standalone.
            setSync(sync == Sync.REPLICATING || sync == Sync.LOST ? Sync.LOST : Sync.SOLO, linkAliveAt);
        } else if (sync == Sync.REPLICATING) {
            sync = Sync.LOST; // The time of the loss is unknown, so keep the time at which replication began.
        }
        release();
        peerComplete = false;
        earlier = true;
        role = Role.IDLE;
        link = "";
        export = "";
        connectingTo = "";
        offered = Claim.NONE;
    }
}
