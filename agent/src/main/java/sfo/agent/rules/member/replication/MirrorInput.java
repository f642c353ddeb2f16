package sfo.agent.rules.member.replication;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.member.core.Link;
import sfo.agent.rules.progress.CopyFacts;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/** An input to the replication of one group. */
public sealed interface MirrorInput {
    /**
     * This appliance's role has changed. The assignment is empty if the group was destroyed or the appliance has left
     * it.
     */
    record Assigned(Optional<Assignment> assignment) implements MirrorInput {}

    /** The mirror states in a peer's heartbeat. */
    record PeerStates(String peer, List<MirrorState> states) implements MirrorInput {}

    /** What the member knows about the progress of the local copies, by volume. */
    record Copies(Map<String, CopyFacts> copies) implements MirrorInput {}

    record Received(MirrorMessage message) implements MirrorInput {}

    /** Whether an operator has agreed to discard the replicas' diverged writes. */
    record AcceptLoss(boolean accepted) implements MirrorInput {}

    /** The mirror to a former standby must end. */
    record Drop(Volume volume, String link) implements MirrorInput {}

    /** The writes that are held for this link may complete. */
    record Release(Volume volume, String link, boolean discardable) implements MirrorInput {}

    /** The standby is shutting down, and the primary may write alone. */
    record EndLinks(List<Link> links) implements MirrorInput {}

    /** A local mirror may have changed. */
    record Changed() implements MirrorInput {}

    /** Answers {@link MirrorEffect.Read}; {@code nanos} is by the monotonic clock. */
    record StatesRead(List<MirrorState> states, long nanos) implements MirrorInput {}

    record ReadFailed(String error) implements MirrorInput {}

    /** Answers a {@link MirrorTask.Open} that succeeded. */
    record TargetOpened(MirrorTask.Open task, Target target) implements MirrorInput {}

    /** Answers every other task; {@code error} is empty if it succeeded. */
    record TaskEnded(MirrorTask task, String error) implements MirrorInput {}

    /** Sent each second while {@link ReplicationMachine.Result#unsettled} is true. */
    record Tick() implements MirrorInput {}
}
