package sfo.it.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.LongTest;
import sfo.testing.Make;

/** Checks that I1 to I4 and I6 to I8 hold under random schedules, and that every deliberate defect is detected. */
@Timeout(600)
@LongTest
class SimulationTest {
    private static final int SCHEDULES = Integer.getInteger("sfo.seeds", 300);
    /** The first seed is fixed. CI also runs {@code it-tests/bin/simulate}, with other seeds for each commit. */
    private static final long FIRST = Long.getLong("sfo.seed", 1);

    private static final int SEARCH = 4000;
    private static final Path PAGE = Path.of("docs/invariants.md");
    private static final String REGENERATE = "the decisions have changed; write the page again, as it says itself";

    @Test
    void invariantsHold() {
        assertEverythingHolds(SCHEDULES);
    }

    @Test
    void invariantsHoldWithPlannedMoves() {
        assertEverythingHoldsWithMoves(SCHEDULES / 3);
    }

    @Test
    void invariantsHoldWithSparesAndAutomaticFailover() {
        assertEverythingHoldsInLargerGroups(SCHEDULES / 3);
    }

    @Test
    void invariantsHoldWithUnitsAndDrills() {
        assertEverythingHoldsWithUnitsAndDrills(SCHEDULES / 10);
    }

    private static void assertEverythingHoldsWithUnitsAndDrills(int schedules) {
        Tally tally = new Tally();
        for (long first : List.of(World.FIRST_WITH_SPARES, World.FIRST_AUTOMATIC)) {
            assertThat(Simulation.search(new Rules(), first + World.WITH_UNITS_AND_DRILLS, schedules, tally)
                            .map(SimulationTest::describeFailure))
                    .isEmpty();
        }
        assertThat(tally.drills()).as("%s", tally).isGreaterThan(schedules);
    }

    @Test
    void recoversFromEveryHealthFaultWithoutRefusingItsOwnAdvice() {
        int schedules = 30 * (HealthFault.values().length + 1);
        Tally tally = new Tally();
        assertThat(Simulation.search(new Rules(), World.FIRST_WITH_HEALTH_FAULTS, schedules, tally)
                        .map(SimulationTest::describeFailure))
                .isEmpty();
        assertThat(tally.recoveries()).as("%s", tally).isGreaterThan(schedules / 2);
    }

    @Test
    void adviceRestoresServiceAndDryRunsPredictResults() {
        int schedules = 100;
        Tally tally = new Tally();
        assertThat(Simulation.search(new Rules(), World.FIRST_WITH_ADMINISTRATOR, schedules, tally)
                        .map(SimulationTest::describeFailure))
                .isEmpty();
        assertThat(tally.recoveries()).as("%s", tally).isGreaterThan(schedules / 4);
    }

    @Test
    void anOlderCopyNeverWinsAfterARestoreOrAReinstallation() {
        assertThat(Simulation.search(new Rules(), World.FIRST_WITH_PROGRESS, SCHEDULES / 3, new Tally())
                        .map(SimulationTest::describeFailure))
                .isEmpty();
    }

    @Test
    void invariantsHoldWithATiebreaker() {
        Tally tally = new Tally();
        assertThat(Simulation.search(new Rules(), World.FIRST_WITH_TIEBREAKER, SCHEDULES / 3, tally)
                        .map(SimulationTest::describeFailure))
                .isEmpty();
        assertThat(tally.automaticFailovers()).as("%s", tally).isGreaterThan(SCHEDULES / 12);
    }

    @Test
    void invariantsHoldWithOrderlyStops() {
        assertThat(Simulation.search(new Rules(), World.FIRST_WITH_ORDERLY_STOPS, SCHEDULES / 3, new Tally())
                        .map(SimulationTest::describeFailure))
                .isEmpty();
    }

