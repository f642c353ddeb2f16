package sfo.agent.rules.member.core;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.progress.CopyFacts;
import sfo.agent.rules.progress.StoredProgress;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage;

/** The effects to perform, in order, after the events of the same decision are stored. */
public sealed interface MemberEffect {
    record Send(String to, GroupMessage message) implements MemberEffect {}

    /** Publishes this appliance's role in the group to the hello endpoint, the mirrors and the config backups. */
    record PublishStanding() implements MemberEffect {}

    /** Answers an operator's request. */
    record Reply(String requestId, Answer answer) implements MemberEffect {}

    record Show(String requestId, Progress progress) implements MemberEffect {}

    record Saga(String saga, SagaRequest order) implements MemberEffect {}

    /**
     * Runs a failover's pre-flight checks, which change nothing; {@link Input.Assessed} answers.
     *
     * @param reported the mirror states that {@code from} last reported while it served
     * @param death when {@code from} was proved down, if it was
     * @param justHandedOver whether {@code from} has just received the group from here, and so needs no config backup
     * @param prove whether to prove that {@code from} is down
     * @param evidence what is already known about its liveness
     */
    record Assess(
            String requestId,
            OperatorRequest request,
            GroupDefinition known,
            String from,
            List<MirrorState> reported,
            Optional<Instant> death,
            boolean justHandedOver,
            boolean prove,
            List<EvidenceView> evidence)
            implements MemberEffect {}

    /** Powers an appliance off and confirms it; {@link Input.Fenced} answers. */
    record Fence(String requestId, String appliance) implements MemberEffect {}

    /** Probes the receiver of an expired permit; {@link Input.ReceiverProbed} answers. */
    record ProbeReceiver(Claim permit, GroupDefinition group, String appliance) implements MemberEffect {}

    /** Restarts an appliance's timer; {@link Input.HeartbeatMissed} follows when it expires. */
    record ExpectHeartbeat(String appliance, long millis) implements MemberEffect {}

    /** Probes an appliance on every channel; {@link Input.Probed} answers. */
    record Probe(GroupDefinition group, String appliance) implements MemberEffect {}

    /** Restarts the active appliance's timer; {@link Input.ContactOverdue} follows when it expires. */
    record ExpectContact(long millis) implements MemberEffect {}

    /**
     * Probes the ping targets and the other voters' hosts, unless such a probe is running; {@link Input.ContactProbed}
     * answers.
     *
     * @param failoverAddresses whether to probe those too, which only a paused appliance does not answer itself
     */
    record ProbeContact(GroupDefinition group, boolean failoverAddresses) implements MemberEffect {}

    /**
     * Keeps the state for the next agent, and pauses or continues the failover interfaces; {@link Input.IsolationSet}
     * answers.
     */
    record SetIsolation(GroupDefinition group, Isolation state) implements MemberEffect {}

    /** Prepares cleanly stopped volumes to receive mirrored writes; {@link Input.TargetsOpened} answers. */
    record OpenTargets(Claim offer, List<Volume> volumes) implements MemberEffect {}

    /**
     * Runs the health probes at once, and then looks for local processes that would prevent unmounting. {@link
     * Input.HealthChecked} and {@link Input.MountsInspected} answer, in that order.
     */
    record InspectMounts(String requestId, GroupDefinition group, CheckHealth health) implements MemberEffect {}

    /**
     * Runs the health probes that are due; {@link Input.HealthChecked} answers.
     *
     * @param term the serving saga; empty if this appliance does not serve the group
     */
    record CheckHealth(GroupDefinition group, Optional<String> term) implements MemberEffect {}

    /** Reads the progress from the local copy's disk; {@link Input.ProgressRead} answers with the same subject. */
    record ReadProgress(Volume volume, long offset, String subject) implements MemberEffect {}

    /** Writes the progress to the data directory, in the background. */
    record StoreProgress(StoredProgress progress) implements MemberEffect {}

    /** Tells the mirrors what is known about the local copies, by volume. */
    record PublishCopies(Map<String, CopyFacts> copies) implements MemberEffect {}

    /** Frees the disk space that is reserved for the journal of a handover. */
    record MakeRoom() implements MemberEffect {}

    /** Asks the members' hello endpoints which claim they know; {@link Input.PeerClaims} answers. */
    record AskClaims(String requestId, List<String> members) implements MemberEffect {}

    /** Reads a saga's state; {@link Input.SagaRead} answers. */
    record ReadSaga(String requestId, OperatorRequest request, String saga) implements MemberEffect {}

    /** Sets whether diverged writes on this group's replicas may be discarded. */
    record AcceptLoss(boolean accepted) implements MemberEffect {}

    /** Passes on the mirror states in a peer's heartbeat. */
    record PeerMirrors(String peer, List<MirrorState> states) implements MemberEffect {}

    /** Starts or stops a volume's mirror, and answers the request. */
    record SetMirroring(String requestId, Volume volume, boolean enabled) implements MemberEffect {}

    /** Ends a volume's mirror if it still uses this link, even if writes are waiting for it. */
    record DropMirror(Volume volume, String link) implements MemberEffect {}

    /**
     * Lets the writes that are held for this link complete without the replica (ADR 0011).
     *
     * @param discardable true if no client can learn that the writes completed; they then do not count as diverged
     */
    record ReleaseWrites(Volume volume, String link, boolean discardable) implements MemberEffect {}

    /** Ends these links simultaneously, without holding writes back for the replica vote. */
    record EndLinks(List<Link> links) implements MemberEffect {}

    /** {@link Input.Wake} follows after this time, unless a later {@code WakeIn} replaces the timer. */
    record WakeIn(long millis) implements MemberEffect {}

    /** Lists the clients' TCP connections; {@link Input.Connected} answers. */
    record ListConnections() implements MemberEffect {}

    /** Sends a hello to every peer; {@link Input.Hello} answers once for each peer that responds. */
    record SayHello() implements MemberEffect {}

    /** Removes a failed appliance from the cluster's membership (ADR 0003). */
    record Down(String appliance) implements MemberEffect {}

    /** Lets the group's interfaces pass traffic until this time on the monotonic clock (ADR 0007). */
    record PassUntil(GroupDefinition group, long nanos) implements MemberEffect {}

    /** There is nothing more to arrange with the peers before the agent stops. */
    record ReadyToStop() implements MemberEffect {}

    /** Reads the group's tie-breaker, or leaves it if the group is absent; {@link Input.ShareObserved} answers. */
    record WatchShare(Optional<GroupDefinition> group) implements MemberEffect {}

    /** Creates a token's directory once, and only over this connection; {@link Input.TokenTried} answers. */
    record TryToken(String connection, String token, Claim claim) implements MemberEffect {}

    /** Removes the directories of tokens that neither member will use again. */
    record RemoveTokens(String connection, List<String> tokens) implements MemberEffect {}

    /** Logs a warning. */
    record Warn(String text) implements MemberEffect {}
}
