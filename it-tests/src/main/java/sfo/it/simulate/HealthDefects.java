package sfo.it.simulate;

import java.util.List;
import java.util.Map;
import sfo.agent.rules.member.core.Input;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;

/** The {@link Mutation}s of the health rules. */
final class HealthDefects {
    private HealthDefects() {}

    static Rules ignoringFaults() {
        return Defects.seeing(input -> input instanceof Input.HealthChecked checked
                ? new Input.HealthChecked(checked.term(), List.of(), Map.of())
                : input);
    }

    static Rules mistakingHungDisksForDead() {
        return Defects.seeing(input -> input instanceof Input.HealthChecked checked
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
        return Defects.seeing(input -> input instanceof Input.Mirrors own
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
}
