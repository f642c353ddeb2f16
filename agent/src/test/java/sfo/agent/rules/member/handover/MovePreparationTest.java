package sfo.agent.rules.member.handover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaState;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Planned.Kind;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Target;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Plan;
import sfo.testing.Make;

/** A planned move, on the active appliance and on the member that forwards it. */
@Timeout(20)
public class MovePreparationTest {
    private static final Claim A1 = Sample.claim(1, "a");
    private static final GroupDefinition GROUP = Sample.group();
    private static final Input MOUNTS_FREE = new Input.MountsInspected("w", List.of());

    public static OperatorRequest.Planned planned(Kind kind, String appliance, boolean dryRun) {
        return new OperatorRequest.Planned(new Requests.Planned("files", kind, appliance, dryRun), OneMember.ROOT);
    }

    private static OperatorRequest.Planned moveTo(String to) {
        return planned(Kind.MOVE, to, false);
    }

    private static MirrorState mirror(Role role, Sync sync) {
        return new MirrorState("files", "tank", role, A1, sync, Optional.empty(), 0, "", "");
    }

    private static Beat standby(String name, Sync sync) {
        return Make.beat(
                name,
                "files",
                "boot",
                3,
                A1,
                false,
                true,
                List.of(mirror(Role.SECONDARY, sync)),
                List.of(),
                "m",
                Map.of(),
                false);
    }

    private static OneMember a(GroupDefinition group) {
        return OneMember.serving("a", group, A1).on(new Input.Mirrors(List.of(mirror(Role.PRIMARY, Sync.REPLICATING))));
    }

    private static OneMember ready() {
        return a(GROUP).hears(standby("b", Sync.REPLICATING));
    }

    private static SagaState released() {
        return OneMember.of("a", GROUP, A1)
                .saga("files-1", SagaEvent.Kind.START, "a")
                .apply(new SagaEvent.UndoRequested(2, "b", "eve", "kernel update", Sample.NOON, true, false))
                .apply(new SagaEvent.TurnedBack(3, "move", Sample.NOON));
    }

