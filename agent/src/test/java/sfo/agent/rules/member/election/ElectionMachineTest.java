package sfo.agent.rules.member.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.lease.Extensions;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.replication.ReplicaMemory;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.agent.rules.member.replication.VoteMemory;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.Make;

/** Violates each condition for a vote in turn. The voter is b and the candidate c; a was active. */
class ElectionMachineTest {
    private static final GroupDefinition GROUP = Voting.group(Voting.witness(5));
    private static final Claim PROPOSED = Sample.claim(2, "c");
    private static final long AFTER_THE_LEASE = 6_250;

    private final OneMember b = OneMember.of("b", GROUP, Voting.A1).at(AFTER_THE_LEASE);

    private static Vote vote(OneMember voter, Claim claim, long version, long markMillis) {
        DecisionContext context = new DecisionContext(
                voter.me, voter.state, voter.memory.operation(), Voting.at(voter.millis), signal -> {});
        LivenessMachine liveness = new LivenessMachine(context, voter.memory.liveness());
        LeaseMachine lease = new LeaseMachine(
                context, voter.memory.lease(), liveness, new Extensions(context, voter.memory.extensions(), liveness));
        ReplicaVote vote = new ReplicaVote(
                context, VoteMemory.EMPTY, liveness, new LocalReplicas(context, ReplicaMemory.fresh(0), liveness));
        return new ElectionMachine(
                        context, ElectionMemory.EMPTY, liveness, lease, new Claims(context, liveness, vote, lease))
                .vote(new GroupMessage.Propose(
                        "c", "files", claim, version, "run:" + markMillis * 1_000_000, Optional.empty()));
    }

    private static Vote vote(OneMember voter, Claim claim) {
        return vote(voter, claim, GROUP.version(), voter.millis);
    }

    @Test
    void grantsWhenEveryConditionHolds() {
        assertThat(vote(b, PROPOSED)).isEqualTo(Vote.GRANTED);
    }

    @Test
    void abstainsAfterLosingTheJournal() {
        assertThat(vote(b.forgetful(), PROPOSED)).isEqualTo(Vote.ABSTAINING);
    }

    @Test
    void refusesWhileServing() {
        assertThat(vote(OneMember.serving("a", GROUP, Voting.A1).at(AFTER_THE_LEASE), PROPOSED))
                .isEqualTo(Vote.SERVING);
    }

    @Test
    void yieldsAsACandidateOnlyToAHigherClaim() {
        candidate();

        assertThat(vote(b, Sample.claim(1, "c"))).isEqualTo(Vote.OWN_CLAIM_HIGHER);
        assertThat(vote(b, Sample.claim(3, "c"))).isEqualTo(Vote.GRANTED);
    }

    @Test
    void refusesAnotherDefinition() {
        assertThat(vote(b, PROPOSED, GROUP.version() + 1, b.millis)).isEqualTo(Vote.OTHER_DEFINITION);
        assertThat(vote(b, PROPOSED, 0, b.millis)).isEqualTo(Vote.OTHER_DEFINITION);
    }

    @Test
    void refusesAnOldProposal() {
        assertThat(vote(b, PROPOSED, GROUP.version(), b.millis - Timings.FRESH.toMillis()))
                .isEqualTo(Vote.STALE);
    }

    @Test
    void refusesWhileALeaseMayRun() {
        assertThat(vote(b.at(AFTER_THE_LEASE - 1), PROPOSED)).isEqualTo(Vote.ACTIVE_MAY_SERVE);
    }

    @Test
    void refusesASecondClaimOfOneGeneration() {
        b.stored(n -> new GroupEvent.ClaimKnown(n, PROPOSED, "proposed by c", Voting.NOON));

        assertThat(vote(b, PROPOSED)).isEqualTo(Vote.GRANTED);
        assertThat(vote(b, Sample.claim(2, "d"))).isEqualTo(Vote.OUTRANKED);
    }

    @Test
    void logsARepeatedRefusalOnce() {
        var stale = new GroupMessage.Propose("c", "files", PROPOSED, GROUP.version(), "run:0", Optional.empty());
        assertThat(b.hears(stale).effects(MemberEffect.Warn.class))
                .singleElement()
                .asString()
                .contains(Vote.STALE.refusal());
        assertThat(b.hears(stale).effects(MemberEffect.Warn.class)).isEmpty();
    }

    @Test
    void doesNotCountTheRefusalOfAnEarlierProposal() {
        Claim claim = candidate().voting();
        b.hears(Voting.refusal(Vote.STALE, "w", Sample.claim(2, "b"), claim));
        assertThat(b.state.claim()).isEqualTo(Voting.A1);
        b.hears(Make.acknowledge("w", "files", claim, claim));
        assertThat(b.state.claim()).isEqualTo(claim);
    }

    @Test
    void tellsTheOperatorWhyAVoterRefused() {
        b.hears(Voting.refusal(Vote.ABSTAINING, "w", candidate().voting(), Claim.NONE));
        assertThat(b.at(60_000).tick().answer().text()).contains(Vote.ABSTAINING.refusal());
    }

    private OneMember candidate() {
        return b.stored(n -> new GroupEvent.Leased(n, Voting.A1, Voting.NOON))
                .wants(OneMember.failover())
                .proved(OneMember.failover(), "a");
    }
}
