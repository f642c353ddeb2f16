package sfo.it.simulate.drbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.simulate.pairs.Fault;
import sfo.it.simulate.pairs.FaultPairs;
import sfo.it.simulate.pairs.Step;
import sfo.ops.volume.drbd.rules.Action;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.DiskRetry;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Linking;
import sfo.ops.volume.drbd.rules.Observation;
import sfo.ops.volume.drbd.rules.Opening.Distrust;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Sync;

/** Runs the DRBD rules under every pair of faults, and shows that the model catches the decisions of release 0.3.0. */
class DrbdModelTest {
    private static final Step<DrbdGroup> AGENTS = new Step<>("the agents react, and a client writes", group -> {
        group.runAgents();
        group.write();
    });
    private static final Step<DrbdGroup> KERNELS = new Step<>("the kernels advance", group -> group.kernels.advance());
    private static final Step<DrbdGroup> SETTLE = new Step<>("agents and kernels settle", group -> {
        group.runAgents();
        group.kernels.settle();
        group.write();
    });

    enum Script {
        RESYNC(List.of(
                new Step<>("the link fails", group -> group.kernels.unplug()),
                AGENTS,
                new Step<>("the link returns", group -> {
                    group.write();
                    group.kernels.plug();
                    group.runAgents();
                    group.kernels.advance();
                }),
                AGENTS,
                KERNELS,
                KERNELS,
                AGENTS)),
        ROLLBACK(List.of(
                AGENTS,
                new Step<>("the link fails", group -> group.kernels.unplug()),
                AGENTS,
                new Step<>("a failover rolls back", group -> group.rollBackFailover(() -> {})),
                AGENTS,
                new Step<>("the link returns", group -> group.kernels.plug()),
                AGENTS)),
        RESTART_AND_MOVE(List.of(
                AGENTS,
                new Step<>("the agent of a stops", group -> group.a.agentRuns = false),
                AGENTS,
                new Step<>("the agent of a starts", group -> group.a.agentRuns = true),
                AGENTS,
                new Step<>("sfo move", DrbdGroup::move),
                AGENTS));

        @SuppressWarnings("ImmutableEnumChecker")
        private final List<Step<DrbdGroup>> steps;

        Script(List<Step<DrbdGroup>> steps) {
            this.steps = steps;
        }
    }

    private static Stream<Fault<DrbdGroup>> faultsOf(String name, Function<DrbdGroup, Member> member) {
        Consumer<DrbdGroup> repair = group -> member.apply(group).resource.repairDisk();
        return Stream.of(
                new Fault<>(
                        "disk of " + name, group -> member.apply(group).resource.failDisk(), repair),
                new Fault<>(
                        "metadata of " + name,
                        group -> member.apply(group).resource.breakMetadata(),
                        repair),
                new Fault<>(
                        "link, and at once the disk of " + name,
                        group -> group.kernels.unplug(member.apply(group).resource::failDisk),
                        repair.andThen(group -> group.kernels.plug())),
                Fault.passing("rot on " + name, group -> group.rot(member.apply(group))),
                new Fault<>(
                        "agent of " + name,
                        group -> member.apply(group).agentRuns = false,
                        group -> member.apply(group).agentRuns = true),
                new Fault<>(
                        "power of " + name,
                        group -> group.cutPower(member.apply(group)),
                        group -> member.apply(group).powered = true));
    }

    private static FaultPairs<DrbdGroup> pairs(Engine engine, Script script, boolean holdsWrites) {
        Stream<Fault<DrbdGroup>> shared = Stream.of(
                new Fault<>("link", group -> group.kernels.unplug(), group -> group.kernels.plug()),
                new Fault<>("the owner's lease, with a failover", DrbdGroup::failOverFromRunningOwner, group -> {}),
                new Fault<>("the owner, with a failover", DrbdGroup::failOver, group -> {
                    group.a.powered = true;
                    group.b.powered = true;
                }));
        return new FaultPairs<>(
                () -> new DrbdGroup(engine, holdsWrites),
                script.steps,
                Stream.of(faultsOf("a", group -> group.a), faultsOf("b", group -> group.b), shared)
                        .flatMap(Function.identity())
                        .toList(),
                SETTLE,
                DrbdGroup::checkWrites,
                DrbdGroup::checkRecovery);
    }

    @ParameterizedTest
    @CsvSource({"RESYNC, true", "RESYNC, false", "ROLLBACK, true", "RESTART_AND_MOVE, true", "RESTART_AND_MOVE, false"})
    void noPairOfFaultsLosesAWriteOrPreventsRecovery(Script script, boolean holdsWrites) {
        assertThat(pairs(Engine.PRODUCT, script, holdsWrites).verify()).isGreaterThan(5000);
    }

    /** Changes the decision of one kind of rule. */
    private static UnaryOperator<Rule> changing(
            Class<? extends Rule> kind, Function<DrbdFacts, Optional<Decision<Action>>> change) {
        return rule -> !kind.isInstance(rule)
                ? rule
                : new Rule() {
                    @Override
                    public Decision<Action> decide(DrbdFacts facts) {
                        return change.apply(facts).orElseGet(() -> rule.decide(facts));
                    }

                    @Override
                    public boolean needsMetadata(DrbdFacts facts) {
                        return rule.needsMetadata(facts);
                    }
                };
    }

