package sfo.it.simulate;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import sfo.agent.rules.definition.GrowthRules;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stopping;
import sfo.protocol.control.Requests;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Terms;

/**
 * Runs one schedule: creates the groups, injects the faults, repairs them, and checks that the groups settle. The same
 * seed and actions always give the same run.
 */
final class Simulation {
    private static final long CREATED_BY = 15_000;
    /**
     * The time allowed for settling after the last repair. The groups must then stay settled for {@link #STABLE_FOR}.
     */
    private static final long SETTLE_LIMIT = 100_000;

    private static final long STABLE_FOR = 15_000;

    private Simulation() {}

    /**
     * How a run ended.
     *
     * @param excused whether an operator's action suspended the checks for split brain and lost writes
     * @param waits why a group was waiting for an operator at the end of the run; empty if none was
     * @param violation empty if everything held
     */
    record Result(
            long seed,
            int members,
            List<Action> actions,
            long events,
            int automaticFailovers,
            int drills,
            int recoveries,
            boolean excused,
            Optional<WaitReason> waits,
            Optional<World.Violation> violation,
            List<World.Line> lines) {
        List<String> log() {
            return lines.stream().map(World.Line::toString).toList();
        }
    }

    /** Returns the first schedule in the range that violates an invariant. */
    static Optional<Result> search(Rules rules, long first, int count, Tally tally) {
        return LongStream.range(first, first + count)
                .parallel()
                .mapToObj(seed -> run(rules, seed))
                .peek(tally::add)
                .filter(result -> result.violation().isPresent())
                .findFirst();
    }

    private record Schedule(int members, List<Action> actions) {}

    static Result run(Rules rules, long seed) {
        long base = World.baseOf(seed);
        if (World.restores(seed)) {
            Random random = new Random(new SplittableRandom(seed).nextLong());
            int members = membersWithHealthFaults(base);
            int nodes = World.appliances(base, members);
            List<Action> faults = withoutJudgementCalls(random, nodes, members, 1 + random.nextInt(2));
            return run(rules, seed, members, withShareFaults(seed, Restores.added(random, faults, nodes)));
        }
        Schedule schedule = seed >= World.FIRST_WITH_DELAYED_VOTES && seed < World.FIRST_WITH_ADMINISTRATOR
                ? new Schedule(DelayedVotes.VOTERS, DelayedVotes.schedule(new Random(seed)))
                : schedule(base);
        List<Action> actions = seed < World.FIRST_WITH_ORDERLY_STOPS
                ? schedule.actions()
                : OrderlyStops.added(
                        new Random(seed),
                        schedule.actions(),
                        World.appliances(base, schedule.members()),
                        World.isAutomatic(base));
        // If this seed has a simulated administrator, end the schedule at a random action. The administrator takes over
        // from there.
        int played = !World.hasAdministrator(seed)
                ? actions.size()
                : 1 + new SplittableRandom(~seed).nextInt(actions.size());
        return run(
                rules,
                seed,
                seed < World.FIRST_WITH_TIEBREAKER ? schedule.members() : 2,
                withShareFaults(seed, actions.subList(0, played)));
    }

    /** Fits a schedule to a pair with a tie-breaker. */
    private static List<Action> withShareFaults(long seed, List<Action> actions) {
        return seed < World.FIRST_WITH_TIEBREAKER
                ? actions
                : SimulatedShare.added(new Random(new SplittableRandom(seed).nextLong()), actions).stream()
                        .filter(action ->
                                action.node() < 3 && action.other() < 3 && action.kind() != Action.Kind.NOTHING)
                        .toList();
    }

