package sfo.agent.rules.member;

import java.util.List;
import java.util.Optional;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Enables and disables mirroring of a volume at an operator's request. Before a working mirror is stopped, the standby
 * is told that the primary will be standalone. Otherwise the standby would consider its replica up to date if this
 * appliance failed before its next heartbeat.
 */
final class MirrorSwitch {
    private MirrorSwitch() {}

    /** @param since when, by the monotonic clock, it was decided */
    record Ending(MemberEffect.KeepMirror act, long since) {}

    /** Stored first: the keeper of the mirrors forgets it with its agent. */
    static void wanted(DecisionContext t, Input.MirrorWanted in) {
        String volume = in.volume().name();
        if (t.state().unmirrored().contains(volume) == in.wanted()) {
            t.store(n -> new GroupEvent.MirrorWanted(n, volume, in.wanted(), t.now.wall()));
        }
        MemberEffect.KeepMirror act = new MemberEffect.KeepMirror(in.wish(), in.volume(), in.wanted());
        boolean works = t.mirrors.stream().anyMatch(side -> side.volume().equals(volume) && works(side));
        if (in.wanted() || !works) {
            t.act(act);
        } else {
            t.ending.add(new Ending(act, t.now.nanos()));
        }
    }

    private static boolean works(MirrorState side) {
        return side.role() == Role.PRIMARY && side.sync() == Sync.REPLICATING;
    }

    /** At every word of the others: ends what they know of; one that is silent for long is not waited for. */
    static void end(DecisionContext t) {
        for (Ending ending : List.copyOf(t.ending)) {
            boolean known = t.otherMembers().stream()
                    .allMatch(member -> Optional.ofNullable(t.beats.get(member))
                            .filter(beat -> PeerMessageRules.heardSince(t, beat, ending.since()))
                            .isPresent());
            if (known || t.isPast(ending.since() + MemberRules.MEMBERS_ANSWER.toNanos())) {
                t.ending.remove(ending);
                t.act(ending.act());
            }
        }
    }

    /** What others are told of this appliance's sides: one whose mirror is about to end is alone already. */
    static List<MirrorState> told(DecisionContext t) {
        boolean all = StandbyChange.isUnderWay(t);
        return t.state().unmirrored().isEmpty() && !all
                ? t.mirrors
                : t.mirrors.stream()
                        .map(side ->
                                works(side) && (all || t.state().unmirrored().contains(side.volume()))
                                        ? new MirrorState(
                                                side.group(),
                                                side.volume(),
                                                side.role(),
                                                side.claim(),
                                                Sync.SOLO,
                                                Optional.of(t.now.wall()),
                                                side.bytesBehind(),
                                                side.link(),
                                                side.detail())
                                        : side)
                        .toList();
    }
}
