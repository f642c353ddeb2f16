package sfo.agent.rules.member.replication;

import java.util.List;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.readiness.LossTimes;
import sfo.protocol.model.MirrorState;

/**
 * The member's view of its own mirrors.
 *
 * @param states the state of each local volume
 * @param stopping mirrors to stop once the standby has been told
 */
public record ReplicaMemory(List<MirrorState> states, LossTimes lossTimes, List<Stopping> stopping) {
    public static ReplicaMemory fresh(long nanos) {
        return new ReplicaMemory(List.of(), LossTimes.fresh(nanos), List.of());
    }

    /**
     * @param since when the stop was first announced, by the monotonic clock
     */
    public record Stopping(MemberEffect.SetMirroring effect, long since) {}
}