    private static void assertCaught(Engine engine, Script script, String violation, String... faults) {
        List<String> injected = Stream.of(faults).map(fault -> "FAULT " + fault).toList();
        assertThat(pairs(engine, script, true)
                        .failures()
                        .filter(failure ->
                                String.valueOf(failure.cause().getMessage()).startsWith(violation))
                        .filter(failure -> failure.steps().containsAll(injected))
                        .findFirst())
                .isPresent();
    }

    @Test
    void catchesADiskThatFailsWithoutAnAgentBeforeAReboot() {
        Engine engine = new Engine(false, UnaryOperator.identity());
        assertCaught(engine, Script.RESTART_AND_MOVE, DrbdGroup.OLDER_DATA, "disk of a", "power of a");
    }

    @Test
    void catchesADiskThatFailsAsAResyncStarts() {
        assertCaught(new Engine(false, UnaryOperator.identity()), Script.RESYNC, DrbdGroup.OLDER_DATA, "metadata of a");
    }

    /** This is what an unreadable kernel log meant. */
    @Test
    void catchesAPrimaryThatTrustsDrbdsWordOnItsReplica() {
        Engine engine = new Engine(
                true,
                changing(
                        Observation.class,
                        facts -> Optional.of(facts.keep().set(Marker.DETACHED).clear(Marker.FAILED_ALONE))
                                .filter(any -> facts.is(now -> now.isPrimary() && now.isDetached()))));
        assertCaught(engine, Script.RESYNC, DrbdGroup.OLDER_DATA, "metadata of a");
    }

    @Test
    void catchesAResyncThatCopiesWithoutACheck() {
        UnaryOperator<Rule> ungated = changing(Gating.class, facts -> Optional.of(facts.keep()));
        UnaryOperator<Rule> direct =
                changing(Linking.class, facts -> Optional.of(facts.keep().run(Command.CONNECT)));
        Engine engine = new Engine(true, rule -> ungated.apply(direct.apply(rule)));
        assertCaught(engine, Script.RESTART_AND_MOVE, DrbdGroup.ROTTEN, "rot on b", "the owner, with a failover");
    }

    @Test
    void catchesAReplicaThatWaitsForItsFailedPrimaryToRetryItsDisk() {
        Engine engine = new Engine(true, changing(DiskRetry.class, facts -> Optional.of(facts.keep())));
        assertCaught(engine, Script.RESTART_AND_MOVE, DrbdGroup.STUCK, "disk of a", "disk of b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void catchesAPrimaryThatCompletesRequestsWithoutDiskOrLink(boolean holdsWrites) {
        DrbdGroup group = new DrbdGroup(Engine.PRODUCT, holdsWrites);
        group.runAgents();
        group.a.resource.stallsWithoutData = false;
        group.kernels.unplug(group.a.resource::failDisk);
        group.a.resource.repairDisk();
        group.kernels.plug();
        assertThatThrownBy(group::checkRecovery).hasMessage(DrbdGroup.OLDER_DATA);
    }

    @Test
    void theSecondOfTwoFailedDisksIsServedByAMove() {
        DrbdGroup group = new DrbdGroup(Engine.PRODUCT, true);
        for (Member member : List.of(group.a, group.b)) {
            member.resource.failDisk();
            AGENTS.action().accept(group);
        }
        group.b.resource.repairDisk();
        group.waitAMinute();
        assertThat(group.move()).isTrue();
        group.checkWrites();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDiskThatFailsInAFailoverThatRollsBackIsResyncedWithoutAnOperator(boolean metadata) {
        DrbdGroup group = new DrbdGroup(Engine.PRODUCT, true);
        group.kernels.unplug();
        group.rollBackFailover(metadata ? group.b.resource::breakMetadata : group.b.resource::failDisk);
        group.b.resource.repairDisk();
        group.kernels.plug();

        for (int round = 0; round < 4; round++) {
            group.waitAMinute();
            SETTLE.action().accept(group);
        }

        assertThat(group.isHealthy()).isTrue();
        group.checkWrites();
        group.checkRecovery();
    }

    @Test
    void aDivergedCopyWhoseDiskReturnsWaitsForAnOperator() {
        DrbdGroup group = new DrbdGroup(Engine.PRODUCT, false);
        group.kernels.unplug();
        AGENTS.action().accept(group);
        group.a.resource.failDisk();
        AGENTS.action().accept(group);
        group.failOverFromRunningOwner();
        group.kernels.plug();
        AGENTS.action().accept(group);
        assertThat(group.a.observe().sync()).isEqualTo(Sync.FAILED);

        group.a.resource.repairDisk();
        group.waitAMinute();
        SETTLE.action().accept(group);

        assertThat(group.a.observe().sync()).isEqualTo(Sync.SOLO);
        group.checkRecovery();
    }

    /** Restores one member's disk and data directory, after a write that the backup lacks. */
    private static void restore(Engine engine, boolean active) {
        DrbdGroup group = new DrbdGroup(engine, false);
        Member member = active ? group.a : group.b;
        group.runAgents();
        Platter backup = member.resource.platter.copy();
        MirrorRecord record = member.record;
        group.write();
        group.cutPower(member);
        member.resource.platter = backup;
        member.record = record;
        member.powered = true;
        if (active) {
            group.acceptOlderData();
        } else {
            member.apply(new Distrust(false));
        }
        group.checkRecovery();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredMemberCausesAFullResync(boolean active) {
        restore(Engine.PRODUCT, active);
        Engine trusting = new Engine(true, changing(Distrust.class, facts -> Optional.of(facts.keep())));
        assertThatThrownBy(() -> restore(trusting, active)).hasMessage(DrbdGroup.MIXED);
    }
}
