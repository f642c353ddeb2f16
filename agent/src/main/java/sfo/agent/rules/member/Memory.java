package sfo.agent.rules.member;

import java.util.Optional;
import sfo.agent.rules.member.core.Isolation;
import sfo.agent.rules.member.core.Operation;
import sfo.agent.rules.member.election.ElectionMemory;
import sfo.agent.rules.member.handover.GiverMemory;
import sfo.agent.rules.member.handover.ReceiverMemory;
import sfo.agent.rules.member.health.HealthMemory;
import sfo.agent.rules.member.isolation.IsolationMemory;
import sfo.agent.rules.member.lease.ExtensionMemory;
import sfo.agent.rules.member.lease.LeaseMemory;
import sfo.agent.rules.member.liveness.LivenessMemory;
import sfo.agent.rules.member.progress.ProgressMemory;
import sfo.agent.rules.member.replication.ReplicaMemory;
import sfo.agent.rules.member.replication.VoteMemory;
import sfo.agent.rules.member.serving.ResumeMemory;
import sfo.agent.rules.member.tiebreaker.TiebreakerMemory;
import sfo.agent.rules.progress.StoredProgress;

/**
 * The in-memory state of a member's state machines. Unlike the journal, it is lost when the agent stops.
 *
 * @param definedAt when the definition was last stored, by the monotonic clock
 */
public record Memory(
        LivenessMemory liveness,
        ReplicaMemory replicas,
        ProgressMemory progress,
        VoteMemory vote,
        LeaseMemory lease,
        ExtensionMemory extensions,
        IsolationMemory isolation,
        TiebreakerMemory tiebreaker,
        HealthMemory health,
        ElectionMemory election,
        ResumeMemory resume,
        GiverMemory giver,
        ReceiverMemory receiver,
        long definedAt,
        Optional<Operation> operation) {
    /** The state of an agent that has just started. */
    public static Memory fresh(long nanos) {
        return fresh(StoredProgress.NONE, Optional.empty(), nanos);
    }

    public static Memory fresh(StoredProgress progress, Optional<Isolation> isolation, long nanos) {
        return new Memory(
                LivenessMemory.EMPTY,
                ReplicaMemory.fresh(nanos),
                ProgressMemory.fresh(progress, nanos),
                VoteMemory.EMPTY,
                LeaseMemory.fresh(nanos),
                ExtensionMemory.EMPTY,
                IsolationMemory.fresh(isolation, nanos),
                TiebreakerMemory.fresh(nanos),
                HealthMemory.fresh(nanos),
                ElectionMemory.EMPTY,
                ResumeMemory.fresh(nanos),
                GiverMemory.fresh(nanos),
                ReceiverMemory.EMPTY,
                nanos,
                Optional.empty());
    }
}
