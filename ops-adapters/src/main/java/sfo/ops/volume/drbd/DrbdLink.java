package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;

/**
 * Chooses the one member to which a managed resource connects. DRBD accepts a connection from any address, so each pair
 * of members in a group with spares has its own secret. A replica that has lost its primary soon waits for an invitation,
 * because that primary may have been restored from a snapshot of its memory, or have chosen another replica. Call with the monitor of the {@link DrbdVolume} held.
 */
final class DrbdLink {
    private static final Duration INVITATION = Duration.ofSeconds(10);

    private final DrbdVolume side;
    /** The member to connect to; empty until a primary or a target has named one. */
    private Optional<String> peer = Optional.empty();
    /** The claim under which a replica has been trying to connect. */
    private Optional<Claim> invitedBy = Optional.empty();

    /** When the replica was last connected or invited. */
    private long contactAt = System.nanoTime();
    /** The members' mirror addresses when the kernel's connection was last compared with them. */
    private Map<String, String> addresses = Map.of();

    DrbdLink(DrbdVolume side) {
        this.side = side;
    }

    static boolean hasSpares(Volume volume) {
        return volume.managedDrbd().filter(it -> it.devices().size() > 2).isPresent();
    }

    Optional<String> peer() {
        return peer;
    }

    /** Makes {@code member} the resource's peer, and ends any connection to another member. */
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

    /**
     * Redirects a resource that is still trying to connect by a former mirror address. A working connection is left alone.
     * Returns whether the connection was changed.
     */
    boolean followAddresses(Volume volume, DrbdStatus now, Call call) throws HostException {
        Map<String, String> current = side.files().addresses().get();
        // Skip a detached disk, because drbdadm adjust would attach it without any checks.
        if (current.equals(addresses) || now.isDetached() || now.connection() != Connection.CONNECTING) {
            return false;
        }
        side.publish(volume);
        String pending = side.admin(volume, call, "--dry-run", "adjust");
        // Detect an address change in the dry run's output. DRBD 8.4 would disconnect, because it identifies a
        // connection by its addresses. DRBD 9 would add a path. Skip a change that also adds a peer, because DRBD 9
        // cannot change its node IDs online.
        boolean moved = side.files().isVersion9()
                ? pending.contains(" new-path ") && !pending.contains(" new-peer ")
                : pending.contains(" disconnect ");
        if (moved) {
            side.admin(volume, call, "adjust");
        }
        addresses = current;
        return moved;
    }

    void onInvited(Claim claim) {
        invitedBy = Optional.of(claim);
        contactAt = System.nanoTime();
    }

    void onHungUp() {
        invitedBy = Optional.empty();
    }

    /** Whether DRBD itself has ended the attempt to connect to this primary. */
    boolean wasRefused(DrbdStatus now, Claim claim) {
        return now.isStandAlone() && invitedBy.equals(Optional.of(claim));
    }

    /** Whether this replica must stop trying to connect. */
    boolean isUninvited(Volume volume, DrbdStatus now) {
        if (now.isConnected()) {
            invitedBy = Optional.empty();
            contactAt = System.nanoTime();
        }
        return !now.isPrimary()
                && !now.isConnected()
                && !now.isStandAlone()
                && ((hasSpares(volume) && invitedBy.isEmpty()) || System.nanoTime() - contactAt > INVITATION.toNanos());
    }
}
