package sfo.ops.volume.drbd.rules;

/** See {@code ReplicaRole.distrustReplica}. */
public record Distrust(boolean ahead) implements Rule {
    @Override
    public Decision decide(DrbdFacts facts) {
        Decision decision = Decision.keep(facts);
        if (facts.is(DrbdStatus::isPrimary)) {
            return decision.refuse(Opening.isPrimary(facts));
        }
        return decision.set(Marker.DISTRUSTED)
                .store(ahead ? facts.standalone() : facts.record())
                .runIf(facts.status().isPresent(), Command.HANG_UP);
    }
}