    private static <M extends GroupMessage> M sent(OneMember from, Class<M> kind) {
        return from.sent().stream()
                .map(MemberEffect.Send::message)
                .filter(kind::isInstance)
                .map(kind::cast)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void handsOverOnceMountsAreFree() {
        OneMember a = ready().wants(moveTo("b"));
        assertThat(a.effects())
                .containsExactly(new MemberEffect.InspectMounts(
                        "w", GROUP, new MemberEffect.CheckHealth(GROUP, Optional.of("files-1"))));
        a.on(MOUNTS_FREE);
        assertThat(a.events()).containsExactly(new GroupEvent.OperationReopened(6, "files-1", "move", Sample.NOON));
        assertThat(a.told("files-1"))
                .containsExactly(new SagaInput.Undo("b", "root", "typed by hand", true, false, false));
    }

    @Test
    void refusesMoveOnBusyMountBeforeInterruptingClients() {
        Reason busy = new Reason("MOUNT-BUSY", Weight.BLOCKS, "in use by vi", "stop it");
        OneMember a = ready().wants(moveTo("b")).on(new Input.MountsInspected("w", List.of(busy)));
        assertThat(a.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(a.answer().reasons()).singleElement().satisfies(reason -> {
            assertThat(reason.code()).isEqualTo(busy.code());
            assertThat(reason.mend()).contains("--force");
        });
        assertThat(a.orders()).isEmpty();
    }

    @Test
    void waitsForReplicaBeforeMoving() {
        OneMember a = a(GROUP).hears(standby("b", Sync.INCONSISTENT))
                .wants(moveTo("b"))
                .on(MOUNTS_FREE);
        assertThat(a.shown()).extracting(Progress::title).containsExactly("Resync b");
        assertThat(a.told("files-1")).isEmpty();
        assertThat(a.hears(standby("b", Sync.REPLICATING)).tick().told("files-1"))
                .hasSize(1);
    }

    @Test
    void requiresAnotherReadyMemberAsDestination() {
        assertThat(ready().wants(moveTo("z")).answer()).satisfies(Says.answer(ExitCode.USAGE, "\"z\"", "a, b"));
        assertThat(ready().wants(moveTo("a")).answer()).satisfies(Says.answer(ExitCode.REFUSED, "nothing to move"));
        assertThat(refusal(a(GROUP))).containsExactly("DESTINATION-SILENT");
        assertThat(refusal(a(GROUP).hears(Sample.busy("b", A1)))).containsExactly("DESTINATION-BUSY");
        assertThat(refusal(a(GROUP).hears(standby("b", Sync.SOLO)))).containsExactly("MIRROR-DIVERGED");
        assertThat(refusal(a(GROUP.withMaintenance("b", true)).hears(standby("b", Sync.REPLICATING))))
                .containsExactly("IN-MAINTENANCE");
    }

    private static List<String> refusal(OneMember a) {
        a.wants(moveTo("b")).on(MOUNTS_FREE);
        assertThat(a.events()).isEmpty();
        return a.answer().reasons().stream().map(Reason::code).toList();
    }

    @Test
    void onlyRequestsPlanOnDryRun() {
        OneMember a = ready().wants(planned(Kind.MOVE, "b", true)).on(MOUNTS_FREE);
        assertThat(a.effects())
                .containsExactly(new MemberEffect.ReadSaga("w", new OperatorRequest.ShowPlan(true), "files-1"));
        assertThat(a.memory.operation()).isEmpty();
    }

    @Test
    void recordsOperatorAndReasonInBothHistories() {
        OneMember a = ready().wants(moveTo("b")).on(MOUNTS_FREE).on(new Input.SagaWantsHandOver("files-1", released()));
        Claim offer = a.effects(MemberEffect.OpenTargets.class).get(0).offer();
        List<Target> targets = List.of(new Target("tank", "10.0.0.1", 10_809, "export"));
        a.on(new Input.TargetsOpened(offer, targets, ""));
        OneMember b =
                OneMember.of("b", GROUP, A1).hears(Sample.busy("a", A1)).hears(sent(a, GroupMessage.OfferPermit.class));
        a.hears(sent(b, GroupMessage.AskPermit.class))
                .on(new Input.PermitStored(new SagaEvent.Permitted(4, offer, targets, 15_000, Sample.NOON)));
        b.hears(sent(a, GroupMessage.Permit.class));

        assertThat(b.opened().order().by()).isEqualTo(new Requests.Operator(0, "eve", "move from a: kernel update"));
        assertThat(SagaViews.view(released()).kind()).isEqualTo("move");
        assertThat(SagaViews.view(released()).reason()).isEqualTo("kernel update (to b)");
    }

    @Test
    void reportsRollbackWhenResourcesCannotStop() {
        OneMember a = ready().wants(moveTo("b"))
                .on(MOUNTS_FREE)
                .ended("files-1", SagaEvent.Kind.START, "a", SagaEvent.Outcome.DONE, "");
        assertThat(a.answer())
                .satisfies(Says.answer(ExitCode.ROLLED_BACK, "the move failed", "a serves group files again"));
    }

    @Test
    void skipsMirrorStepWhenRevertingReceivedGroup() {
        Plan received = Planner.plan(
                new Planner.Input(
                        GROUP,
                        "b",
                        "a",
                        A1,
                        Map.of("tank", "/srv/tank"),
                        List.of(new Target("tank", "10.0.0.1", 10_809, "export")),
                        List.of(),
                        Optional.empty()),
                List.of());
        assertThat(received.step("storage.mirror.tank")).isPresent();
        Plan reverted = SagaState.EMPTY
                .apply(new SagaEvent.Opened(
                        1,
                        "files-1",
                        SagaEvent.Kind.HAND_OVER,
                        received,
                        A1,
                        "boot",
                        "root",
                        "",
                        Optional.empty(),
                        Sample.NOON))
                .apply(Make.undoRequested(2, "a", "root", "", Sample.NOON))
                .plan();
        assertThat(reverted.steps()).hasSize(received.steps().size() - 1);
        assertThat(reverted.step("storage.mirror.tank")).isEmpty();
        assertThat(reverted.step("storage.mount.tank").orElseThrow().after()).containsExactly("storage.primary.tank");
    }

    @Test
    void doesNotReclaimGroupThatMovedToThirdMember() {
        GroupDefinition three = Sample.members("a", "b", "c");
        OneMember a = OneMember.serving("a", three, A1)
                .stored(n -> new GroupEvent.OperationReopened(n, "files-1", "move", Sample.NOON))
                .on(new Input.SagaWantsHandOver("files-1", released()));
        Claim offer = a.effects(MemberEffect.OpenTargets.class).get(0).offer();
        a.on(new Input.TargetsOpened(offer, List.of(new Target("tank", "10.78.0.11", 10_900, "tank")), ""));
        a.hears(new GroupMessage.AskPermit("b", "files", offer, "nonce"));
        a.on(new Input.PermitStored(new SagaEvent.Permitted(4, offer, List.of(), 15_000, Sample.NOON)));
        Claim movedOn = Sample.claim(3, "c");
        OneMember b = OneMember.of("b", three, movedOn).hears(sent(a, GroupMessage.Permit.class));

        a.hears(sent(b, GroupMessage.NotOpened.class));
        a.ended(
                "files-1",
                OneMember.over(
                        released().apply(new SagaEvent.HandOverEnded(4, false, "late", Sample.NOON)),
                        SagaEvent.Outcome.UNDONE,
                        "move"));
        assertThat(a.state.claim()).isEqualTo(movedOn);
        assertThat(a.orders()).isEmpty();
    }

    // --- requested on the standby

    private static OneMember forwarding(OneMember a, OperatorRequest.Planned request) {
        return OneMember.of("b", GROUP, A1).hears(a.tick().beat("b")).wants(request);
    }

    @Test
    void forwardsRequestAndRelaysProgressAndAnswer() {
        OneMember a = ready();
        OneMember b = forwarding(a, moveTo("b"));
        GroupMessage.Forward request = sent(b, GroupMessage.Forward.class);
        String id = a.hears(request)
                .effects(MemberEffect.InspectMounts.class)
                .get(0)
                .requestId();
        assertThat(a.hears(request).effects()).as("a duplicate").isEmpty();

        a.on(new Input.MountsInspected(id, List.of()));
        assertThat(a.told("files-1"))
                .containsExactly(new SagaInput.Undo("b", "root", "typed by hand", true, false, false));
        assertThat(b.hears(sent(a, GroupMessage.ForwardProgress.class)).shown())
                .extracting(Progress::title)
                .containsExactly("b is up to date");

        a.ended("files-1", SagaEvent.Kind.START, "a", SagaEvent.Outcome.DONE, "");
        assertThat(a.answered()).isEmpty();
        assertThat(b.hears(sent(a, GroupMessage.ForwardResult.class)).answer())
                .satisfies(Says.answer(ExitCode.ROLLED_BACK, "the move failed"));
    }

    @Test
    void rejectsDelayedForwardedRequest() {
        OneMember a = ready();
        GroupMessage.Forward request = sent(forwarding(a, moveTo("b")), GroupMessage.Forward.class);
        a.at(5_000).hears(request);
        assertThat(sent(a, GroupMessage.ForwardResult.class).exit()).isEqualTo(ExitCode.BUSY);
        assertThat(a.memory.operation()).isEmpty();
    }

    @Test
    void waitsOnlyWhileActiveApplianceReportsProgress() {
        OneMember a = ready();
        OneMember b = forwarding(a, moveTo("b"));
        a.hears(sent(b, GroupMessage.Forward.class)).at(9_000).tick();
        b.at(9_000).hears(sent(a, GroupMessage.ForwardProgress.class));
        assertThat(b.at(18_999).tick().answered()).isEmpty();
        assertThat(b.at(19_000).tick().answer())
                .satisfies(Says.answer(ExitCode.NEEDS_ATTENTION, "unknown", "sfo status files"));
    }

    @Test
    void suggestsFailoverWhenActiveApplianceIsSilent() {
        Answer answer = OneMember.of("b", GROUP, A1).wants(moveTo("b")).answer();
        assertThat(answer.exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer.reasons().get(0).mend()).contains("sfo failover files");
    }

    @Test
    void forcedMoveEndsTheHoldersOfABusyMount() {
        OneMember a = ready().wants(new OperatorRequest.Planned(
                        new Requests.Planned("files", Kind.MOVE, "b", false, true), OneMember.ROOT))
                .on(new Input.MountsInspected("w", List.of(ReasonCode.MOUNT_BUSY.blocks("in use by vi", "stop it"))));
        assertThat(a.told("files-1"))
                .containsExactly(new SagaInput.Undo("b", "root", "typed by hand", true, true, false));
    }

    @Test
    void moveAfterAFaultNeedsNoFlag() {
        OneMember a = ready().wants(moveTo("b"));
        a.on(new Input.HealthChecked(
                        a.state.servingSaga(), List.of(Fault.Kind.LINK.fails("fo0", "no carrier")), Map.of()))
                .on(new Input.MountsInspected("w", List.of(ReasonCode.MOUNT_BUSY.blocks("in use by vi", "stop it"))));
        assertThat(a.told("files-1"))
                .containsExactly(new SagaInput.Undo("b", "root", "typed by hand", true, true, true));
    }
}
