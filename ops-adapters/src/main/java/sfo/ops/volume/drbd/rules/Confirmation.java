package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.engine.Decision;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** Records a connected replica as up to date, because its primary says so. */
public record Confirmation(Claim claim, String link) implements Rule {
    @Override
    public Decision<Command> decide(DrbdFacts facts) {
        Decision<Command> decision = facts.keep();
        return facts.is(now -> now.isEqual() || now.hasEveryWrite())
                        && facts.record().role() != Role.PRIMARY
                ? decision.store(facts.record()
                        .under(claim)
                        .linked(link, "", Optional.empty())
                        .was(
                                Role.SECONDARY,
                                Sync.REPLICATING,
                                facts.stamp().now(),
                                facts.stamp().boot()))
                : decision;
    }
}
