package sfo.it.simulate;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.json.Json;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;

/**
 * A digest of the journal events, peer messages, exit codes and reason codes of one schedule, with their times. Equal
 * digests before and after a refactoring show that it changed no behaviour.
 */
final class Trace extends Rules {
    private long digest;

    /** One line for each seed. */
    static List<String> of(long first, int count) {
        return LongStream.range(first, first + count)
                .parallel()
                .mapToObj(seed -> {
                    Trace trace = new Trace();
                    long steps = Simulation.run(trace, seed).events();
                    return seed + " " + steps + " " + Long.toHexString(trace.digest);
                })
                .toList();
    }

    @Override
    Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
        Decision decision = super.member(me, state, memory, now, input);
        // Ignore the order of a decision's events about different peers, because it is arbitrary.
        List<String> unordered = new ArrayList<>();
        for (GroupEvent event : decision.events()) {
            if (event instanceof GroupEvent.FellSilent e) {
                unordered.add(e.appliance() + e.lastSign());
            } else if (event instanceof GroupEvent.LookedAt e) {
                unordered.add(e.appliance() + e.dead() + e.at());
            } else {
                add(me, now, Json.text(event));
            }
        }
        unordered.stream().sorted().forEach(event -> add(me, now, event));
        for (MemberEffect effect : decision.effects()) {
            if (effect instanceof MemberEffect.Send send) {
                add(me, now, List.of(send.to(), digestOf(send.message())));
            } else if (effect instanceof MemberEffect.Reply reply) {
                add(me, now, reply.answer().exit().name());
                add(me, now, reply.answer().reasons().stream().map(Reason::code).toList());
            }
        }
        return decision;
    }

    /**
     * Hashes a heartbeat's fields directly. Most messages are heartbeats, and serializing them would dominate the run.
     */
    private static int digestOf(GroupMessage message) {
        if (!(message instanceof GroupMessage.Beat beat)) {
            return Json.text(message).hashCode();
        }
        return Objects.hash(
                beat.definitionVersion(),
                beat.claim(),
                beat.serving(),
                beat.standingBy(),
                beat.mirrors().stream()
                        .map(it -> List.of(it.role().name(), it.sync().name(), it.claim(), it.since(), it.link()))
                        .toList(),
                beat.connections(),
                beat.mark(),
                beat.heard(),
                beat.abstains(),
                beat.leased(),
                beat.leavesFor(),
                beat.autoStopped());
    }

    private void add(Member me, Moment now, Object value) {
        digest = digest * 1_000_003 + Objects.hash(me.self(), now.nanos(), value);
    }
}
