package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.protocol.model.MirrorState.Role;

/**
 * Tries the failed disk of a managed replica again. This needs no primary, because the replica may be the only current
 * copy.
 */
public record DiskRetry() implements Rule {
    @Override
    public Decision decide(DrbdFacts facts) {
        return Observation.noteDisks(facts)
                .runIf(
                        facts.isManaged()
                                && facts.record().role() == Role.SECONDARY
                                && facts.is(now -> now.isDetached() && !now.isPrimary())
                                && facts.has(Condition.RETRY_DUE),
                        Command.REATTACH);
    }
}
