package sfo.ops.volume.state;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/**
 * The state that an appliance stores for one volume, written to disk before it takes effect. The JSON format is
 * append-only.
 *
 * @param volume the definition from the last call, which a restarted agent needs to monitor the volume
 * @param claim the claim under which the volume has its role
 * @param seen the highest claim ever seen; a lower one is refused
 * @param session the session of the current or last export between primary and replica; empty if there was none
 * @param base on a replica, the interrupted session from which its current content comes. If the primary has tracked
 *     its writes since that session, it can send only those writes. "?" if unknown, empty if there is none
 * @param target on a primary, the current or last mirror target; on a replica, the target offered to a primary that has
 *     not started mirroring
 * @param prior the state before this replica was promoted, for undoing the promotion
 * @param boot the ID of the boot in which this state was entered and {@code since} was recorded
 */
public record MirrorRecord(
        int version,
        String group,
        Volume volume,
        Role role,
        Claim claim,
        Claim seen,
        Sync sync,
        Instant since,
        String session,
        String base,
        Optional<Target> target,
        Optional<Prior> prior,
        String boot) {
    public MirrorRecord {
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(role, "role");
        Objects.requireNonNull(claim, "claim");
        Objects.requireNonNull(seen, "seen");
        Objects.requireNonNull(sync, "sync");
        Objects.requireNonNull(since, "since");
        Objects.requireNonNull(session, "session");
        Objects.requireNonNull(base, "base");
    }

    /** The state of a replica before its promotion. */
    public record Prior(Role role, Claim claim, Sync sync, Instant since, String boot) {
        public Prior {
            Objects.requireNonNull(role, "role");
            Objects.requireNonNull(claim, "claim");
            Objects.requireNonNull(sync, "sync");
            Objects.requireNonNull(since, "since");
        }
    }

    public static MirrorRecord fresh(String group, Volume volume) {
        return new MirrorRecord(
                1,
                group,
                volume,
                Role.IDLE,
                Claim.NONE,
                Claim.NONE,
                Sync.NEW,
                Instant.now(),
                "",
                "",
                Optional.empty(),
                Optional.empty(),
                bootIdentity());
    }

    /** A copy in a new state, entered during this boot. */
    public MirrorRecord as(Role newRole, Sync newSync, Instant newSince) {
        return was(newRole, newSync, newSince, bootIdentity());
    }

    /** A copy in a state that was entered earlier, possibly during another boot. */
    public MirrorRecord was(Role newRole, Sync newSync, Instant then, String thatBoot) {
        return new MirrorRecord(
                version, group, volume, newRole, claim, seen, newSync, then, session, base, target, prior, thatBoot);
    }

    /** Restores the state from before the promotion. */
    public MirrorRecord again(Prior before) {
        return under(before.claim()).was(before.role(), before.sync(), before.since(), before.boot());
    }

    /** The same role in another state; {@code since} is kept if the state is the same. */
    public MirrorRecord in(Sync newSync, Instant newSince) {
        return newSync == sync ? this : as(role, newSync, newSince);
    }

    public MirrorRecord of(Volume newVolume) {
        return new MirrorRecord(
                version, group, newVolume, role, claim, seen, sync, since, session, base, target, prior, boot);
    }

    public MirrorRecord under(Claim newClaim) {
        Claim highest = newClaim.compareTo(seen) > 0 ? newClaim : seen;
        return new MirrorRecord(
                version, group, volume, role, newClaim, highest, sync, since, session, base, target, prior, boot);
    }

    public MirrorRecord linked(String newSession, String newBase, Optional<Target> newTarget) {
        return new MirrorRecord(
                version, group, volume, role, claim, seen, sync, since, newSession, newBase, newTarget, prior, boot);
    }

    /** Drops a primary's prior state, which cannot be restored once clients may have written. */
    public MirrorRecord served() {
        return role == Role.PRIMARY ? after(Optional.empty()) : this;
    }

    public MirrorRecord after(Optional<Prior> newPrior) {
        return new MirrorRecord(
                version, group, volume, role, claim, seen, sync, since, session, base, target, newPrior, boot);
    }

    public boolean ofThisBoot() {
        return boot.equals(bootIdentity());
    }

    /** The kernel's boot ID and the start time of process 1, which distinguishes containers that share a kernel. */
    static String bootIdentity() {
        try {
            String stat = Files.readString(Path.of("/proc/1/stat"), StandardCharsets.ISO_8859_1);
            String start = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19];
            return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip() + "/" + start;
        } catch (IOException e) {
            throw new IllegalStateException("cannot read the boot ID from /proc", e);
        }
    }

    /** The state to report to other members. */
    public MirrorState state(Role asRole, Sync asSync, long behind, String detail) {
        return new MirrorState(
                group,
                volume.name(),
                asRole,
                claim,
                asSync,
                Optional.of(since),
                !ofThisBoot(),
                behind,
                session,
                detail);
    }

    /**
     * Rejects a request that still names the replaced disk. A primary can send such a request after the new disk has
     * been prepared, but before the definition is updated. Compares paths, because a blank disk without a serial number
     * has no other identity.
     */
    public void refuseFormerDisk(String self, Volume asked) throws HostException {
        if (sync == Sync.NEW && !volume.device(self).equals(asked.device(self))) {
            throw new HostException("the disk of volume " + volume.name() + " on " + self
                    + " is being replaced; if that was interrupted, repeat the command");
        }
    }
}
