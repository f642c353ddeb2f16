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
import sfo.protocol.control.Requests;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Terms;

/**
 * One schedule: a group is made, things befall it, and in the end all is healed and has to come to rest. The same seed and
 * the same actions give the same run.
 */
final class Simulation {
    private static final long MADE = 15_000;
    /** How long it may take to come to rest when all is healed, and how long it is watched from then on. */
    private static final long QUIET = 100_000;

    private static final long REST = 15_000;

    private Simulation() {}

    /**
     * How a run ended.
     *
     * @param excused whether two servers, or lost writes, were for a while what an operator took upon himself
     * @param waits why it ended with a group that waits for an operator's decision, if it did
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
            Optional<Wait> waits,
            Optional<World.Violation> violation,
            List<World.Line> lines) {
        List<String> story() {
            return lines.stream().map(World.Line::toString).toList();
        }
    }

    /** The first of those schedules in which something does not hold. */
    static Optional<Result> search(Core core, long first, int count, Tally tally) {
        return LongStream.range(first, first + count)
                .parallel()
                .mapToObj(seed -> run(core, seed))
                .peek(tally::add)
                .filter(result -> result.violation().isPresent())
                .findFirst();
    }

    private record Schedule(int members, List<Action> actions) {}

    static Result run(Core core, long seed) {
        long base = World.baseOf(seed);
        Schedule schedule = seed >= World.FIRST_WITH_DELAYED_VOTES && seed < World.FIRST_WITH_ADMINISTRATOR
                ? new Schedule(DelayedVotes.VOTERS, DelayedVotes.schedule(new Random(seed)))
                : schedule(base);
        List<Action> actions = schedule.actions();
        // The administrator's part begins at any point of the schedule.
        int played = seed < World.FIRST_WITH_ADMINISTRATOR
                ? actions.size()
                : 1 + new SplittableRandom(~seed).nextInt(actions.size());
        return run(core, seed, schedule.members(), actions.subList(0, played));
    }

    private static Schedule schedule(long seed) {
        Random random = new Random(seed);
        int members = random.nextInt(3) > 0 ? 2 : 3 + random.nextInt(5);
        if (seed >= World.FIRST_WITH_AILMENTS) {
            return withAilments(seed, random);
        }
        if (seed >= World.FIRST_INTERRUPTED) {
            return new Schedule(World.hasWitness(seed) ? 2 : 3, InterruptedOperations.schedule(random));
        }
        if (seed >= World.FIRST_WITH_SPARES) {
            return larger(seed, random);
        }
        List<Action> story = Action.story(random, World.appliances(seed, members), 4 + random.nextInt(16));
        List<Action> more = World.hasWitness(seed) ? Action.withTerms(random, story) : story;
        if (World.isWhole(seed)) {
            more = Action.withDisks(random, more, World.appliances(seed, members));
        }
        if (World.fadesByHalves(seed)) {
            more = Action.afterFading(random, more, members);
        }
        if (World.isCutApart(seed)) {
            more = Action.afterACut(new Random(~seed), more);
        }
        if (World.changesMembers(seed)) {
            more = Action.withMembers(random, more, World.appliances(seed, members));
        }
        if (World.diesOpening(seed)) {
            more = Action.withOpenings(new Random(~seed), more, World.appliances(seed, members));
        }
        if (World.hasMoves(seed)) {
            more = Action.withMoves(random, more, members);
        }
        if (World.changesInterfaces(seed)) {
            more = Action.withInterfaceChanges(random, more, members);
        }
        if (World.hasMoves(seed) && seed % 3 == 1) {
            more = Action.withGrowth(random, more);
        }
        if (World.typesInHaste(seed)) {
            more = Action.withHaste(new Random(~seed), more);
        }
        int groups = Group.count(seed);
        return new Schedule(members, groups > 1 ? Action.among(random, more, groups) : more);
    }

    /** No operator vouches for anything, so no lost write is excused. */
    private static Schedule withAilments(long seed, Random random) {
        int members = World.hasWitness(seed) || !World.isAutomatic(seed) ? 2 : 3;
        int nodes = World.appliances(seed, members);
        List<Action> story = Action.story(random, nodes, 1 + random.nextInt(6)).stream()
                .map(action -> Action.VOUCHING.contains(action.kind())
                        ? new Action(action.at(), Action.Kind.MOVE, action.node(), random.nextInt(members), 0)
                        : action)
                .toList();
        return new Schedule(members, Action.withAilments(random, story, members));
    }

