package sfo.agent.rules.member;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.Sample;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stopping;
import sfo.agent.rules.member.election.Vote;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** Test fixtures for group "files" with members a and b and witness w. */
public final class Voting {
    public static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");
    public static final Claim A1 = Sample.claim(1, "a");
    public static final Claim B2 = Sample.claim(2, "b");
    public static final Terms NONE = Sample.group().terms();

    private Voting() {}

    public static Terms witness(int lease) {
        return terms(List.of("w"), lease);
    }

    public static Terms terms(List<String> witnesses, int lease) {
        return new Terms(
                NONE.home(),
                NONE.members(),
                witnesses,
                lease == 0 ? Optional.empty() : Optional.of(new Lease(lease)),
                Optional.empty());
    }

    public static GroupDefinition group(Terms terms) {
        return Sample.group().under(1).on(terms);
    }

    public static Member member(String self) {
        return new Member(
                "files", self, "boot", Optional.empty(), "run:", (group, volume) -> "/srv/" + volume, Map.of());
    }

    public static Moment at(long millis) {
        return new Moment(
                NOON.plusMillis(millis), millis * 1_000_000, "moment-" + millis, Map.of(), true, Stopping.NOTHING);
    }

    /** Appliance a owns the claim and is known to be bound by the lease, if there is one. */
    public static GroupState heldByA(GroupDefinition group) {
        GroupState held = GroupState.EMPTY
                .apply(new GroupEvent.Defined(1, group, NOON))
                .apply(new GroupEvent.ClaimKnown(2, A1, "created", NOON));
        return group.gated() ? held.apply(new GroupEvent.Leased(3, A1, NOON)) : held;
    }

    public static GroupState servedByA(GroupDefinition group) {
        GroupState held = heldByA(group);
        return held.apply(new GroupEvent.Serving(held.ordinal() + 1, "files-1", "boot", NOON));
    }

    /** @param heard the last heartbeat mark that the sender received from the recipient; empty if none */
    public static Input says(String from, Claim claim, long version, Map<String, String> heard) {
        boolean serves = claim.appliance().equals(from);
        List<MirrorState> mirrors =
                from.equals("w") ? List.of() : List.of(Sample.side(serves ? Sync.SOLO : Sync.CLEAN));
        return new Input.Received(new Beat(
                from,
                "files",
                "boot-" + from,
                version,
                claim,
                serves,
                !serves,
                mirrors,
                List.of(),
                "m",
                heard,
                false,
                serves,
                "",
                "",
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                Optional.empty(),
                Optional.empty()));
    }

    public static OperatorRequest failover() {
        return new OperatorRequest.Failover(
                new Requests.Failover(
                        "files", Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), false, false),
                new Requests.Operator(0, "root", ""));
    }

    /** An assessment in which a is down and nothing blocks the failover. */
    public static Input assessed(GroupState state) {
        Assessment dead = new Assessment(state.definition().orElseThrow(), "a", List.of(), Optional.empty());
        return new Input.Assessed("w", failover(), Optional.of(dead), "");
    }

    public static GroupState after(GroupState state, Decision decision) {
        GroupState next = state;
        for (GroupEvent event : decision.events()) {
            next = next.apply(event);
        }
        return next;
    }

    public static List<GroupMessage> sent(Decision decision, String to) {
        return decision.effects().stream()
                .filter(act -> act instanceof MemberEffect.Send s && s.to().equals(to))
                .map(act -> ((MemberEffect.Send) act).message())
                .toList();
    }

    public static Answer answer(Decision decision) {
        return decision.effects().stream()
                .filter(MemberEffect.Reply.class::isInstance)
                .map(act -> ((MemberEffect.Reply) act).answer())
                .findFirst()
                .orElseThrow();
    }

    public static boolean answers(Decision decision) {
        return decision.effects().stream().anyMatch(MemberEffect.Reply.class::isInstance);
    }

    public static List<Long> passes(Decision decision) {
        return decision.effects().stream()
                .filter(MemberEffect.PassUntil.class::isInstance)
                .map(act -> ((MemberEffect.PassUntil) act).nanos())
                .toList();
    }

    /** The answer of a voter that has no record of the replicas. */
    public static GroupMessage.Acknowledge refusal(Vote why, String from, Claim proposed, Claim highest) {
        return new GroupMessage.Acknowledge(from, "files", proposed, highest, Optional.empty(), why.refusal());
    }

    /** The proposal of a candidate that has the voter's definition, and heard the voter at that time. */
    public static GroupMessage.Propose proposal(Claim claim, GroupState voter, long millis) {
        return new GroupMessage.Propose(
                claim.appliance(), "files", claim, voter.version(), "run:" + millis * 1_000_000, Optional.empty());
    }
}
