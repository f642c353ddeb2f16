package sfo.agent.rules.member.change;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.B2;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stopping;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;

/** Appliance a adds a unit to a group of two. */
class ChangeReplicationTest {
    private static final GroupDefinition GROUP = Voting.group(Voting.NONE);

    private final OneMember a = OneMember.serving("a", GROUP, A1);

    private static GroupDefinition addUnit(GroupDefinition group) {
        return group.withUnits(List.of("db.service"));
    }

    private OneMember change() {
        return a.wants(new OperatorRequest.Change(ChangeReplicationTest::addUnit, "added", OneMember.ROOT))
                .adjusted("files-1", "");
    }

    private static GroupMessage kept(long version) {
        return new GroupMessage.DefinitionKept("b", "files", version, Optional.empty());
    }

    private static void assertWarns(Answer answer) {
        assertThat(answer.exit()).isEqualTo(ExitCode.DONE);
        assertThat(answer.reasons()).extracting(Reason::code).containsExactly("CHANGE-NOT-REPLICATED");
    }

    private List<String> findings() {
        Moment now = new Moment(a.wall(), 0, "id", Map.of(), true, Stopping.NOTHING);
        return MemberStatus.known(a.me, a.state, a.memory, now, Optional.empty()).notes().stream()
                .map(Reason::code)
                .toList();
    }

    /** Appliance a reboots, and receives the definition that b serves after a failover. */
    private void returnTo(GroupDefinition served) {
        a.booted("next").restarted().hears(new GroupMessage.Definition("b", "files", served.under(2), B2));
    }

    @Test
    void answersOnceTheStandbyHasStoredTheChange() {
        a.hears(a.standsBy("b"));

        assertThat(change().answered()).isEmpty();
        assertThat(a.hears(kept(GROUP.version())).answered()).isEmpty();
        assertThat(a.storedBy("b").answer()).isEqualTo(Answer.done("added"));
    }

    @Test
    void warnsAtOnceIfTheStandbyIsSilent() {
        assertWarns(change().answer());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void warnsIfTheStandbyDoesNotAnswer(boolean sendsHeartbeats) {
        a.hears(a.standsBy("b"));
        change();
        if (sendsHeartbeats) {
            assertThat(a.at(4_000).hears(a.standsBy("b")).tick().answered()).isEmpty();
        }

        assertWarns(a.at(sendsHeartbeats ? 5_000 : 4_000).tick().answer());
    }

    @Test
    void anotherDefinitionWithTheSameVersionIsNoConfirmation() {
        OneMember b = OneMember.of("b", GROUP.withUnits(List.of("other.service")), A1);
        a.hears(a.standsBy("b"));
        change();
        assertThat(b.state.version()).isEqualTo(a.state.version());

        for (int round = 0; round < 2; round++) {
            assertThat(a.answered()).isEmpty();
            b.hears(new GroupMessage.Definition(
                    "a", "files", a.state.definition().orElseThrow(), A1));
            a.hears(b.sent().get(0).message());
        }

        assertThat(a.answer()).isEqualTo(Answer.done("added"));
        assertThat(b.state.definition()).isEqualTo(a.state.definition());
    }

    @Test
    void reportsAnOverruledChangeUntilItIsAcknowledged() {
        change();
        returnTo(GROUP.withMaintenance("a", true));

        assertThat(a.state.overruled()).containsExactly("units");
        assertThat(findings()).containsExactly("CHANGE-OVERRULED");
        a.wants(new OperatorRequest.Resolve(OneMember.ROOT));
        assertThat(findings()).isEmpty();
    }

    @Test
    void reportsNothingIfTheChangeHasArrivedUnconfirmed() {
        change();
        returnTo(addUnit(GROUP).withMaintenance("a", true));

        assertThat(findings()).isEmpty();
    }

    @Test
    void reportsNothingIfAConfirmedChangeIsRevertedLater() {
        change();
        a.hears(a.standsBy("b"));
        assertThat(a.sent()).anyMatch(send -> send.message() instanceof GroupMessage.Definition);
        a.storedBy("b");
        returnTo(GROUP);

        assertThat(findings()).isEmpty();
    }
}
