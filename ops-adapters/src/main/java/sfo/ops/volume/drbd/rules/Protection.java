package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.engine.Decision;

/**
 * Guards against writes to the disk while a managed resource is down, which DRBD cannot track. Once mirroring resumes,
 * the disk is verified online, unless it still matches the stamp (a fingerprint) taken at an orderly shutdown. The
 * primary then reconnects to copy any difference, as after a scrub.
 *
 * @param sealed whether the disk has been stamped for a shutdown
 * @param suspect whether the disk was changed or unprotected
 * @param mayRetry whether the pause after a failed start of the verification has ended
 */
public record Protection(Phase phase, boolean sealed, boolean suspect, boolean mayRetry) implements Rule {
    public enum Phase {
        WAITING,
        VERIFYING,
        REPAIRING
    }

    /** After a boot, a replica's resource stays down until a primary asks it to connect. */
    public static final Rule GUARD = facts -> facts.keep().runIf(facts.status().isEmpty(), Command.GUARD_DISK);

    /** For a system shutdown. */
    public static final Rule SEAL =
            facts -> facts.keep().runIf(!facts.is(now -> now.isPrimary() || now.isDetached()), Command.SEAL_DISK);

    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        boolean verified = phase != Phase.WAITING && facts.is(now -> now.isEqual() && next(now) == Phase.WAITING);
        return facts.keep().runIf(!sealed, Command.UNSEAL_DISK).runIf(verified, Command.TRUST_DISK);
    }

    public Phase next(DrbdStatus now) {
        if (sealed || !suspect) {
            return phase;
        }
        if (!now.isEqual()) {
            return phase == Phase.VERIFYING ? Phase.WAITING : phase;
        }
        if (now.isVerifying()) {
            return Phase.VERIFYING;
        }
        return phase != Phase.WAITING && now.outOfSync() > 0 ? Phase.REPAIRING : Phase.WAITING;
    }

    /** Whether a verification is needed and possible. One that is already running will do. */
    public boolean isDue(DrbdStatus now) {
        return phase == Phase.WAITING
                && suspect
                && mayRetry
                && now.isEqual()
                && (now.isPrimary() || now.hasEveryWrite());
    }
}