    @Test
    void waitingForAnExtendedLeasePreventsSplitBrain() {
        Rules hasty = new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                return me.self().equals("a") || state.extensions().isEmpty()
                        ? super.member(me, state, memory, now, input)
                        : new Decision(
                                memory,
                                List.of(new GroupEvent.LeaseExtensions(state.ordinal() + 1, List.of(), now.wall())),
                                List.of());
            }
        };
        List<Action> actions = List.of(
                new Action(1_000, Action.Kind.STOP_AGENT, 0, 0, 0),
                new Action(4_000, Action.Kind.CUT_APART, 0, 1, 0),
                new Action(4_000, Action.Kind.CUT_APART, 0, 2, 0),
                new Action(20_000, Action.Kind.FAILOVER_ACCEPT_LOSS, 1, 0, 0),
                new Action(70_000, Action.Kind.FAILOVER_ACCEPT_LOSS, 1, 0, 0),
                new Action(90_000, Action.Kind.HEAL, 0, 1, 0));
        assertSplitBrainOnlyWith(hasty, seedsEndingIn(4), 2, actions);
    }

    private static void assertEverythingHoldsInLargerGroups(int schedules) {
        Tally tally = new Tally();
        for (long first : List.of(World.FIRST_WITH_SPARES, World.FIRST_AUTOMATIC, World.FIRST_INTERRUPTED)) {
            assertThat(Simulation.search(new Rules(), first, schedules, tally).map(SimulationTest::describeFailure))
                    .isEmpty();
        }
        assertThat(tally.automaticFailovers()).as("%s", tally).isGreaterThan(schedules / 4);
    }

    /**
     * Regression seeds. They cover maintenance during an automatic failover, a superseded giver, a clock set back, and
     * moves with a spare, among other cases.
     */
    @ParameterizedTest
    @ValueSource(
            longs = {
                3_000_005_873L,
                9_201_169_061L,
                9_205_941_582L,
                11_228_517_245L,
                11_313_199_292L,
                3_000_015_196L,
                3_000_008_365L,
                3_000_010_136L,
                3_000_028_545L,
                3_000_036_187L,
                3_000_000_489L,
                3_000_003_669L,
                3_000_007_009L,
                2_025_952_135L,
                2_349_653_980L,
                2_867_340_616L,
                9_158_986_288L,
                3_525_952_348L,
                2_077_001_052L,
                1_000_000_342L,
                1_077_000_421L,
                1_201_842_150L,
                6_139_160_852L,
                3_712_345_068L,
                2_655_574_020L,
                2_712_346_320L,
                3_838_380_246L,
                5_276_594_043L,
                3_195_032_503L,
                5_249_706_012L,
                6_026_407_891L,
                6_389_859_568L,
                4_303_612_724L,
                5_038_547_943L,
                3_569_454_796L,
                8_000_001_630L,
                8_000_001_725L,
                8_000_002_635L,
                8_000_007_100L,
                1_112_494_170L,
                1_333_031_089L,
                10_000_000_115L,
                10_000_000_251L,
                10_010_359_090L,
                10_086_417_078L,
                10_292_464_912L,
                10_394_089_615L,
                10_394_089_718L,
                10_196_242_518L,
                10_253_230_990L,
                11_250_509_923L,
                10_394_090_123L,
                10_394_093_378L,
                10_394_094_548L,
                2_336_782_270L,
                2_078_714_633L,
                6_312_282_832L,
                10_000_555_030L,
                1_000_777_020L,
                3_000_777_091L,
                10_399_549_294L,
                3_603_975_451L,
                10_104_242_026L,
                196_552_424L,
                178_632_239L
            })
    void invariantsHoldForRegressionSeeds(long seed) {
        assertThat(Simulation.run(new Rules(), seed).violation()).isEmpty();
    }

    /**
     * Simulates a move from a to b 20 times, each with a fault of b at a different moment. Adding 6 to a seed selects
     * the same kind of group.
     */
    private static List<Simulation.Result> interruptedMoves(Rules rules, long seed, LongFunction<List<Action>> faults) {
        return LongStream.range(55, 75)
                .mapToObj(tenths -> Stream.concat(
                                Stream.of(new Action(5_000, Action.Kind.MOVE, 0, 1, 0)),
                                faults.apply(100 * tenths).stream())
                        .toList())
                .flatMap(actions -> LongStream.of(seed, seed + 6, seed + 12)
                        .mapToObj(same -> Simulation.run(rules, same, 2, actions)))
                .toList();
    }

    private static List<Action> cutOff(long at) {
        return List.of(
                new Action(at, Action.Kind.CUT_APART, 1, 0, 0),
                new Action(at, Action.Kind.CUT_APART, 1, 2, 0),
                new Action(70_000, Action.Kind.HEAL, 0, 0, 0));
    }

    private static boolean logContains(Simulation.Result result, String text) {
        return result.log().stream().anyMatch(line -> line.contains(text));
    }

    /**
     * The appliance that releases the group must wait. The receiver still reaches its clients, and stops holding writes
     * before its permit expires, so it may have acknowledged unmirrored writes.
     */
    @ParameterizedTest
    @ValueSource(longs = {3_000_000_402L, 3_000_000_404L, 3_000_000_412L})
    void underTheTimingRuleAGiverWaitsForAReceiverThatIsCutOff(long seed) {
        assertThat(interruptedMoves(new Rules(), seed, SimulationTest::cutOff))
                .allMatch(result -> result.violation().isEmpty())
                .anyMatch(result -> logContains(result, "cannot determine whether"));
    }

    /** The seeds select a lease, a lease with fence devices, and fence devices alone. */
    @ParameterizedTest
    @ValueSource(longs = {3_000_000_000L, 3_000_000_002L, 3_000_000_004L})
    void underTheVoteAGiverTakesTheGroupBackFromAReceiverThatIsCutOff(long seed) {
        assertThat(interruptedMoves(new Rules(), seed, SimulationTest::cutOff))
                .allMatch(
                        result -> result.violation().isEmpty() && result.waits().isEmpty())
                .anyMatch(result -> logContains(result, "the handover permit expired, and b is confirmed down"));
    }

    /** With this seed, the receiver starts serving, but its report to the previous active appliance is lost. */
    @Test
    void aMoveEndsWithoutAnOperatorAfterBothAppliancesHaveRebooted() {
        Simulation.Result result = Simulation.run(new Rules(), 4_080_000_252L);
        assertThat(result.violation()).isEmpty();
        assertThat(result.waits()).isEmpty();
    }

    @Test
    void aGiverDoesNotTakeTheGroupBackFromAReceiverThatTheWitnessLetWriteAlone() {
        long fenced = 3_000_000_004L;
        LongFunction<List<Action>> faults = at -> List.of(
                new Action(at, Action.Kind.CUT_APART, 1, 0, 0),
                new Action(15_000, Action.Kind.POWER_CUT, 1, 0, 0),
                new Action(70_000, Action.Kind.HEAL, 0, 0, 0));
        assertThat(interruptedMoves(new Rules(), fenced, faults))
                .allMatch(result -> result.violation().isEmpty());
        Rules careless = VoteDefects.ignoringRecords(GroupMessage.Propose.Basis.HANDOVER);
        assertThat(interruptedMoves(careless, fenced, faults))
                .anyMatch(result ->
                        result.violation().filter(v -> v.invariant.equals("I4")).isPresent());
    }

    /**
     * The standby's agent is down while the primary continues standalone. The standby's clock is then set back, so that
     * at the failover it shows the time at which the link was lost.
     */
    @ParameterizedTest
    @ValueSource(ints = {35, 60, 90})
    void aClockThatWasSetBackDoesNotMakeAnOldReplicaLookCurrent(int seconds) {
        List<Action> actions = List.of(
                new Action(5_000, Action.Kind.KILL_AGENT, 1, 0, 0),
                new Action(5_000, Action.Kind.CUT, 0, 1, Network.STORAGE),
                new Action(30_000, Action.Kind.POWER_CUT, 0, 0, 0),
                new Action(31_000, Action.Kind.CLOCK_SET_BACK, 1, 0, seconds),
                new Action(32_000, Action.Kind.START_AGENT, 1, 0, 0),
                new Action(5_000 + seconds * 1_000L, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(120_000, Action.Kind.FAILOVER, 1, 0, 0));
        for (long seed : List.of(0L, 1L, 2L, 3L)) {
            Simulation.Result result = Simulation.run(new Rules(), seed, 2, actions);
            assertThat(result.violation()).as("seed %d", seed).isEmpty();
            assertThat(result.log())
                    .filteredOn(line -> line.contains("b answers failover"))
                    .hasSize(2)
                    .allMatch(line -> line.contains("MIRROR-BEHIND"));
        }
    }

    /** The standby's disk fails a write, and the active appliance loses power at various times after that. */
    @ParameterizedTest
    @ValueSource(longs = {0, 4, 3_000_000_000L})
    void writesAfterAReplicaErrorAreLostOnlyWithinTheDocumentedMoment(long seed) {
        List<Simulation.Result> results = LongStream.of(150, 200, 300, 500, 1_000, 2_000, 3_000, 4_500, 6_000)
                .mapToObj(delay -> Simulation.run(
                        new Rules(),
                        seed,
                        2,
                        List.of(
                                new Action(5_000, Action.Kind.REPLICAS_FAIL, 1, 0, 0),
                                new Action(5_000 + delay, Action.Kind.POWER_CUT, 0, 0, 0),
                                new Action(20_000, Action.Kind.FAILOVER, 1, 0, 0),
                                new Action(50_000, Action.Kind.POWER_ON, 0, 0, 0))))
                .toList();
        assertThat(results)
                .allMatch(result -> result.violation().isEmpty())
                .anyMatch(result -> logContains(result, "a continues alone after a write error"));
    }

    @Test
    void anApplianceThatDiedInAnUndoAndReturnsCutOffDoesNotOutrankItsSuccessor() {
        List<Action> actions = List.of(
                new Action(1_000, Action.Kind.POWER_CUT, 0, 0, 0),
                new Action(5_000, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(12_000, Action.Kind.POWER_ON, 0, 0, 0),
                new Action(40_000, Action.Kind.UNDO, 1, 0, 0),
                new Action(40_500, Action.Kind.POWER_CUT, 1, 0, 0),
                new Action(50_000, Action.Kind.FAILOVER, 0, 0, 0),
                new Action(60_000, Action.Kind.ISOLATE, 1, 0, 0),
                new Action(61_000, Action.Kind.POWER_ON, 1, 0, 0),
                new Action(100_000, Action.Kind.HEAL, 1, 0, 0));
        Simulation.Result result = Simulation.run(new Rules(), 2, 2, actions);
        assertThat(result.violation()).isEmpty();
        assertThat(result.log())
                .anyMatch(line -> line.contains("a answers failover: DONE"))
                .noneMatch(line -> line.contains("a g-3: TurnedBack"));
    }

    private static void assertEverythingHoldsWithMoves(int schedules) {
        assertThat(Simulation.search(new Rules(), World.FIRST_WITH_MOVES, schedules, new Tally())
                        .map(SimulationTest::describeFailure))
                .isEmpty();
    }

    /**
     * The receiver of a move serves without its mirror and dies, while the agent of the previous active appliance
     * restarts.
     */
    @Test
    void aGiverDoesNotTakeAGroupBackWithoutTheReceiversWrites() {
        assertThat(Simulation.run(new Rules(), 1_000_002_371L).violation()).isEmpty();
    }

    /** Shows that simulated moves complete; the invariants would also hold if every one were refused. */
    @Test
    void movesGroupThroughAllMembersAndBackHome() {
        List<Action> actions = List.of(
                new Action(5_000, Action.Kind.MOVE, 1, 1, 0),
                new Action(65_000, Action.Kind.MOVE, 1, 2, 0),
                new Action(125_000, Action.Kind.MAINTENANCE_ON, 2, 0, 0),
                new Action(130_000, Action.Kind.UNDO, 2, 0, 0),
                new Action(135_000, Action.Kind.MAINTENANCE_OFF, 2, 0, 0),
                new Action(140_000, Action.Kind.UNDO, 2, 0, 0));
        int completed = 0;
        for (long seed = 0; seed < 20; seed++) {
            Simulation.Result result = Simulation.run(new Rules(), seed, 3, actions);
            assertThat(result.violation()).as("seed %d", seed).isEmpty();
            String log = String.join("\n", result.log());
            boolean all = Stream.of("DONE b serves", "DONE c serves", "IN-MAINTENANCE", "c answers undo: DONE a serves")
                    .allMatch(log::contains);
            completed += all ? 1 : 0;
        }
        // Do not require every run to complete: the simulated network loses messages, so some handovers roll back.
        assertThat(completed).isGreaterThanOrEqualTo(10);
    }

    /** Shows that simulated address changes complete, and that a failover then succeeds. */
    @Test
    void addressChangeIsFollowedByAFailover() {
        List<Action> actions = List.of(
                new Action(5_000, Action.Kind.CHANGE_INTERFACE, 0, 1, 2),
                new Action(65_000, Action.Kind.POWER_CUT, 0, 1, 0),
                new Action(75_000, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(125_000, Action.Kind.POWER_ON, 0, 1, 0));
        int completed = 0;
        for (long seed = World.FIRST_WITH_MOVES; seed < World.FIRST_WITH_MOVES + 20; seed++) {
            Simulation.Result result = Simulation.run(new Rules(), seed, 2, actions);
            assertThat(result.violation()).as("seed %d", seed).isEmpty();
            String log = String.join("\n", result.log());
            completed += log.contains("DONE interface changed") && log.contains("b OPENS") ? 1 : 0;
        }
        assertThat(completed).isGreaterThanOrEqualTo(10);
    }

    private static void assertEverythingHolds(int schedules) {
        Tally tally = new Tally();

        Optional<Simulation.Result> failed = Simulation.search(new Rules(), FIRST, schedules, tally);
        assertThat(failed.map(SimulationTest::describeFailure))
                .as("%d schedules from seed %d", schedules, FIRST)
                .isEmpty();
        // Few schedules may contain an operator override, because an override suspends the checks for split brain and
        // lost writes.
        assertThat(tally.excused()).as("%s", tally).isLessThan(0.2);
        assertThat(tally.unsettled()).as("%s", tally).isLessThan(0.05);
    }

    @ParameterizedTest
    @EnumSource
    void documentedSeedDetectsMutation(Mutation mutation) throws IOException {
        InvariantsPage.Found recorded = InvariantsPage.read(Files.readString(PAGE)).stream()
                .filter(found -> found.mutation() == mutation)
                .findFirst()
                .orElseThrow(() -> new AssertionError(mutation + " is not on the page: " + REGENERATE));
        assertThat(Simulation.run(mutation.rules, recorded.seed()).violation().map(v -> v.invariant))
                .as("%s, seed %d: %s", mutation, recorded.seed(), REGENERATE)
                .contains(recorded.invariant());
        assertThat(Simulation.run(new Rules(), recorded.seed()).violation())
                .as("seed %d, with nothing broken", recorded.seed())
                .isEmpty();
    }

    @Test
    void lateFailoverAfterPowerCutNeedsNoAcceptedLoss() {
        List<Action> actions = List.of(
                new Action(5_000, Action.Kind.POWER_CUT, 0, 1, 0), new Action(65_000, Action.Kind.FAILOVER, 1, 0, 0));
        int taken = 0;
        for (long seed = 0; seed < 50; seed++) {
            Simulation.Result result = Simulation.run(new Rules(), seed, 2, actions);
            assertThat(result.violation()).as("seed %d", seed).isEmpty();
            taken += result.log().stream().anyMatch(line -> line.contains("b answers failover: DONE")) ? 1 : 0;
        }
        // Allow a few refused failovers. If a heartbeat is delayed by seconds, the primary appears to have kept running
        // after the mirror link broke.
        assertThat(taken).isGreaterThanOrEqualTo(45);
    }

    @Test
    void keepsWritesMadeBeforeTheOpenAddressWasJournaled() {
        int lost = 0;
        for (long seed = 0; seed < 60; seed++) {
            List<Action> actions = List.of(
                    new Action(5_000, Action.Kind.POWER_CUT, 0, 1, 0),
                    new Action(5_000, Action.Kind.DIES_AS_IT_OPENS, 1, 0, (int) seed + 10),
                    new Action(20_000, Action.Kind.FAILOVER, 1, 0, 0),
                    new Action(60_000, Action.Kind.POWER_ON, 0, 1, 0));
            Simulation.Result correct = Simulation.run(new Rules(), seed, 2, actions);
            assertThat(correct.violation()).as("seed %d", seed).isEmpty();
            assertThat(correct.waits()).as("seed %d", seed).isEmpty();
            Simulation.Result broken =
                    Simulation.run(Mutation.FORGET_THAT_IT_MAY_HAVE_BEEN_OPEN.rules, seed, 2, actions);
            lost += broken.violation().isPresent() || broken.waits().equals(Optional.of(WaitReason.SPLIT_BRAIN))
                    ? 1
                    : 0;
        }
        // The mutation gives up the claim, which must cause lost writes or a split brain for at least one seed.
        assertThat(lost).isPositive();
    }

    /** Importing a pool can take longer than a permit is valid. */
    @Test
    void undoRenewsThePermitOfASlowHome() {
        List<Action> actions = List.of(
                new Action(5_000, Action.Kind.POWER_CUT, 0, 1, 0),
                new Action(20_000, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(60_000, Action.Kind.POWER_ON, 0, 1, 0),
                new Action(100_000, Action.Kind.UNDO, 1, 0, 0));
        Rules askedOnce = new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Decision d = super.member(me, state, memory, now, input);
                return new Decision(
                        d.memory(),
                        d.events(),
                        d.effects().stream()
                                .filter(effect -> !(effect instanceof MemberEffect.Send s
                                        && s.message() instanceof GroupMessage.AskPermit ask
                                        && ask.claim().equals(state.claim())))
                                .toList());
            }
        };
        int late = 0;
        for (long seed = 0; seed < 200; seed++) {
            assertThat(Simulation.run(new Rules(), seed, 2, actions).log())
                    .as("seed %d", seed)
                    .noneMatch(line -> line.contains("permit expired"));
            late += Simulation.run(askedOnce, seed, 2, actions).log().stream()
                            .anyMatch(line -> line.contains("permit expired"))
                    ? 1
                    : 0;
        }
        assertThat(late).isPositive();
    }

    @Test
    void allGroupsThatAnApplianceServedAreTakenOverOneByOne() {
        List<Action> actions = List.of(
                new Action(5_000, Action.Kind.POWER_CUT, 0, 1, 0),
                new Action(20_000, Action.Kind.FAILOVER, 1, 0, 0, 0),
                new Action(20_010, Action.Kind.FAILOVER, 1, 0, 0, 1),
                new Action(20_020, Action.Kind.FAILOVER, 1, 0, 0, 2));
        List<Long> seeds = LongStream.range(0, 200)
                .filter(seed -> Group.count(seed) == 3)
                .boxed()
                .toList();
        long taken = 0;
        for (long seed : seeds) {
            Simulation.Result result = Simulation.run(new Rules(), seed, 2, actions);
            assertThat(result.violation()).as("seed %d", seed).isEmpty();
            taken += result.log().stream()
                    .filter(line -> line.contains("b answers failover") && line.contains("DONE"))
                    .count();
        }
        // The first group's home is always appliance a. The home of each other group is a or b.
        assertThat(taken).isGreaterThan(seeds.size());
    }

    /** Uses a fixed schedule, because random schedules rarely produce this case. */
    @Test
    void abstainingAfterJournalLossPreventsSplitBrain() {
        Rules forgetful = new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Decision d = super.member(me, state, memory, now, input);
                if (d.events().stream().noneMatch(GroupEvent.Abstained.class::isInstance)) {
                    return d;
                }
                List<GroupEvent> events = new ArrayList<>(d.events());
                long last = events.get(events.size() - 1).ordinal();
                events.add(new GroupEvent.CaughtUp(last + 1, "at once", now.wall()));
                return new Decision(d.memory(), events, d.effects());
            }
        };
        // b takes over from a with c's vote. Then c loses its journal, and a and c restart without b.
        List<Action> actions = List.of(
                new Action(1_000, Action.Kind.POWER_CUT, 0, 1, 0),
                new Action(3_000, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(12_000, Action.Kind.CUT_APART, 1, 0, 0),
                new Action(12_000, Action.Kind.CUT_APART, 1, 2, 0),
                new Action(14_000, Action.Kind.LOSE_JOURNAL, 2, 0, 0),
                new Action(16_000, Action.Kind.POWER_ON, 2, 0, 0),
                new Action(16_000, Action.Kind.POWER_ON, 0, 1, 0),
                new Action(60_000, Action.Kind.HEAL, 0, 1, 0));
        assertSplitBrainOnlyWith(forgetful, LongStream.range(0, 20), 3, actions);
    }

    /** The standby reaches the gateway, but neither the active appliance nor the witness. */
    @Test
    void requiringTheWitnessVotePreventsSplitBrain() {
        Rules alone = new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                if (!(input instanceof Input.Assessed a) || a.assessment().isEmpty()) {
                    return super.member(me, state, memory, now, input);
                }
                Assessment was = a.assessment().get();
                GroupDefinition pair =
                        was.group().on(new Terms(List.of(), was.group().lease()));
                Assessment without = new Assessment(pair, was.from(), was.reasons(), was.dossier());
                return super.member(
                        me,
                        state,
                        memory,
                        now,
                        new Input.Assessed(a.requestId(), a.request(), Optional.of(without), a.error()));
            }
        };
        List<Action> actions = List.of(
                new Action(1_000, Action.Kind.CUT_APART, 1, 0, 0),
                new Action(1_000, Action.Kind.CUT_APART, 1, 2, 0),
                new Action(9_000, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(40_000, Action.Kind.HEAL, 0, 1, 0));
        assertSplitBrainOnlyWith(alone, seedsEndingIn(4), 2, actions);
    }

    /**
     * The group has four members. The candidate and the witness lose contact with the active appliance early. The other
     * two members lose contact with it just before the failover.
     */
    @Test
    void countingTheWitnessOncePreventsSplitBrain() {
        Rules twice = new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Decision once = super.member(me, state, memory, now, input);
                boolean votes = input instanceof Input.Received h
                        && h.message() instanceof GroupMessage.Acknowledge a
                        && a.from().equals("e")
                        && a.highest().equals(a.proposed());
                if (!votes || !once.events().isEmpty()) {
                    return once;
                }
                GroupMessage.Acknowledge vote = (GroupMessage.Acknowledge) ((Input.Received) input).message();
                GroupMessage again = Make.acknowledge("d", vote.group(), vote.proposed(), vote.highest());
                return super.member(me, state, once.memory(), now, new Input.Received(again));
            }
        };
        List<Action> actions = List.of(
                new Action(1_000, Action.Kind.CUT_APART, 0, 1, 0),
                new Action(1_000, Action.Kind.CUT_APART, 0, 4, 0),
                new Action(12_000, Action.Kind.CUT_APART, 0, 2, 0),
                new Action(12_000, Action.Kind.CUT_APART, 0, 3, 0),
                new Action(13_750, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(60_000, Action.Kind.HEAL, 0, 1, 0));
        assertSplitBrainOnlyWith(twice, seedsEndingIn(4), 4, actions);
    }

    /**
     * The active appliance loses contact with the standby, and seconds later with the witness. The failover starts once
     * the witness has stopped relaying the active appliance's heartbeats.
     */
    @Test
    void witnessWaitingForTheLeasePreventsSplitBrain() {
        Rules hasty = new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                boolean serves = state.definition()
                        .filter(d -> d.members().contains(me.self()))
                        .isPresent();
                return serves
                        ? super.member(me, state, memory, now, input)
                        : Mutation.CLAIM_DURING_THE_LEASE.rules.member(me, state, memory, now, input);
            }
        };
        List<Action> actions = List.of(
                new Action(1_000, Action.Kind.CUT_APART, 0, 1, 0),
                new Action(9_000, Action.Kind.CUT_APART, 0, 2, 0),
                new Action(11_500, Action.Kind.FAILOVER_ACCEPT_LOSS, 1, 0, 0),
                new Action(40_000, Action.Kind.HEAL, 0, 1, 0));
        assertSplitBrainOnlyWith(hasty, seedsEndingIn(4), 2, actions);
    }

    @Test
    void requiringFormerVotersForAQuorumChangePreventsSplitBrain() {
        // Add a lease, and then add a witness while b is cut off.
        List<Action> actions = List.of(
                new Action(1_000, Action.Kind.CHANGE_TERMS, 0, 1, 5),
                new Action(20_000, Action.Kind.CUT_APART, 1, 0, 0),
                new Action(20_000, Action.Kind.CUT_APART, 1, 2, 0),
                new Action(20_010, Action.Kind.CHANGE_TERMS, 0, 1, 4),
                new Action(30_000, Action.Kind.FAILOVER, 1, 0, 0),
                new Action(60_000, Action.Kind.HEAL, 0, 1, 0));
        assertSplitBrainOnlyWith(Mutation.FORGET_THE_FORMER_TERMS.rules, seedsEndingIn(8), 2, actions);
    }

    /**
     * The seeds below 200 that end in the given digit. The digit selects the group's setup: 4 gives a lease and a
     * witness, 6 only a lease, and 8 a witness that is added later.
     */
    private static LongStream seedsEndingIn(long kind) {
        return LongStream.iterate(kind, seed -> seed < 200, seed -> seed + 10);
    }

    private static void assertSplitBrainOnlyWith(Rules broken, LongStream seeds, int members, List<Action> actions) {
        long found = seeds.filter(seed -> {
                    assertThat(Simulation.run(new Rules(), seed, members, actions)
                                    .violation())
                            .as("seed %d", seed)
                            .isEmpty();
                    return Simulation.run(broken, seed, members, actions)
                            .violation()
                            .filter(v -> v.invariant.equals("I1"))
                            .isPresent();
                })
                .count();
        assertThat(found).isPositive();
    }

    @Test
    void sameSeedGivesSameRun() {
        // Seed 7 has one group. Seed 195 has three, with config backups.
        for (long seed : List.of(7L, 195L)) {
            Simulation.Result one = Simulation.run(new Rules(), seed);
            Simulation.Result again = Simulation.run(new Rules(), seed);
            assertThat(again.log()).as("seed %d", seed).isEqualTo(one.log());
            assertThat(again.events()).as("seed %d", seed).isEqualTo(one.events());
        }
    }

    @Test
    void shrinksAFailingSchedule() {
        Simulation.Result found = Simulation.search(Mutation.TRUST_UNREACHABLE.rules, 1, SEARCH, new Tally())
                .orElseThrow();
        Simulation.Result shortest = Simulation.shrink(Mutation.TRUST_UNREACHABLE.rules, found);
        assertThat(shortest.actions()).hasSizeLessThanOrEqualTo(found.actions().size());
        assertThat(shortest.violation().orElseThrow().invariant)
                .isEqualTo(found.violation().orElseThrow().invariant);
        for (Action action : shortest.actions()) {
            List<Action> less =
                    shortest.actions().stream().filter(a -> !a.equals(action)).toList();
            assertThat(Simulation.run(Mutation.TRUST_UNREACHABLE.rules, shortest.seed(), shortest.members(), less)
                            .violation()
                            .filter(v -> v.invariant.equals(shortest.violation().orElseThrow().invariant)))
                    .as("without %s", action)
                    .isEmpty();
        }
    }

    private static String describeFailure(Simulation.Result failed) {
        Simulation.Result shortest = Simulation.shrink(new Rules(), failed);
        return failed.violation().orElseThrow().getMessage() + "; again: it-tests/bin/simulate --seeds 1 --seed "
                + failed.seed() + "\n" + shortest.actions() + "\n" + String.join("\n", shortest.log());
    }
}