    /** One group with a mirrored volume and at least three voters. */
    private static Schedule larger(long seed, Random random) {
        boolean automatic = seed >= World.FIRST_AUTOMATIC;
        int members = automatic && World.hasWitness(seed)
                ? 2 + random.nextInt(4) / 3
                : 3 + random.nextInt(5) / 3 * random.nextInt(3);
        int nodes = World.appliances(seed, members);
        List<Action> story = Action.story(random, nodes, 3 + random.nextInt(10));
        if (World.isWhole(seed)) {
            story = Action.withDisks(random, story, nodes);
        }
        if (World.changesMembers(seed)) {
            story = Action.withMembers(random, story, nodes);
        }
        if (random.nextInt(3) == 0) {
            story = Action.withMoves(random, story, members);
        }
        if (members > 2 && (!automatic || random.nextInt(3) == 0)) {
            story = Action.withSpares(random, story, members);
        }
        if (automatic) {
            story = Action.unattended(random, story, nodes);
        }
        if (automatic && seed % 10 == 9) {
            story = Action.withClocksSetBack(random, story, nodes);
        }
        return new Schedule(members, World.hasUnitsAndDrills(seed) ? Action.withUnitChanges(random, story) : story);
    }

    static Result run(Core core, long seed, int members, List<Action> actions) {
        World world = new World(core, World.baseOf(seed), members);
        Optional<World.Violation> violation = Optional.empty();
        try {
            long last = play(world, actions);
            if (seed >= World.FIRST_WITH_ADMINISTRATOR) {
                world.runUntil(world.now() + last);
                new Aftermath(world, seed).run();
            } else {
                settle(world, last);
            }
            if (world.sick && !world.attended && world.waits.isEmpty()) {
                Liveness.check(world, seed);
                settle(world, 0);
            }
            world.groups.forEach(group -> group.votes.check());
        } catch (World.Violation v) {
            world.tell("!! " + v.getMessage());
            violation = Optional.of(v);
        } catch (RuntimeException e) {
            world.tell("!! " + e);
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
                world.story());
    }

    /** Returns how far ahead the last action is. */
    private static long play(World world, List<Action> actions) {
        world.nodes.forEach(Node::powerOn);
        for (Group group : world.groups) {
            group.mirror.tick();
            group.clients();
            world.later(
                    2_000,
                    () -> group.on(group.definition().home())
                            .types(new OperatorRequest.Create(group.definition(), Node.ROOT)));
        }
        world.runUntil(MADE);
        for (Action action : actions) {
            world.later(action.at(), () -> befalls(world, action));
        }
        return actions.isEmpty() ? 0 : actions.get(actions.size() - 1).at();
    }

    /** Heals everything after the last action, which is this far ahead. */
    private static void settle(World world, long last) {
        world.later(last + 1_000, () -> heal(world));
        long end = world.now() + last + QUIET;
        long rested = world.now() + last + 1_000;
        world.runUntil(rested);
        while (world.now() < end && world.now() - rested < REST) {
            world.runUntil(world.now() + 1_000);
            rested = world.groups.stream().allMatch(Group::rests) ? rested : world.now();
        }
        world.groups.forEach(Group::checkQuiet);
    }

    static void heal(World world) {
        world.tell("-- all is healed");
        world.network.heal();
        for (Node node : world.nodes) {
            node.thaw();
            node.powerOn();
            node.startAgent();
            node.stepsFail(0);
            node.disksAreMended();
            node.parts.forEach(part -> part.ailments.heal());
        }
    }

