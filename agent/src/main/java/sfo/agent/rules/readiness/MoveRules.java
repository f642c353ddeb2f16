package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views.MemberView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage.Beat;

/** Decides whether a group can move to another member now. The conditions are those of an undo. */
public final class MoveRules {
    private MoveRules() {}

    /** Why {@code to} cannot receive the group; {@code beat} is its last heartbeat, if it responds. */
    public static List<Reason> mayReceive(String to, Optional<Beat> beat, String group) {
        if (beat.isEmpty()) {
            return List.of(destinationSilent(to, group));
        }
        if (!beat.get().standingBy()) {
            return List.of(ReasonCode.DESTINATION_BUSY.blocks(
                    to + " is not a standby: an operation is in progress there",
                    "on " + to + ", run: sfo status " + group));
        }
        return UndoRules.mayReturn(to, beat, group);
    }

    /** Why the volumes cannot be mirrored to {@code to}. */
    public static List<Reason> mayHoldReplicas(GroupDefinition group, String to, Optional<Beat> beat) {
        if (beat.isEmpty()) {
            return List.of(
                    ReasonCode.DESTINATION_SILENT.blocks(to + " is not responding", "start " + to + " and its agent"));
        }
        String overwrite = "to discard those writes (they are saved as a split-brain copy), run: sfo group set "
                + group.name() + " --replica " + to + " --accept-loss";
        return Stream.concat(MaintenanceRules.barred(group, to).stream(), mayReceive(to, beat, group.name()).stream())
                .map(reason -> reason.weight() == Weight.LOSSY ? reason.withRemedy(overwrite) : reason)
                .toList();
    }

    public static Reason destinationSilent(String to, String group) {
        return ReasonCode.DESTINATION_SILENT.blocks(
                to + " is not responding; a move requires it to be online as a standby",
                "start " + to + " and its agent, then run: sfo move " + group + " --to " + to);
    }

    /** See {@link UndoRules#stillJoining}. */
    public static Optional<Reason> stillJoining(String to, List<MemberView> members) {
        return UndoRules.stillJoining(to, members)
                .map(joining -> ReasonCode.DESTINATION_BUSY.blocks(joining.text(), joining.mend()));
    }

    public static Answer notAMember(GroupDefinition group, String appliance) {
        return Answer.of(
                ExitCode.USAGE,
                "\"" + appliance + "\" is not a member of group " + group.name() + ": expected one of "
                        + String.join(", ", group.members()));
    }

    /** @param word the refused command */
    public static Answer activeSilent(String word, String group, String active) {
        String who = active.isEmpty() ? "the active appliance" : "the active appliance " + active;
        return Answer.refused(
                word + " refused: " + who + " is not responding. No changes were made.",
                List.of(ReasonCode.MEMBER_SILENT.blocks(
                        who + " of group " + group + " sends no heartbeats",
                        "start its agent; if the appliance has failed, run: sfo failover " + group)));
    }
}
