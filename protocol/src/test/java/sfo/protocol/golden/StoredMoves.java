package sfo.protocol.golden;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;

/** Sample events and messages for planned moves and maintenance, keyed by golden file name. */
final class StoredMoves {
    private static final Requests.Operator BY = new Requests.Operator(0, "root", "kernel update");

    private StoredMoves() {}

    static Map<String, Object> samples() {
        return Map.of(
                "group-message.beat.leaving",
                new GroupMessage.Beat(
                        "a",
                        "files",
                        "boot-1",
                        3,
                        Stored.CLAIM,
                        true,
                        false,
                        List.of(),
                        List.of(),
                        "m7",
                        Map.of(),
                        false,
                        false,
                        "b",
                        "",
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.empty()),
                "saga-event.undo-requested.move",
                new SagaEvent.UndoRequested(10, "b", "root", "kernel update", Stored.AT, true, false),
                "saga-event.undo-requested.force",
                new SagaEvent.UndoRequested(10, "b", "root", "", Stored.AT, true, true),
                "saga-event.step-undone.evicted",
                new SagaEvent.StepUndone(12, "storage.mount.tank", 70, Stored.AT, List.of("vi (process 7)")),
                "group-message.permit.move",
                new GroupMessage.Permit(
                        "a",
                        "files",
                        Stored.CLAIM,
                        "n1",
                        Stored.GROUP.withMaintenance("a", true),
                        List.of(),
                        15_000,
                        Optional.of(BY)),
                "group-message.not-opened.successor",
                new GroupMessage.NotOpened(
                        "b", "files", Stored.CLAIM, "too late", Optional.of(new Claim(3, "c", "77aa"))),
                "group-message.forward",
                new GroupMessage.Forward(
                        "b",
                        "files",
                        "r1",
                        Stored.CLAIM,
                        "m7",
                        new Requests.Planned("files", Requests.Planned.Kind.MOVE, "b", false),
                        BY),
                "group-message.forward-progress",
                new GroupMessage.ForwardProgress(
                        "a",
                        "files",
                        "r1",
                        Optional.of(new Progress("move", "resync", "Resync b", "running", 0, "5 MiB behind"))),
                "group-message.forward-result",
                new GroupMessage.ForwardResult(
                        "a",
                        "files",
                        "r1",
                        ExitCode.DONE,
                        "0 steps",
                        List.of(new Reason("IN-MAINTENANCE", Reason.Weight.WARNS, "a is in maintenance", "wait")),
                        Optional.of(new Views.PlanView(
                                new Plan("files", "a", "a", List.of()), "3f9a0c12d4e5", 900, Optional.empty())),
                        Optional.empty()));
    }
}
