package sfo.it.simulate.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Target;
import sfo.testing.HostTest;
import sfo.testing.MirrorTrace;

/** The built-in mirror's rules keep their properties under every pair of faults, in a model that matches QEMU. */
class QemuModelTest {
    private Claim claim = new Claim(1, "a", "first");
    private @Nullable Target offer;

    @ParameterizedTest
    @EnumSource(Script.class)
    void survivesPairsOfFaultsWithTheReplicaVote(Script script) {
        assertThat(script.pairs(Setup.VOTE, Pair.Mutation.NONE).verify()).isGreaterThan(10_000);
    }

    /** In the host tier only to keep the quick tier short. */
    @HostTest
    @ParameterizedTest
    @EnumSource(value = Setup.class, names = "VOTE", mode = EnumSource.Mode.EXCLUDE)
    void survivesPairsOfFaultsInOtherSetups(Setup setup) {
        for (Script script : Script.values()) {
            assertThat(script.pairs(setup, Pair.Mutation.NONE).verify()).isGreaterThan(10_000);
        }
    }

    @ParameterizedTest
    @EnumSource(RuleDefect.class)
    void catchesADefectiveRule(RuleDefect defect) {
        assertThat(defect.script.pairs(defect.setup, defect).failures().findFirst())
                .hasValueSatisfying(failure -> assertThat(failure.cause())
                        .as(failure.toString())
                        .isInstanceOfSatisfying(
                                Violation.class,
                                found -> assertThat(found.property).isEqualTo(defect.violates)));
    }

    @ParameterizedTest
    @MethodSource("sfo.testing.MirrorTrace#all")
    void followsTheSameTraceAsRealDaemons(MirrorTrace trace) throws Refused {
        Pair pair = new Agents(new Pair(Setup.valueOf(trace.setup()), Pair.Mutation.NONE)).pair;
        letTimePass(pair);

        for (MirrorTrace.Step step : trace.steps()) {
            perform(step.action(), step.appliance().equals("a") ? pair.a : pair.b);
            letTimePass(pair);
            assertThat(state(pair)).as(step.toString()).isEqualTo(step.state());
        }
    }

    private static void letTimePass(Pair pair) throws Refused {
        for (int i = 0; i < 4; i++) {
            pair.elapse();
            for (Machine machine : pair.machines()) {
                if (machine.engine.runs()) {
                    machine.engine.examine();
                    machine.engine.continueResync();
                }
            }
        }
    }

    private void perform(String action, Machine it) throws Refused {
        switch (action) {
            case "write" -> {
                it.mounted = true;
                it.pair.write();
            }
            case "fail disk" -> it.diskFails = true;
            case "repair disk" -> it.diskFails = false;
            case "stop agent" -> it.stopAgent();
            case "start agent" -> it.startAgent();
            case "kill daemon" -> it.killDaemon();
            case "cut power" -> {
                it.cutPower();
                it.switchOn();
            }
            case "open" -> offer = it.engine.openTarget(claim, false);
            case "close" -> it.engine.closeTarget();
            case "connect" -> it.engine.connect(claim, Objects.requireNonNull(offer), false);
            case "refuse connect" ->
                assertThatThrownBy(() -> perform("connect", it)).isInstanceOf(Refused.class);
            case "confirm" -> it.engine.targetSynced(claim, it.peer().record.session());
            case "release" -> it.engine.releaseWrites();
            case "promote" -> it.engine.promote(claim);
            case "take over" -> {
                claim = new Claim(2, it.name, "second");
                it.engine.promote(claim);
            }
            case "demote" -> it.engine.demote(true);
            default -> throw new IllegalArgumentException(action);
        }
    }

    private static String state(Pair pair) {
        boolean waiting = pair.machines().stream().anyMatch(it -> it.daemon != null && it.daemon.isWriteWaiting());
        String base = Stream.of(pair.a.record, pair.b.record)
                .filter(record -> record.role() == Role.SECONDARY)
                .flatMap(record -> record.target().flatMap(ExportName::base).stream())
                .map(name -> name.equals(ExportName.UNKNOWN_BASE) ? "unknown" : "session")
                .findFirst()
                .orElse("none");
        return String.join(
                " ",
                pair.a.describe(),
                pair.b.describe(),
                pair.a.disk == pair.b.disk ? "equal" : "differ",
                waiting ? "waiting" : "done",
                base);
    }
}
