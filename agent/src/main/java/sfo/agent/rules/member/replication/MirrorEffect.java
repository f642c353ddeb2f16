package sfo.agent.rules.member.replication;

import java.util.List;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/** The effects that a group's replication state machine asks its actor to perform. */
public sealed interface MirrorEffect {
    record Send(String to, MirrorMessage message) implements MirrorEffect {}

    /** Reads the states of the local mirrors. */
    record Read(List<Volume> volumes) implements MirrorEffect {}

    /** Tells the member the new states. */
    record Publish(List<MirrorState> states) implements MirrorEffect {}

    record Run(MirrorTask task) implements MirrorEffect {}

    record Warn(String text) implements MirrorEffect {}
}