    private static Schedule schedule(long seed) {
        Random random = new Random(seed);
        int members = random.nextInt(3) > 0 ? 2 : 3 + random.nextInt(5);
        if (seed >= World.FIRST_WITH_HEALTH_FAULTS) {
            return withHealthFaults(seed, random);
        }
        if (seed >= World.FIRST_INTERRUPTED) {
            return new Schedule(World.hasWitness(seed) ? 2 : 3, InterruptedOperations.schedule(random));
        }
        if (seed >= World.FIRST_WITH_SPARES) {
            return larger(seed, random);
        }
        List<Action> actions = Action.randomSchedule(random, World.appliances(seed, members), 4 + random.nextInt(16));
        List<Action> extended = World.hasWitness(seed) ? Action.withTerms(random, actions) : actions;
        if (World.hasBackups(seed)) {
            extended = Action.withDisks(random, extended, World.appliances(seed, members));
        }
        if (World.hasStagedPartition(seed)) {
            extended = Action.afterStagedPartition(random, extended, members);
        }
        if (World.isCutApart(seed)) {
            extended = Action.afterACut(new Random(~seed), extended);
        }
        if (World.changesMembers(seed)) {
            extended = Action.withMembers(random, extended, World.appliances(seed, members));
        }
        if (World.crashesOnOpen(seed)) {
            extended = Action.withCrashesOnOpen(new Random(~seed), extended, World.appliances(seed, members));
        }
        if (World.hasMoves(seed)) {
            extended = Action.withMoves(random, extended, members);
        }
        if (World.changesInterfaces(seed)) {
            extended = Action.withInterfaceChanges(random, extended, members);
        }
        if (World.hasMoves(seed) && seed % 3 == 1) {
            extended = Action.withGrowth(random, extended);
        }
        if (World.repeatsCommands(seed)) {
            extended = Action.withRepeatedCommands(new Random(~seed), extended);
        }
        int groups = Group.count(seed);
        return new Schedule(members, groups > 1 ? Action.acrossGroups(random, extended, groups) : extended);
    }

    /** A schedule with health faults. Commands that could excuse a lost write are replaced by moves. */
    private static Schedule withHealthFaults(long seed, Random random) {
        int members = membersWithHealthFaults(seed);
        List<Action> actions =
                withoutJudgementCalls(random, World.appliances(seed, members), members, 1 + random.nextInt(6));
        return new Schedule(members, Action.withHealthFaults(random, actions, members));
    }

    private static int membersWithHealthFaults(long seed) {
        return World.hasWitness(seed) || !World.isAutomatic(seed) ? 2 : 3;
    }

    private static List<Action> withoutJudgementCalls(Random random, int nodes, int members, int count) {
        return Action.randomSchedule(random, nodes, count).stream()
                .map(action -> Action.JUDGEMENT_CALLS.contains(action.kind())
                        ? new Action(action.at(), Action.Kind.MOVE, action.node(), random.nextInt(members), 0)
                        : action)
                .toList();
    }

    /** One group with a mirrored volume and at least three voters. */
    private static Schedule larger(long seed, Random random) {
        boolean automatic = seed >= World.FIRST_AUTOMATIC;
        int members = automatic && World.hasWitness(seed)
                ? 2 + random.nextInt(4) / 3
                : 3 + random.nextInt(5) / 3 * random.nextInt(3);
        int nodes = World.appliances(seed, members);
        List<Action> actions = Action.randomSchedule(random, nodes, 3 + random.nextInt(10));
        if (World.hasBackups(seed)) {
            actions = Action.withDisks(random, actions, nodes);
        }
        if (World.changesMembers(seed)) {
            actions = Action.withMembers(random, actions, nodes);
        }
        if (random.nextInt(3) == 0) {
            actions = Action.withMoves(random, actions, members);
        }
        if (members > 2 && (!automatic || random.nextInt(3) == 0)) {
            actions = Action.withSpares(random, actions, members);
        }
        if (automatic) {
            actions = Action.unattended(random, actions, nodes);
        }
        if (automatic && seed % 10 == 9) {
            actions = Action.withClocksSetBack(random, actions, nodes);
        }
        return new Schedule(members, World.hasUnitsAndDrills(seed) ? Action.withUnitChanges(random, actions) : actions);
    }

