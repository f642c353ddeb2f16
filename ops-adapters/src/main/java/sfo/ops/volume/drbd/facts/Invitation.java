package sfo.ops.volume.drbd.facts;

import java.time.Duration;
import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;

/**
 * A replica's attempt to connect. A replica that has lost its primary soon waits for an invitation, because that primary may
 * have been restored from a snapshot of its memory, or have chosen another replica.
 */
public final class Invitation {
    private static final Duration INVITATION = Duration.ofSeconds(10);

    /** The claim under which a replica has been trying to connect. */
    private Optional<Claim> invitedBy = Optional.empty();

    /** When the replica was last connected or invited. */
    private long contactAt = System.nanoTime();

    /** Whether this agent's last connection attempt carries {@code --discard-my-data}. */
    private boolean discarding;

    /** Until when a lost link is given up at once. */
    private volatile long takeoverUntil = System.nanoTime();

    /** A promotion would end the attempt anyway. Ending it earlier saves taking a snapshot and dropping it again. */
    public void onTakeover() {
        takeoverUntil = System.nanoTime() + INVITATION.toNanos();
    }

    public void onInvited(Claim claim) {
        takeoverUntil = System.nanoTime();
        invitedBy = Optional.of(claim);
        contactAt = System.nanoTime();
    }

    public void onHungUp() {
        invitedBy = Optional.empty();
    }

    /** Whether DRBD itself has ended the attempt to connect to this primary. */
    public boolean wasRefused(DrbdStatus now, Claim claim) {
        return now.isStandAlone() && invitedBy.equals(Optional.of(claim));
    }

    /** Whether this replica must stop trying to connect. */
    public boolean isUninvited(Volume volume, DrbdStatus now) {
        if (now.isConnected()) {
            invitedBy = Optional.empty();
            contactAt = System.nanoTime();
        }
        return !now.isPrimary()
                && !now.isConnected()
                && !now.isStandAlone()
                && ((DrbdFacts.hasSpares(volume) && invitedBy.isEmpty())
                        || System.nanoTime() - takeoverUntil < 0
                        || System.nanoTime() - contactAt > INVITATION.toNanos());
    }

    public void onConnecting(boolean discards) {
        discarding = discards;
    }

    /** Whether an attempt that discards the local data is still waiting for the primary. Another would abort the handshake. */
    boolean isDiscarding(DrbdStatus now, boolean discardable) {
        return discarding && (now.isInconsistent() || discardable) && !now.isStandAlone();
    }
}
