package sfo.ops.volume.state;

import sfo.ops.api.HostException;
import sfo.ops.api.StaleClaim;
import sfo.protocol.model.Claim;

/** Enforces the rule that a volume accepts only the highest claim it has seen, or a higher one. */
public final class Claims {
    private Claims() {}

    public static void refuseStale(MirrorRecord record, Claim claim) throws HostException {
        refuseStale("volume " + record.volume().name(), record.group(), record.seen(), claim);
    }

    /**
     * @throws HostException if {@code claim} is lower than {@code seen}, or is a different claim of the same generation
     */
    public static void refuseStale(String what, String group, Claim seen, Claim claim) throws HostException {
        if (seen.isNone() || claim.equals(seen)) {
            return;
        }
        if (claim.conflictsWith(seen)) {
            throw new StaleClaim(
                    what + " has seen claim " + seen.tag() + ", and claim " + claim.tag()
                            + " is a different claim of the same generation; to choose between them, run: sfo resolve "
                            + group,
                    seen.generation());
        }
        if (claim.compareTo(seen) < 0) {
            throw new StaleClaim(
                    what + " has seen claim " + seen.tag() + ", so the lower claim " + claim.tag()
                            + " is refused; to find the active appliance, run: sfo status " + group,
                    seen.generation());
        }
    }

    /**
     * Whether a primary that was promoted under {@code claim} is still valid, given that the volume has recorded
     * {@code seen}. A higher claim of the same appliance also counts. After an abandoned failover or a resolved
     * conflict, the active appliance gets a higher claim without restarting, and its next mirror link records that
     * claim.
     */
    public static boolean continues(Claim seen, Claim claim) {
        return seen.equals(claim) || (seen.outranks(claim) && seen.appliance().equals(claim.appliance()));
    }
}
