package sfo.agent.rules.member.failover;

import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.member.election.Ballot;
import sfo.agent.rules.member.election.Candidacy;
import sfo.protocol.model.Claim;
import sfo.protocol.plan.Plan;

/** The states of a failover before its saga runs. Nothing on this appliance changes in any of them. */
public sealed interface FailoverState extends Stage {
    /** The failed appliance is probed, and the pre-flight checks run. */
    record Assessing() implements FailoverState {}

    /**
     * Every other check has passed, and the fence device is powering the failed appliance off.
     *
     * @param unfenced the takeover to use if fencing fails and the failover relies on the lease instead
     * @param since when fencing began, by the monotonic clock
     */
    record Fencing(Takeover unfenced, long since) implements FailoverState {}

    /**
     * The pre-flight checks run again after fencing. If the appliance still responds, the device has powered off a
     * different machine.
     *
     * @param off whether the device confirmed the power-off; if not, the operator has chosen to continue anyway
     */
    record Reassessing(boolean off) implements FailoverState {}

    /**
     * The failed appliance's lease has not expired yet.
     *
     * @param prepared whether the saga has inspected the resources for the end of this wait
     */
    record AwaitingLease(Takeover takeover, boolean prepared) implements FailoverState {}

    /** Waiting for the tie-breaker, which replaces the vote in a pair. */
    record BreakingTie(Takeover takeover) implements FailoverState {}

    /**
     * Waiting for a majority of the voters to grant the claim.
     *
     * @param earliestTimeout the earliest time at which the vote can time out, by the monotonic clock
     */
    record Voting(Takeover takeover, Ballot ballot, long earliestTimeout) implements FailoverState, Candidacy {}

    /**
     * A takeover that has passed the pre-flight checks.
     *
     * @param byLease whether the failed appliance still responds, and only its expired lease has stopped it
     */
    record Takeover(Assessment assessment, Plan plan, Claim claim, boolean byLease) {}
}
