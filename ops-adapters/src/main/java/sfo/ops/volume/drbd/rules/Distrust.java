package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;

/** See {@code ReplicaRole.distrustReplica}. */
public record Distrust(boolean ahead) implements Rule {
    @Override
    public Decision<Command> decide(DrbdFacts facts) {
        Decision<Command> decision = facts.keep();
        if (facts.is(DrbdStatus::isPrimary)) {
            return decision.refuse(Opening.isPrimary(facts));
        }
        return decision.set(Marker.DISTRUSTED)
                .store(ahead ? facts.standalone() : facts.record())
                .runIf(facts.status().isPresent(), Command.HANG_UP);
    }
}
