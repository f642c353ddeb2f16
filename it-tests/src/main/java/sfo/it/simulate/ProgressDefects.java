package sfo.it.simulate;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.member.replication.ReplicationMemory;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.protocol.model.MirrorState;
import sfo.protocol.peer.MirrorMessage.OpenTarget;

/** Deliberate defects in the handling of restored and reinstalled appliances. */
final class ProgressDefects {
    private ProgressDefects() {}

    static Rules recordingNoProgress() {
        return Defects.seeing(ProgressDefects::withoutProgress);
    }

    /** An owner takes its missing copy for a new volume, and no progress contradicts it. */
    static Rules overlookingAMissingCopy() {
        return Defects.seeing(input -> input instanceof Input.Mirrors mirrors
                ? new Input.Mirrors(
                        mirrors.states().stream().map(ProgressDefects::recorded).toList())
                : withoutProgress(input));
    }

    static Rules ignoringTheBranchPoint() {
        return new Rules() {
            @Override
            ReplicationMachine.Result replication(
                    String self, String group, ReplicationMemory memory, MirrorInput input) {
                MirrorInput blind =
                        input instanceof MirrorInput.Received received && received.message() instanceof OpenTarget open
                                ? new MirrorInput.Received(new OpenTarget(
                                        open.from(),
                                        open.group(),
                                        open.volume(),
                                        open.claim(),
                                        open.acceptLoss(),
                                        Optional.empty()))
                                : input;
                return super.replication(self, group, memory, blind);
            }
        };
    }

    private static Input withoutProgress(Input input) {
        return input instanceof Input.HealthChecked checked
                ? new Input.HealthChecked(checked.term(), checked.faults(), Map.of())
                : input;
    }

    private static MirrorState recorded(MirrorState state) {
        return ReplicaRules.isMissing(state)
                ? new MirrorState(
                        state.group(),
                        state.volume(),
                        state.role(),
                        state.claim(),
                        state.sync(),
                        Optional.of(Instant.EPOCH),
                        0,
                        "",
                        "")
                : state;
    }
}
