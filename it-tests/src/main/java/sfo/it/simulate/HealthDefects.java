package sfo.it.simulate;

import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.Moment;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;

/** The {@link Mutation}s of the health rules. */
final class HealthDefects {
    private HealthDefects() {}

    static Rules ignoringFaults() {
        return seeing(input -> input instanceof Input.HealthChecked checked
                ? new Input.HealthChecked(checked.term(), List.of(), Map.of())
                : input);
    }

    static Rules mistakingHungDisksForDead() {
        return seeing(input -> input instanceof Input.HealthChecked checked
                ? new Input.HealthChecked(
                        checked.term(),
                        checked.faults().stream().map(HealthDefects::dead).toList(),
                        Map.of())
                : input);
    }

    private static Fault dead(Fault fault) {
        return fault.kind() == Fault.Kind.DISK ? Fault.Kind.DISK.fails(fault.name(), fault.text()) : fault;
    }

    /** Reports a standalone volume as if its replica had every write. */
    static Rules cedingWithoutProof() {
        return seeing(input -> input instanceof Input.Mirrors own
                ? new Input.Mirrors(
                        own.states().stream().map(HealthDefects::complete).toList())
                : input);
    }

    private static MirrorState complete(MirrorState s) {
        return s.sync() != Sync.SOLO
                ? s
                : new MirrorState(s.group(), s.volume(), s.role(), s.claim(), Sync.FAILED, s.since(), 0, s.link(), "")
                        .withHold(s.hold().orElseThrow())
                        .withCopies(new OtherCopies(true, false, List.of()));
    }

    private static Rules seeing(UnaryOperator<Input> change) {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                return super.member(me, state, memory, now, change.apply(input));
            }
        };
    }
}
