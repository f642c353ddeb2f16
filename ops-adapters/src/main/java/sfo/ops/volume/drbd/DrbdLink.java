package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;

/**
 * Chooses the one member to which a managed resource connects. DRBD accepts a connection from any address, so in a group
 * with spares each pair has its own secret, and a replica tries to connect only while its primary asks for that. Call with
 * the monitor of the {@link DrbdVolume} held.
 */
final class DrbdLink {
    private static final Duration INVITATION = Duration.ofSeconds(10);

    private final DrbdVolume side;
    /** Empty until a primary or a target has named one. */
    private Optional<String> peer = Optional.empty();
    /** The claim under which a replica has been trying to connect. */
    private Optional<Claim> invitedBy = Optional.empty();

    private long invitedAt;

    DrbdLink(DrbdVolume side) {
        this.side = side;
    }

    static boolean hasSpares(Volume volume) {
        return volume.managedDrbd().filter(it -> it.devices().size() > 2).isPresent();
    }

    Optional<String> peer() {
        return peer;
    }

    /** Ends a connection to any other member. */
    void pairWith(Volume volume, String member, Call call) throws HostException {
        if (volume.managedDrbd().isEmpty() || !side.files().isPeer(volume, member)) {
            return;
        }
        if (!side.files().publishedPeer(volume).equals(Optional.of(member))) {
            Optional<DrbdStatus> now = side.status(volume, call);
            if (now.isPresent()) {
                side.hangUp(volume, now.get(), call);
            }
        }
        peer = Optional.of(member);
    }

    void onInvited(Claim claim) {
        invitedBy = Optional.of(claim);
        invitedAt = System.nanoTime();
    }

    void onHungUp() {
        invitedBy = Optional.empty();
    }

    /** Whether DRBD itself has ended the attempt to connect to this primary. */
    boolean wasRefused(DrbdStatus now, Claim claim) {
        return now.isStandAlone() && invitedBy.equals(Optional.of(claim));
    }

    /** Whether this replica must stop trying, because its primary may have chosen another one. */
    boolean isUninvited(Volume volume, DrbdStatus now) {
        if (now.isConnected()) {
            invitedBy = Optional.empty();
        }
        return hasSpares(volume)
                && !now.isPrimary()
                && !now.isConnected()
                && !now.isStandAlone()
                && (invitedBy.isEmpty() || System.nanoTime() - invitedAt > INVITATION.toNanos());
    }
}
