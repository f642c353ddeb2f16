package sfo.agent.rules.member;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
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

    /** The hello, the mirrors' keeper and the config backups are told how this appliance stands to the group now. */
    record TellStanding() implements MemberEffect {}

    /** The wish is over. */
    record Reply(String wish, Answer answer) implements MemberEffect {}

    record Show(String wish, Progress news) implements MemberEffect {}

    record Saga(String saga, SagaRequest order) implements MemberEffect {}

    /**
     * Validates a failover, touching nothing; {@link Input.Assessed} answers.
     *
     * @param said what {@code from} said of its mirrors when it served last
     * @param death when it was dead, as far as that was looked at
     * @param given whether this appliance has just given it the group: then it need not have sent a config backup since
     * @param prove whether its death is to be proved too
     * @param evidence on its death that is there already
     */
    record Assess(
            String wish,
            OperatorRequest what,
            GroupDefinition known,
            String from,
            List<MirrorState> said,
            Optional<Instant> death,
            boolean given,
            boolean prove,
            List<EvidenceView> evidence)
            implements MemberEffect {
        public Assess(
                String wish,
                OperatorRequest what,
                GroupDefinition known,
                String from,
                List<MirrorState> said,
                Optional<Instant> death,
                boolean given,
                boolean prove) {
            this(wish, what, known, from, said, death, given, prove, List.of());
        }
    }

    /** Switches an appliance off, and asks whether it is; {@link Input.Fenced} answers. */
    record Fence(String wish, String appliance) implements MemberEffect {}

    /** Proves the death of the appliance that was permitted to serve; {@link Input.Proved} answers. */
    record Prove(Claim permit, GroupDefinition group, String appliance) implements MemberEffect {}

    /** Waits for the next word of an appliance, from now on; {@link Input.NoWord} if there is none within {@code millis}. */
    record ExpectWord(String appliance, long millis) implements MemberEffect {}

    /** Looks on every channel whether an appliance is dead; {@link Input.LookedAt} answers. */
    record LookAt(GroupDefinition group, String appliance) implements MemberEffect {}

    /** Takes the mirrors' writes on this side, where it ended in order; {@link Input.TargetsOpened} answers. */
    record OpenTargets(Claim offer, List<Volume> volumes) implements MemberEffect {}

    /** Looks for local processes that would prevent unmounting; {@link Input.MountsInspected} answers. */
    record InspectMounts(String wish, GroupDefinition group) implements MemberEffect {}

    /** Asks members outside the cluster which claim they know; {@link Input.Claims} answers. */
    record AskClaims(String wish, List<String> members) implements MemberEffect {}

    /** {@link Input.SagaIs} answers. */
    record AskSaga(String wish, OperatorRequest what, String saga) implements MemberEffect {}

    /** Whether what the replicas of this group alone have may be given up. */
    record AcceptLoss(boolean accepted) implements MemberEffect {}

    /** What a peer says of its side of the mirrors. */
    record PeerMirrors(String peer, List<MirrorState> states) implements MemberEffect {}

    /** Begins or ends a volume's mirror. */
    record KeepMirror(String wish, Volume volume, boolean wanted) implements MemberEffect {}

    /** Ends a volume's mirror if it still uses this link, even if writes are waiting for it. */
    record DropMirror(Volume volume, String link) implements MemberEffect {}

    /** {@link Input.Wake} follows after this time, unless another of these replaces it. */
    record WakeIn(long millis) implements MemberEffect {}

    /** {@link Input.Connected} answers. */
    record LookWhoIsConnected() implements MemberEffect {}

    /** {@link Input.Hello} answers, for each of the others that is there. */
    record SayHello() implements MemberEffect {}

    /** Takes a failed-over appliance out of the cluster's membership. */
    record Down(String appliance) implements MemberEffect {}

    /** Frames of the group's interfaces pass here until then, by the monotonic clock, and no longer. */
    record PassUntil(GroupDefinition group, long nanos) implements MemberEffect {}

    /** For the log. */
    record Warn(String text) implements MemberEffect {}
}