    static Result run(Rules rules, long seed, int members, List<Action> actions) {
        World world = new World(rules, World.baseOf(seed), members, seed >= World.FIRST_WITH_TIEBREAKER);
        world.progress = seed >= World.FIRST_WITH_PROGRESS;
        Optional<World.Violation> violation = Optional.empty();
        try {
            long last = play(world, actions);
            if (World.hasAdministrator(seed)) {
                world.runUntil(world.now() + last);
                new GuidedRecovery(world, seed).run();
            } else {
                settle(world, last);
            }
            if (world.tiebreaker && !world.healthFaults && !world.attended && world.waits.isEmpty()) {
                Liveness.checkPair(world, seed);
                settle(world, 0);
            }
            if (world.healthFaults && !world.attended && world.waits.isEmpty()) {
                Liveness.check(world, seed);
                settle(world, 0);
            }
            world.groups.forEach(group -> group.votes.check());
        } catch (World.Violation v) {
            world.log("!! " + v.getMessage());
            violation = Optional.of(v);
        } catch (RuntimeException e) {
            world.log("!! " + e);
            World.Violation v = new World.Violation("crash", String.valueOf(e));
            v.initCause(e);
            violation = Optional.of(v);
        }
        return new Result(
                seed,
                members,
                actions,
                world.steps,
                world.automaticFailovers,
                world.drills,
                world.recoveries,
                world.excused,
                world.waits,
                violation,
                world.log());
    }

    /** Creates the groups, schedules the actions, and returns the delay of the last one. */
    private static long play(World world, List<Action> actions) {
        world.nodes.forEach(Node::powerOn);
        for (Group group : world.groups) {
            group.mirror.tick();
            group.clients();
            world.later(
                    2_000,
                    () -> group.on(group.definition().home())
                            .submit(new OperatorRequest.Create(group.definition(), Node.ROOT)));
        }
        world.runUntil(CREATED_BY);
        for (Action action : actions) {
            world.later(action.at(), () -> perform(world, action));
        }
        return actions.isEmpty() ? 0 : actions.get(actions.size() - 1).at();
    }

    /** Repairs every fault after {@code last} milliseconds, and checks that the groups settle. */
    private static void settle(World world, long last) {
        world.later(last + 1_000, () -> heal(world));
        long settledSince = world.now() + last + 1_000;
        long end = world.now() + last + SETTLE_LIMIT;
        world.runUntil(settledSince);
        // No agent is told of a repair, so the time counts from the next attempt to resume.
        end += world.groups.stream()
                .flatMap(Group::participants)
                .mapToLong(Participant::millisUntilRetry)
                .max()
                .orElse(0);
        while (world.now() < Math.max(end, world.crashRepairedAt + SETTLE_LIMIT)
                && world.now() - settledSince < STABLE_FOR) {
            world.runUntil(world.now() + 1_000);
            settledSince = world.groups.stream().allMatch(Group::isSettled) ? settledSince : world.now();
        }
        world.groups.forEach(Group::checkSettled);
    }

    static void heal(World world) {
        world.log("-- all is healed");
        world.network.heal();
        for (Node node : world.nodes) {
            node.thaw();
            node.powerOn();
            node.startAgent();
            node.stepsFail(0);
            node.repairDisks();
            node.participants.forEach(participant -> participant.faults.heal());
        }
    }

