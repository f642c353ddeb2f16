package sfo.agent.rules.member.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.testing.Make;

/** Five members: a is down, and another member claims the group during b's failover. */
@Timeout(20)
class TwoSurvivorsTest {
    private static final Claim C2 = Sample.claim(2, "c");

    private final OneMember b = OneMember.of("b", Sample.members("a", "b", "c", "d", "e"), Sample.claim(1, "a"));

    private Claim asksForVotes() {
        b.wants(OneMember.failover()).at(500).proved(OneMember.failover(), "a");
        return b.voting();
    }

    /** Once c claims the group, b's probe is no longer sufficient: it proves only that a is down. */
    @ParameterizedTest
    @ValueSource(strings = {"", "the operator's word"})
    void abortsFailoverWhenAnotherMemberClaimsDuringProbe(String override) {
        OperatorRequest.Failover request =
                OneMember.failover(Optional.of(override).filter(text -> !text.isEmpty()));
        b.wants(request).at(100).isAskedFor(C2);
        assertThat(b.sent()).containsExactly(new MemberEffect.Send("c", Make.acknowledge("b", "files", C2, C2)));

        b.at(500).proved(request, "a");
        assertThat(b.events()).isEmpty();
        assertThat(b.answer().exit()).isEqualTo(ExitCode.BUSY);
        assertThat(b.answer().text()).contains("another claim came first: " + C2.tag());
        assertThat(b.memory.operation()).isEmpty();
    }

    @Test
    void yieldsToHigherProposalDuringVote() {
        asksForVotes();
        assertThat(b.proposed()).hasSize(4);
        b.at(600).isAskedFor(C2);
        assertThat(b.answer().exit()).isEqualTo(ExitCode.BUSY);
    }

    @Test
    void doesNotYieldToLowerProposalDuringVote() {
        asksForVotes();
        Claim lower = Sample.claim(2, "a");
        b.at(600).isAskedFor(lower);
        assertThat(b.sent())
                .containsExactly(new MemberEffect.Send(
                        "a", Voting.refusal(Vote.OWN_CLAIM_HIGHER, "b", lower, Sample.claim(1, "a"))));
        assertThat(b.memory.operation()).isPresent();
    }

    @Test
    void refusesMinorityAfterTimeoutAndShowsRequiredVotes() {
        Claim mine = asksForVotes();
        b.at(600).hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(b.events()).isEmpty();
        b.at(8_001).tick();
        assertThat(b.noMajority()).contains("2 of 5", "3 are required");
        assertThat(b.answer().reasons().get(0).mend()).contains("--override \"REASON\"");
    }

    /** b's own claim in a heartbeat is not a competing claim. Only acknowledgements count as votes. */
    @Test
    void continuesVoteWhenHeartbeatOvertakesAcknowledgement() {
        Claim mine = asksForVotes();
        b.at(600)
                .hears(Make.beat(
                        "d", "files", "boot-d", 1, mine, false, true, List.of(), List.of(), "mark", Map.of(), false));
        b.at(650).hears(Make.acknowledge("d", "files", mine, mine));
        assertThat(b.events()).isEmpty();
        assertThat(b.memory.operation()).isPresent();
        b.at(700).hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(b.events()).hasAtLeastOneElementOfType(GroupEvent.OperationOpened.class);
    }
}
