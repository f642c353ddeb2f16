package sfo.agent.rules.member;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.Hello.GroupClaim;

/** An input to a group member. {@code wish} identifies the operator's request that receives the answer. */
public sealed interface Input {
    record Heard(GroupMessage message) implements Input {}

    /** An appliance says by its hello, which needs no cluster, which claim it knows. */
    record Hello(String from, Claim claim) implements Input {}

    /** Each second. */
    record Tick() implements Input {}

    /** After {@link MemberEffect.WakeIn}. */
    record Wake() implements Input {}

    record Wanted(String wish, OperatorRequest what) implements Input {}

    /** Whether a volume is to be mirrored. */
    record MirrorWanted(String wish, Volume volume, boolean wanted) implements Input {}

    /** The answer to {@link MemberEffect.Assess}; without an assessment it says why there is none. */
    record Assessed(String wish, OperatorRequest what, Optional<Assessment> assessment, String error)
            implements Input {}

    /**
     * The answer to {@link MemberEffect.Fence}.
     *
     * @param off whether its device said that it is off when it was asked
     * @param detail what was said, or went wrong
     */
    record Fenced(String wish, String appliance, boolean off, String detail) implements Input {}

    /** The answer to {@link MemberEffect.AskClaims}: of those who answered. */
    record Claims(String wish, Map<String, GroupClaim> said) implements Input {}

    /** The answer to {@link MemberEffect.AskSaga}. */
    record SagaIs(String wish, OperatorRequest what, String saga, SagaState state) implements Input {}

    /** The answer to {@link MemberEffect.OpenTargets}; {@code error} is empty if all are open. */
    record TargetsOpened(Claim offer, List<Target> targets, String error) implements Input {}

    /** The answer to {@link MemberEffect.InspectMounts}. */
    record MountsInspected(String wish, List<Reason> findings) implements Input {}

    /** The answer to {@link MemberEffect.Prove}. */
    record Proved(Claim permit, boolean dead) implements Input {}

    /** After {@link MemberEffect.ExpectWord}. */
    record NoWord(String appliance) implements Input {}

    /** The answer to {@link MemberEffect.LookAt}. */
    record LookedAt(String appliance, boolean dead, Instant at) implements Input {}

    record Mirrors(List<MirrorState> states) implements Input {}

    /** The answer to {@link MemberEffect.LookWhoIsConnected}. */
    record Connected(List<String> connections) implements Input {}

    /** Everything is released; the permit may be stored already, before a restart. */
    record SagaWantsHandOver(String saga, SagaState state) implements Input {}

    record PermitStored(SagaEvent.Permitted permit) implements Input {}

    /** What is served has changed; or, with an error, it is as before. */
    record SagaAdjusted(String saga, String id, String error) implements Input {}

    /** A server of this group ended, on an operator's word or not. */
    record ServerEnded() implements Input {}

    /** @param broken what is wrong with what is served */
    record SagaLooked(String saga, List<String> broken) implements Input {}

    /** The state of the serving saga, after a probe of its resources. */
    record SagaServes(String saga, SagaState state) implements Input {}

    record SagaEnded(String saga, SagaState state) implements Input {}

    /** The agent ended before this saga was stored: nothing was touched. */
    record SagaNeverOpened(String saga) implements Input {}

    /** After a start; and again after the journal failed: what was decided last may not be stored. */
    record JournalRead() implements Input {}

    /** The actor system ends. */
    record Stopped() implements Input {}

    /** Carrying something out went wrong in a way that nobody foresaw. */
    record Broke(String error) implements Input {}
}