    private static void perform(World world, Action action) {
        Node node = world.nodes.get(action.node());
        Participant participant = node.participants.get(action.group());
        String group = participant.group.name();
        switch (action.kind()) {
            case POWER_CUT -> node.powerCut();
            case POWER_ON -> node.powerOn();
            case LOSE_JOURNAL -> node.loseJournal();
            case BACK_UP -> participant.group.restores.backUp(participant);
            case RESTORE ->
                participant.group.restores.restore(
                        participant, List.of(Restores.Part.values()).get(action.number()));
            case KILL_AGENT -> node.killAgent();
            case STOP_AGENT -> node.stop(Stopping.AGENT);
            case SHUT_DOWN -> node.stop(Stopping.SYSTEM);
            case NOTHING -> {}
            case START_AGENT -> node.startAgent();
            case FREEZE -> node.freeze();
            case THAW -> node.thaw();
            case CUT -> {
                int network = action.number() % Network.COUNT;
                world.log("network " + network + ": " + node.name + " to " + World.name(action.other()) + " is cut");
                world.network.cut(network, action.node(), action.other());
            }
            case CUT_APART -> {
                world.log(node.name + " and " + World.name(action.other()) + " are cut apart");
                world.network.cutApart(action.node(), action.other());
            }
            case DELAY -> world.network.delay(action.node(), action.other(), action.number() * 1_000L);
            case ISOLATE -> {
                world.log(node.name + " is isolated");
                world.network.isolate(action.node(), world.nodes.size());
            }
            case HEAL -> {
                world.log("the networks are healed");
                world.network.heal();
            }
            case CLOCK_JUMP -> node.clockJumps((action.number() - 50) * 80_000L);
            case CLOCK_SET_BACK -> node.clockJumps(-1_000L * action.number());
            case FLIP_BITS -> node.backups.flipBits();
            case LOSE_BACKUPS -> node.backups.lost();
            case DISK_FAILS -> {
                boolean now = action.number() % 2 == 0;
                node.diskFails(1_000 + action.number() * 150L, now ? 1 : action.number() / 100.0);
            }
            case DIES_AS_IT_OPENS -> node.crashOnNextOpen(action.number());
            case REPLICAS_FAIL -> node.replicasFail(1_000 + action.number() * 150L);
            case STEPS_FAIL -> {
                world.log("steps on " + node.name + " fail now and then");
                node.stepsFail(action.number() / 200.0);
            }
            case FAILOVER -> participant.submit(failover(group, false, false));
            case FAILOVER_ACCEPT_LOSS -> participant.submit(failover(group, true, false));
            case FAILOVER_OVERRIDE -> participant.submit(failover(group, false, true));
            case UNDO ->
                participant.submit(new OperatorRequest.Undo(new Requests.Undo(group, false, false, false), Node.ROOT));
            case UNDO_ACCEPT_LOSS ->
                participant.submit(new OperatorRequest.Undo(new Requests.Undo(group, true, false, false), Node.ROOT));
            case SHARE_FAULT -> world.share.inject(participant, action.number());
            case CHANGE_TERMS -> changeTerms(participant.group, action.number());
            case CHANGE_MEMBERS -> changeMembers(participant.group, World.name(action.other()), action.number());
            case CHANGE_INTERFACE -> changeInterface(participant.group, action.number());
            case REPLICA ->
                participant.submit(planned(group, Requests.Planned.Kind.REPLICA, World.name(action.other())));
            case AUTO_ON ->
                change(participant.group, d -> d.withAutoFailover(Optional.of(AutoFailover.on(world.wall()))), "on");
            case CHANGE_UNITS -> change(participant.group, d -> Units.toggled(d, action.number()), "units changed");
            case AILMENT ->
                participant
                        .group
                        .participants()
                        .filter(it -> action.number() % 4 != 0 && it.isServing())
                        .findFirst()
                        .orElse(participant)
                        .faults
                        .inject(HealthFault.ALL.get(action.number() / 4 % HealthFault.ALL.size()));
            case GROW -> grow(participant.group);
            case MOVE -> participant.submit(planned(group, Requests.Planned.Kind.MOVE, World.name(action.other())));
            case ADOPT ->
                participant.submit(planned(
                        group, Requests.Planned.Kind.ADOPT, participant.claim().appliance()));
            case MAINTENANCE_ON ->
                participant.submit(planned(group, Requests.Planned.Kind.MAINTENANCE_ON, World.name(action.other())));
            case MAINTENANCE_OFF ->
                participant.submit(planned(group, Requests.Planned.Kind.MAINTENANCE_OFF, World.name(action.other())));
            case RESUME ->
                participant.submit(new OperatorRequest.Resume(
                        Node.ROOT,
                        List.of(),
                        Optional.of("all others are off").filter(why -> action.number() % 2 == 0),
                        false));
            case RESOLVE -> {
                if (participant.needsOperator() || participant.abstains()) {
                    participant.group.excuse("resolve on " + node.name);
                }
                participant.submit(new OperatorRequest.Resolve(Node.ROOT));
            }
        }
    }

    private static OperatorRequest planned(String group, Requests.Planned.Kind kind, String appliance) {
        return new OperatorRequest.Planned(new Requests.Planned(group, kind, appliance, false), Node.ROOT);
    }

