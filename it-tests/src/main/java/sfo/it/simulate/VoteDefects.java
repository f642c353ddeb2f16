package sfo.it.simulate;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.Moment;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.GroupMessage.Propose;

/** The {@link Mutation}s of elections and the replica vote. */
final class VoteDefects {
    private VoteDefects() {}

    /** Makes the active appliance act on its record of the replica's state before a majority has stored that record. */
    static Rules releasingEarly() {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                return super.member(
                        me,
                        Mutation.seeing(state, d -> d, state.autoStop(), state.replicas(), true),
                        memory,
                        now,
                        input);
            }
        };
    }

    /** Makes the voters of a group without the replica vote act as if they had recorded the standby as current. */
    static Rules assumingTheVote() {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                String owner = state.claim().appliance();
                ReplicaRecord assumed = state.definition()
                        .filter(group -> state.replicas().isNone() && !owner.equals(me.self()))
                        .flatMap(group -> group.standbyOf(owner))
                        .map(standby -> new ReplicaRecord(Claim.NONE, 0, standby, true))
                        .orElse(state.replicas());
                GroupState seen = Mutation.seeing(state, d -> d, state.autoStop(), assumed, state.replicasSettled());
                Decision decision = super.member(me, seen, memory, now, input);
                // The journal must not learn of the assumption.
                List<GroupEvent> events = decision.events().stream()
                        .map(event -> event instanceof GroupEvent.ReplicaRecorded e
                                        && e.replicas().isNone()
                                ? new GroupEvent.ReplicaRecorded(e.ordinal(), ReplicaRecord.NONE, true, e.at())
                                : event)
                        .toList();
                return new Decision(decision.memory(), events, decision.effects());
            }
        };
    }

    /** Makes the active appliance treat the mirror as synchronous as soon as the standby responds. */
    static Rules clearingEarly() {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Input seen = input;
                if (input instanceof Input.Mirrors own) {
                    seen = new Input.Mirrors(replicating(own.states(), Sync.SOLO, Role.PRIMARY));
                } else if (input instanceof Input.Received in
                        && in.message() instanceof Beat beat
                        && beat.standingBy()) {
                    seen = new Input.Received(Defects.copy(
                            beat,
                            replicating(beat.mirrors(), Sync.LOST, Role.SECONDARY),
                            beat.heard(),
                            beat.replicas()));
                }
                return super.member(me, state, memory, now, seen);
            }
        };
    }

    private static List<MirrorState> replicating(List<MirrorState> states, Sync was, Role role) {
        return states.stream()
                .map(s -> s.sync() != was || (role == Role.PRIMARY && s.role() != role)
                        ? s
                        : new MirrorState(
                                        s.group(), s.volume(), role, s.claim(), Sync.REPLICATING, s.since(), 0, "", "")
                                .withHold(Hold.ON))
                .toList();
    }

    /**
     * Makes voters ignore their records of outdated replicas when they vote on a proposal with this basis. Voters also
     * stop passing those records on.
     */
    static Rules ignoringRecords(Propose.Basis basis) {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Input seen = input instanceof Input.Received in
                        ? new Input.Received(withoutRecord(in.message(), state))
                        : input;
                return super.member(me, state, memory, now, seen);
            }

            private GroupMessage withoutRecord(GroupMessage message, GroupState state) {
                if (message instanceof Propose p && p.basis().equals(Optional.of(basis))) {
                    return new Propose(
                            p.from(), p.group(), p.claim(), p.definitionVersion(), p.heard(), Optional.empty());
                }
                if (message instanceof GroupMessage.Acknowledge a) {
                    return new GroupMessage.Acknowledge(
                            a.from(), a.group(), a.proposed(), a.highest(), Optional.empty(), "");
                }
                boolean passedOn = message instanceof Beat beat
                        && beat.standingBy()
                        && !beat.claim().appliance().equals(beat.from())
                        && beat.replicas()
                                .filter(record -> record.isNewerThan(state.replicas()))
                                .isPresent();
                return passedOn && message instanceof Beat beat
                        ? Defects.copy(beat, beat.mirrors(), beat.heard(), Optional.of(state.replicas()))
                        : message;
            }
        };
    }

    static Rules ignoringWhatWasProposed() {
        return Defects.seeing(
                input -> input instanceof Input.Received in && in.message() instanceof GroupMessage.Acknowledge a
                        ? new Input.Received(new GroupMessage.Acknowledge(
                                a.from(), a.group(), a.highest(), a.highest(), a.replicas(), ""))
                        : input);
    }

    /** Hides used tokens, and the errors of attempts to create one. */
    static Rules alwaysWinning() {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Input seen = input;
                if (input instanceof Input.TokenTried tried) {
                    seen = new Input.TokenTried(tried.request(), "");
                } else if (input instanceof Input.ShareObserved in
                        && !state.claim().appliance().equals(me.self())) {
                    seen = new Input.ShareObserved(
                            in.id(), in.connection(), in.present(), List.of(), in.fault(), in.wrongPassword());
                }
                return super.member(me, state, memory, now, seen);
            }
        };
    }
}