    private static void befalls(World world, Action action) {
        Node node = world.nodes.get(action.node());
        Part part = node.parts.get(action.group());
        String group = part.group.name();
        switch (action.kind()) {
            case POWER_CUT -> node.powerCut();
            case POWER_ON -> node.powerOn();
            case LOSE_JOURNAL -> node.losesJournal();
            case KILL_AGENT -> node.killAgent();
            case START_AGENT -> node.startAgent();
            case FREEZE -> node.freeze();
            case THAW -> node.thaw();
            case CUT -> {
                int network = action.number() % Network.COUNT;
                world.tell("network " + network + ": " + node.name + " to " + World.name(action.other()) + " is cut");
                world.network.cut(network, action.node(), action.other());
            }
            case CUT_APART -> {
                world.tell(node.name + " and " + World.name(action.other()) + " are cut apart");
                world.network.cutApart(action.node(), action.other());
            }
            case DELAY -> world.network.delay(action.node(), action.other(), action.number() * 1_000L);
            case ISOLATE -> {
                world.tell(node.name + " is isolated");
                world.network.isolate(action.node(), world.nodes.size());
            }
            case HEAL -> {
                world.tell("the networks are healed");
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
            case DIES_AS_IT_OPENS -> node.diesWhenItOpens(action.number());
            case REPLICAS_FAIL -> node.replicasFail(1_000 + action.number() * 150L);
            case STEPS_FAIL -> {
                world.tell("steps on " + node.name + " fail now and then");
                node.stepsFail(action.number() / 200.0);
            }
            case FAILOVER -> part.types(failover(group, false, false));
            case FAILOVER_ACCEPT_LOSS -> part.types(failover(group, true, false));
            case FAILOVER_OVERRIDE -> part.types(failover(group, false, true));
            case UNDO -> part.types(new OperatorRequest.Undo(new Requests.Undo(group, false, false), Node.ROOT));
            case UNDO_ACCEPT_LOSS ->
                part.types(new OperatorRequest.Undo(new Requests.Undo(group, true, false), Node.ROOT));
            case CHANGE_TERMS -> changeTerms(part.group, action.number());
            case CHANGE_MEMBERS -> changeMembers(part.group, World.name(action.other()), action.number());
            case CHANGE_INTERFACE -> changeInterface(part.group, action.number());
            case REPLICA -> part.types(planned(group, Requests.Planned.Kind.REPLICA, World.name(action.other())));
            case AUTO_ON ->
                change(part.group, d -> d.withAutoFailover(Optional.of(AutoFailover.on(world.wall()))), "on");
            case CHANGE_UNITS -> change(part.group, d -> Units.toggled(d, action.number()), "units changed");
            case AILMENT ->
                part.group
                        .parts()
                        .filter(it -> action.number() % 4 != 0 && it.isServing())
                        .findFirst()
                        .orElse(part)
                        .ailments
                        .strike(Ailment.ALL.get(action.number() / 4 % Ailment.ALL.size()));
            case GROW -> grow(part.group);
            case MOVE -> part.types(planned(group, Requests.Planned.Kind.MOVE, World.name(action.other())));
            case ADOPT ->
                part.types(
                        planned(group, Requests.Planned.Kind.ADOPT, part.claim().appliance()));
            case MAINTENANCE_ON ->
                part.types(planned(group, Requests.Planned.Kind.MAINTENANCE_ON, World.name(action.other())));
            case MAINTENANCE_OFF ->
                part.types(planned(group, Requests.Planned.Kind.MAINTENANCE_OFF, World.name(action.other())));
            case RESUME ->
                part.types(new OperatorRequest.Resume(
                        Node.ROOT,
                        List.of(),
                        Optional.of("all others are off").filter(why -> action.number() % 2 == 0)));
            case RESOLVE -> {
                if (part.needsOperator() || part.abstains()) {
                    part.group.excuse("resolve on " + node.name);
                }
                part.types(new OperatorRequest.Resolve(Node.ROOT));
            }
        }
    }

    private static OperatorRequest planned(String group, Requests.Planned.Kind kind, String appliance) {
        return new OperatorRequest.Planned(new Requests.Planned(group, kind, appliance, false), Node.ROOT);
    }

    private static void changeTerms(Group group, int number) {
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

    /** Typed on the active appliance, if there is one. */
    private static void change(Group group, UnaryOperator<GroupDefinition> change, String done) {
        group.parts()
                .filter(Part::isServing)
                .findFirst()
                .ifPresent(part -> part.types(new OperatorRequest.Change(change, done, Node.ROOT)));
    }

    /** Another address, the active appliance's other NIC, or both. */
    private static void changeInterface(Group group, int number) {
        Cidr address = Cidr.parse("10.0." + (1 + number) + "." + (100 + group.number) + "/24");
        group.parts().filter(Part::isServing).findFirst().ifPresent(part -> {
            Requests.InterfaceChange change = new Requests.InterfaceChange(
                    group.name(),
                    "fo0",
                    number % 3 == 0 ? List.of() : List.of(address),
                    Optional.empty(),
                    Optional.empty(),
                    number % 3 == 1 ? Map.of() : Map.of(part.name, new Nic("eth" + number, Nic.Use.SHARED)),
                    false);
            part.types(
                    new OperatorRequest.Change(d -> InterfaceRules.changed(d, change), "interface changed", Node.ROOT));
        });
    }

    /** One more, one less, or, most often, one in the place of {@code other}; now and then whoever needs to know of it. */
    private static void changeMembers(Group group, String other, int number) {
        Optional<Part> holder = group.parts().filter(Part::isServing).findFirst();
        if (holder.isEmpty()) {
            return;
        }
        Part on = holder.get();
        List<String> members = on.definition().orElseThrow().members();
        Optional<String> out =
                members.stream().filter(member -> !member.equals(on.name)).max(Comparator.comparing(other::equals));
        Optional<String> in = group.parts()
                .filter(part -> !members.contains(part.name) && group.mayJoin(part, on))
                .map(part -> part.name)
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

    /** A failing story made as short as it gets while it still fails the same way. */
    static Result shrink(Core core, Result failed) {
        Result shortest = failed;
        String invariant = failed.violation().orElseThrow().invariant;
        boolean shorter = true;
        while (shorter) {
            shorter = false;
            for (int i = 0; i < shortest.actions().size(); i++) {
                List<Action> less = new ArrayList<>(shortest.actions());
                less.remove(i);
                Result again = run(core, shortest.seed(), shortest.members(), List.copyOf(less));
                if (again.violation().filter(v -> v.invariant.equals(invariant)).isPresent()) {
                    shortest = again;
                    shorter = true;
                    break;
                }
            }
        }
        return shortest;
    }
}