    private static void changeTerms(Group group, int number) {
        if (group.world.tiebreaker) {
            change(
                    group,
                    d -> d.towards(Group.thirdVote(group.world, d.tiebreaker().isEmpty(), d.lease())),
                    "changed");
            return;
        }
        List<Optional<Lease>> leases = List.of(
                Optional.empty(), Optional.of(new Lease(4)), Optional.of(new Lease(5)), Optional.of(new Lease(9)));
        Terms wanted =
                new Terms(number % 2 == 0 ? List.of(group.world.witnessName) : List.of(), leases.get(number / 2 % 4));
        change(group, d -> d.towards(wanted), "changed");
    }

    private static void grow(Group group) {
        UnaryOperator<GroupDefinition> larger = d -> d.volumes().stream()
                .filter(volume -> !volume.bySnapshots())
                .reduce(d, (grown, v) -> GrowthRules.withVolumeSize(grown, v.name(), 2 * v.bytes()), (x, y) -> y);
        change(group, larger, "grown");
    }

    /** Submits the change on the active appliance, if there is one. */
    private static void change(Group group, UnaryOperator<GroupDefinition> change, String done) {
        group.participants()
                .filter(Participant::isServing)
                .findFirst()
                .ifPresent(participant -> participant.submit(new OperatorRequest.Change(change, done, Node.ROOT)));
    }

    /** Changes the address, the active appliance's NIC, or both. */
    private static void changeInterface(Group group, int number) {
        Cidr address = Cidr.parse("10.0." + (1 + number) + "." + (100 + group.number) + "/24");
        group.participants().filter(Participant::isServing).findFirst().ifPresent(participant -> {
            Requests.InterfaceChange change = new Requests.InterfaceChange(
                    group.name(),
                    "fo0",
                    number % 3 == 0 ? List.of() : List.of(address),
                    Optional.empty(),
                    Optional.empty(),
                    number % 3 == 1 ? Map.of() : Map.of(participant.name, new Nic("eth" + number, Nic.Use.SHARED)),
                    false);
            participant.submit(
                    new OperatorRequest.Change(d -> InterfaceRules.changed(d, change), "interface changed", Node.ROOT));
        });
    }

    /** Adds a member, removes one or, most often, replaces {@code other}. One change in ten uses an override. */
    private static void changeMembers(Group group, String other, int number) {
        Optional<Participant> holder =
                group.participants().filter(Participant::isServing).findFirst();
        if (holder.isEmpty()) {
            return;
        }
        Participant on = holder.get();
        List<String> members = on.definition().orElseThrow().members();
        Optional<String> out =
                members.stream().filter(member -> !member.equals(on.name)).max(Comparator.comparing(other::equals));
        Optional<String> in = group.participants()
                .filter(participant -> !members.contains(participant.name) && group.mayJoin(participant, on))
                .map(participant -> participant.name)
                .findFirst();
        boolean adds = number % 4 == 0 && (!group.hasVolume() || members.size() > 2);
        boolean removes = number % 4 == 1 && members.size() > 2;
        if (in.isEmpty() && !removes) {
            return;
        }
        Optional<String> override = number < 90 ? Optional.empty() : Optional.of("it burnt down, I say");
        if (override.isPresent()) {
            group.excuse("override on " + on.name);
        }
        on.changesMembers(new Requests.MembersChange(
                group.name(),
                adds ? Optional.empty() : out,
                removes ? Optional.empty() : in,
                Map.of(),
                Map.of(),
                override));
    }

    private static OperatorRequest failover(String group, boolean acceptLoss, boolean override) {
        return new OperatorRequest.Failover(
                new Requests.Failover(
                        group,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        override ? Optional.of("it is dead, I say") : Optional.empty(),
                        acceptLoss,
                        false),
                Node.ROOT);
    }

    /** Removes actions from a failing schedule as long as it still violates the same invariant. */
    static Result shrink(Rules rules, Result failed) {
        Result shortest = failed;
        String invariant = failed.violation().orElseThrow().invariant;
        boolean shorter = true;
        while (shorter) {
            shorter = false;
            for (int i = shortest.actions().size() - 1; i >= 0; i--) {
                List<Action> less = new ArrayList<>(shortest.actions());
                less.remove(i);
                Result again = run(rules, shortest.seed(), shortest.members(), List.copyOf(less));
                if (again.violation().filter(v -> v.invariant.equals(invariant)).isPresent()) {
                    shortest = again;
                    shorter = true;
                }
            }
        }
        return shortest;
    }
}
