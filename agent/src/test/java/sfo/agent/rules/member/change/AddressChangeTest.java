package sfo.agent.rules.member.change;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.NOON;
import static sfo.agent.rules.member.Voting.after;
import static sfo.agent.rules.member.Voting.answer;
import static sfo.agent.rules.member.Voting.at;
import static sfo.agent.rules.member.Voting.sent;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

/** Appliance a serves the group and changes its address. */
class AddressChangeTest {
    private static final String OLD = "10.77.0.100/24";
    private static final String NEW = "10.77.0.101/24";
    private static final Member A = Voting.member("a");
    private static final GroupDefinition BEFORE = Voting.group(Voting.NONE);

    private GroupState state = Voting.servedByA(BEFORE);
    private Decision last = new Decision(Memory.fresh(0), List.of(), List.of());

    private static GroupDefinition readdressed(GroupDefinition group) {
        return group.withInterfaces(List.of(Sample.slot("fo0", NEW)));
    }

    private static Plan plan(GroupDefinition group) {
        return Planner.plan(new Planner.Input(
                group, "a", "a", A1, Map.of("tank", "/srv/tank"), List.of(), List.of(), Optional.empty()));
    }

    private static Input serves(GroupDefinition group) {
        SagaState saga = SagaState.EMPTY
                .apply(new SagaEvent.Opened(
                        1,
                        "files-1",
                        SagaEvent.Kind.START,
                        plan(group),
                        A1,
                        "boot",
                        "root",
                        "",
                        Optional.empty(),
                        NOON))
                .apply(new SagaEvent.Ended(2, SagaEvent.Outcome.DONE, List.of(), NOON));
        return new Input.SagaServes("files-1", saga);
    }

    private void on(long millis, Input input) {
        last = MemberRules.on(A, state, last.memory(), at(millis), input);
        state = after(state, last);
    }

    private void request() {
        Operator root = new Operator(0, "root", "");
        on(0, new Input.Request("op", new OperatorRequest.Change(AddressChangeTest::readdressed, "changed", root)));
    }

    private void standbyStores(long version) {
        on(10, new Input.Received(new GroupMessage.DefinitionKept("b", "files", version, Optional.empty())));
    }

    private void sagaEnds(AdjustResult result) {
        request();
        standbyStores(state.version());
        on(20, new Input.SagaAdjusted("files-1", adjustments().get(0).id(), result));
    }

    private List<SagaRequest.Adjust> adjustments() {
        return last.effects().stream()
                .filter(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust)
                .map(act -> (SagaRequest.Adjust) ((MemberEffect.Saga) act).order())
                .toList();
    }

    private List<String> defined() {
        return state.definition().orElseThrow().interfaces().get(0).addresses().stream()
                .map(Cidr::toString)
                .toList();
    }

    @Test
    void interfaceChangesOnlyAfterTheStandbyKnowsBothAddresses() {
        request();
        assertThat(defined()).containsExactly(OLD, NEW);
        assertThat(sent(last, "b")).hasAtLeastOneElementOfType(GroupMessage.Definition.class);
        assertThat(adjustments()).isEmpty();

        standbyStores(BEFORE.version());
        assertThat(adjustments()).isEmpty();

        standbyStores(state.version());
        assertThat(adjustments()).extracting(SagaRequest.Adjust::plan).containsExactly(plan(readdressed(BEFORE)));
    }

    @Test
    void successLeavesOnlyTheNewAddress() {
        sagaEnds(AdjustResult.of(""));
        assertThat(answer(last).exit()).isEqualTo(ExitCode.DONE);
        assertThat(defined()).containsExactly(NEW);
        assertThat(state.version()).isEqualTo(BEFORE.version() + 2);
    }

    @Test
    void failureLeavesOnlyTheOldAddress() {
        sagaEnds(AdjustResult.of("gateway is silent"));
        assertThat(answer(last).exit()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(defined()).containsExactly(OLD);
    }

    @Test
    void failedRollbackIsNotReportedAsServed() {
        sagaEnds(AdjustResult.afterRollback("gateway is silent", "no carrier"));
        assertThat(answer(last).exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(answer(last).text()).contains("no carrier").doesNotContain("served as before");
    }

    @Test
    void refusesChangeWhenStandbyIsSilent() {
        request();
        on(CurrentOperation.PEER_TIMEOUT.toMillis(), new Input.Tick());
        assertThat(answer(last).reasons()).extracting(Reason::code).containsExactly("MEMBER-SILENT");
        assertThat(adjustments()).isEmpty();
        assertThat(defined()).containsExactly(OLD);
    }

    @Test
    void restoresDefinitionFromSagaAfterRestart() {
        request();
        on(10, serves(BEFORE));
        assertThat(defined()).as("while the change is running").containsExactly(OLD, NEW);

        GroupState stored = state;
        last = new Decision(Memory.fresh(0), List.of(), List.of());
        on(20, serves(BEFORE));
        assertThat(defined()).containsExactly(OLD);

        state = stored;
        on(20, serves(readdressed(BEFORE)));
        assertThat(defined()).containsExactly(NEW);
        on(30, serves(readdressed(BEFORE)));
        assertThat(last.events()).isEmpty();
    }

    @Test
    void closesInterfaceFirstRenewsLeaseAndOpensLast() {
        GroupDefinition leased = BEFORE.withLease(Optional.of(new Lease(5)));
        InterfaceRestart restart = InterfaceRestart.between(plan(leased), plan(readdressed(leased)));
        assertThat(restart.close()).extracting(Step::id).containsExactly("open.fo0");
        assertThat(restart.apply())
                .extracting(Step::id)
                .containsExactly(
                        "network.free.fo0",
                        "network.interface.fo0",
                        "network.lease.fo0",
                        "verify.smb",
                        "verify.nfs",
                        "wire.fo0",
                        "open.fo0");
    }

    @Test
    void restartsOnlyInterfacesChangedOnThisAppliance() {
        GroupDefinition two =
                BEFORE.withInterfaces(List.of(Sample.slot("fo0", OLD), Sample.slot("fo1", "10.77.0.110/24")));
        Map<String, Nic> nics = Map.of("a", new Nic("eth0", Nic.Use.SHARED), "b", new Nic("eth7", Nic.Use.SPARE));
        GroupDefinition changed =
                two.withInterfaces(List.of(Sample.slot("fo0", OLD).on(nics), Sample.slot("fo1", NEW)));
        InterfaceRestart restart = InterfaceRestart.between(plan(two), plan(changed));
        assertThat(restart.close()).extracting(Step::id).containsExactly("open.fo1");
        assertThat(restart.apply()).extracting(Step::id).isNotEmpty().allMatch(id -> id.endsWith(".fo1"));
    }
}
