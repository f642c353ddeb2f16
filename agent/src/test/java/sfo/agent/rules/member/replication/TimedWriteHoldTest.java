package sfo.agent.rules.member.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.B2;
import static sfo.agent.rules.member.Voting.NOON;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** A standby of 0.3.0 or earlier fails over without the replica vote, so its primary still observes the write hold (I4). */
class TimedWriteHoldTest {
    private static final GroupDefinition MANUAL = Voting.group(Voting.witness(0));
    private static final GroupDefinition AUTOMATIC = MANUAL.withAutoFailover(Optional.of(AutoFailover.on(NOON)));
    private static final Volume TANK = MANUAL.volumes().get(0);
    private static final long HOLD = Timings.WRITE_HOLD.toMillis();
    private static final long START = 30_000;

    private static OneMember serving(GroupDefinition group) {
        return OneMember.serving("a", group, A1).at(START);
    }

    private static OneMember withVote(boolean settled) {
        return serving(AUTOMATIC)
                .stored(n -> new GroupEvent.ReplicaRecorded(n, new ReplicaRecord(A1, 1, "", true), settled, NOON));
    }

    private static Input mirror(Sync sync, Hold hold) {
        return new Input.Mirrors(
                List.of(new MirrorState("files", TANK.name(), Role.PRIMARY, A1, sync, Optional.of(NOON), 0, "link", "")
                        .withHold(hold)));
    }

    private static OneMember stopForRestart(OneMember a) {
        return a.wants(new OperatorRequest.Resume(OneMember.ROOT, List.of(), Optional.empty(), true))
                .ended("files-1", Kind.START, "a", Outcome.UNDONE, "stopped");
    }

    @Test
    void restartWaitsForTheHold() {
        OneMember a = stopForRestart(serving(AUTOMATIC));
        assertThat(a.answered()).isEmpty();
        assertThat(a.at(START + HOLD - 1).tick().state.openOperation()).isEmpty();
        assertThat(a.at(START + HOLD).tick().opened().order().kind()).isEqualTo(Kind.RESUME);
    }

    @Test
    void restartEndsIfTheStandbyTakesOverDuringTheHold() {
        OneMember a =
                stopForRestart(serving(AUTOMATIC)).hears(Sample.busy("b", B2)).tick();
        assertThat(a.state.openOperation()).isEmpty();
        assertThat(a.answer().reasons()).extracting(Reason::code).containsExactly("WRONG-APPLIANCE");
    }

    @Test
    void otherGroupsRestartAtOnce() {
        for (OneMember a : List.of(serving(MANUAL), withVote(true))) {
            assertThat(stopForRestart(a).opened().order().kind()).isEqualTo(Kind.RESUME);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"REPLICATING", "BLOCKED"})
    void disablingAMirrorWaitsForTheHoldIfTheStandbyIsSilent(Sync sync) {
        OneMember a = serving(AUTOMATIC).on(mirror(sync, Hold.OFF)).on(new Input.MirrorRequest("w", TANK, false));
        assertThat(a.effects(MemberEffect.SetMirroring.class)).isEmpty();
        assertThat(a.beat("b").mirrors()).extracting(MirrorState::sync).containsExactly(Sync.SOLO);
        assertThat(a.at(START + HOLD).tick().effects(MemberEffect.SetMirroring.class))
                .isEmpty();
        assertThat(a.at(START + 2 * HOLD).tick().effects(MemberEffect.SetMirroring.class))
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"false,OFF,false", "false,STALE,false", "false,ON,true", "true,STALE,true"})
    void daemonRestartWaitsUntilTheVoteIsInEffect(boolean settled, Hold hold, boolean restarts) {
        OneMember a = withVote(settled).on(mirror(Sync.FAILED, hold));
        a.on(new Input.HealthChecked(
                a.state.servingSaga(), List.of(Fault.Kind.DAEMON.fails(TANK.name(), "gone")), Map.of()));
        assertThat(a.orders().stream().anyMatch(it -> it.order() instanceof SagaRequest.Repair))
                .isEqualTo(restarts);
    }
}
