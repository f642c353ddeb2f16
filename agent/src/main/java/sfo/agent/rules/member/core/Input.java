package sfo.agent.rules.member.core;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.progress.StoredProgress;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.Hello.GroupClaim;
import sfo.protocol.plan.Step;

/** An input to a group member. {@code requestId} identifies the operator's request that receives the answer. */
public sealed interface Input {
    record Received(GroupMessage message) implements Input {}

    /** The claim that a peer reported in its hello. Hellos work without cluster membership (ADR 0005). */
    record Hello(String from, Claim claim) implements Input {}

    /** Sent at every {@link Timings#HEARTBEAT}. */
    record Tick() implements Input {}

    /** Sent when the delay requested by {@link MemberEffect.WakeIn} has passed. */
    record Wake() implements Input {}

    record Request(String requestId, OperatorRequest request) implements Input {}

    /** An operator enables or disables the mirror of a volume. */
    record MirrorRequest(String requestId, Volume volume, boolean enabled) implements Input {}

    /** Answers {@link MemberEffect.Assess}; {@code error} says why there is no assessment. */
    record Assessed(String requestId, OperatorRequest request, Optional<Assessment> assessment, String error)
            implements Input {}

    /**
     * Answers {@link MemberEffect.Fence}.
     *
     * @param off whether the device confirmed that the power is off
     * @param detail the device's output, or the error
     */
    record Fenced(String requestId, String appliance, boolean off, String detail) implements Input {}

    /** Answers {@link MemberEffect.AskClaims}, with the members that responded. */
    record PeerClaims(String requestId, Map<String, GroupClaim> claims) implements Input {}

    /** Answers {@link MemberEffect.ReadSaga}. */
    record SagaRead(String requestId, OperatorRequest request, String saga, SagaState state) implements Input {}

    /** Answers {@link MemberEffect.OpenTargets}; {@code error} is empty if all are open. */
    record TargetsOpened(Claim offer, List<Target> targets, String error) implements Input {}

    /** Answers {@link MemberEffect.InspectMounts}. */
    record MountsInspected(String requestId, List<Reason> findings) implements Input {}

    /** Answers {@link MemberEffect.ProbeReceiver}. */
    record ReceiverProbed(Claim permit, boolean dead) implements Input {}

    /** Sent when the timer set by {@link MemberEffect.ExpectHeartbeat} expires. */
    record HeartbeatMissed(String appliance) implements Input {}

    /** Answers {@link MemberEffect.Probe}; {@code at} is when the probe began. */
    record Probed(String appliance, boolean dead, Instant at) implements Input {}

    /** Follows {@link Probed} if the host has accepted or refused a connection to its agent's port. */
    record AgentProbed(String appliance, boolean listens) implements Input {}

    /** Sent when the timer set by {@link MemberEffect.ExpectContact} expires. */
    record ContactOverdue() implements Input {}

    /**
     * Answers {@link MemberEffect.ProbeContact} with what has responded. A probe that failed found nothing.
     *
     * @param voter whether the host of another voter responded, with or without an agent
     * @param failoverAddress whether another host answers on one of the group's addresses
     */
    record ContactProbed(boolean pingTarget, boolean voter, boolean failoverAddress) implements Input {}

    /** Answers {@link MemberEffect.SetIsolation}; {@code error} is empty if the state is in effect. */
    record IsolationSet(Isolation state, String error) implements Input {}

    /** The local mirror states have changed. */
    record Mirrors(List<MirrorState> states) implements Input {}

    /** Answers {@link MemberEffect.ListConnections}. */
    record Connected(List<String> connections) implements Input {}

    /** The saga has released every resource. After a restart, it may already have stored the permit. */
    record SagaWantsHandOver(String saga, SagaState state) implements Input {}

    record PermitStored(SagaEvent.Permitted permit) implements Input {}

    record SagaAdjusted(String saga, String id, AdjustResult result) implements Input {}

    /** A server of this group has exited. */
    record ServerEnded() implements Input {}

    /** The saga that brought the group up here has checked whether its resources are still in place. */
    record ResourcesProbed(String saga, List<Step> missing, List<String> problems) implements Input {}

    /** The serving saga has run the steps for its missing resources again. */
    record Reapplied(String saga, List<String> errors) implements Input {}

    /**
     * Answers {@link MemberEffect.CheckHealth}.
     *
     * @param progress what the probes have written to each served volume
     */
    record HealthChecked(Optional<String> term, List<Fault> faults, Map<String, VolumeProgress> progress)
            implements Input {}

    /** Answers {@link MemberEffect.ReadProgress}; {@code error} says why nothing was found. */
    record ProgressRead(String volume, String subject, Optional<VolumeProgress> found, String error) implements Input {}

    /** Answers a {@link MemberEffect.StoreProgress} that has succeeded. */
    record ProgressStored(StoredProgress progress) implements Input {}

    /** The serving saga has finished a repair; {@code error} is empty if every step succeeded. */
    record Repaired(String saga, String error) implements Input {}

    /** The state of the serving saga, after a probe of its resources. */
    record SagaServes(String saga, SagaState state) implements Input {}

    record SagaEnded(String saga, SagaState state) implements Input {}

    /** The agent stopped before this saga was stored, so the saga changed nothing. */
    record SagaNeverOpened(String saga) implements Input {}

    /** Sent after a start, and after a failed write to the journal, which may have lost the last decision. */
    record JournalRead() implements Input {}

    /**
     * {@link Moment#stopping} has changed. The member answers with {@link MemberEffect.ReadyToStop}, but that answer
     * may never come if a peer stops responding.
     */
    record StopRequested() implements Input {}

    /**
     * Confirms that the deadline of a {@link MemberEffect.PassUntil} was written to the kernel. Needed only while a
     * lease is extended.
     */
    record LeaseWritten(long nanos) implements Input {}

    /**
     * Answers {@link MemberEffect.WatchShare}.
     *
     * @param id the tie-breaker's ID
     * @param connection a random ID that ends with the connection; empty after a fault
     * @param present the other connections that the same server has open
     * @param used the tokens whose directories exist
     */
    record ShareObserved(
            String id, String connection, List<String> present, List<String> used, String fault, boolean wrongPassword)
            implements Input {
        public static final ShareObserved NOTHING = failed("", "");

        public static ShareObserved failed(String id, String fault) {
            return new ShareObserved(id, "", List.of(), List.of(), fault, false);
        }

        public static ShareObserved refused(String id, String fault) {
            return new ShareObserved(id, "", List.of(), List.of(), fault, true);
        }
    }

    /** {@code error} is empty only if this request created the token's directory. */
    record TokenTried(MemberEffect.TryToken request, String error) implements Input {}

    /** The actor system is stopping. */
    record Stopped() implements Input {}

    /** An effect threw an unexpected exception. */
    record EffectFailed(String error) implements Input {}
}
