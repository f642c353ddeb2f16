package sfo.agent.rules.member.handover;

import java.util.List;
import sfo.agent.rules.member.core.Stage;
import sfo.protocol.model.MirrorState;

/** The states of an undo or move while the giver still serves the group. */
public sealed interface PreparationState extends Stage {
    /**
     * Checks for busy mounts first, because a busy mount would otherwise fail the move after clients were interrupted.
     */
    record InspectingMounts() implements PreparationState {}

    /**
     * The receiver does not have every write yet.
     *
     * @param progressAt when the resync last made progress, by the monotonic clock
     * @param reported the receiver's mirror states at that time
     */
    record Resyncing(String to, long progressAt, List<MirrorState> reported) implements PreparationState {}
}
