package sfo.it.simulate;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One fault, repair or operator command in a schedule.
 *
 * @param at milliseconds after the group was created
 * @param node the index of the affected appliance
 * @param other the index of the second appliance, if the kind needs one
 * @param number a parameter whose meaning depends on the kind
 * @param group the index of the group that a command applies to
 */
record Action(long at, Kind kind, int node, int other, int number, int group) {
    /** Creates an action for the first group. */
    Action(long at, Kind kind, int node, int other, int number) {
        this(at, kind, node, other, number, 0);
    }

    enum Kind {
        POWER_CUT,
        POWER_ON,
        /** Erases the journal and cuts the power. */
        LOSE_JOURNAL,
        KILL_AGENT,
        /** Stops the agent gracefully. */
        STOP_AGENT,
        /** Stops the agent as a system shutdown does, and then cuts the power. */
        SHUT_DOWN,
        /** Stands in for an action that no longer exists, so that recorded seeds keep their schedules. */
        NOTHING,
        START_AGENT,
        FREEZE,
        THAW,
        /** Cuts one direction of the network that {@code number} selects. */
        CUT,
        /** Cuts both directions on every network. */
        CUT_APART,
        /** Cuts the appliance off from every host on every network. */
        ISOLATE,
        HEAL,
        CLOCK_JUMP,
        /** Corrupts the config backups stored on the appliance. */
        FLIP_BITS,
        LOSE_BACKUPS,
        /** The journal's disk rejects some or all writes for a while. */
        DISK_FAILS,
        /** The backing disks of the appliance's replicas fail for a while. */
        REPLICAS_FAIL,
        /**
         * The appliance loses power when it next brings up a failover address, before the journal records the step. One
         * time in three, only the agent dies.
         */
        DIES_AS_IT_OPENS,
        /** Steps fail for a while, with a probability of {@code number} / 200. */
        STEPS_FAIL,
        FAILOVER,
        FAILOVER_ACCEPT_LOSS,
        FAILOVER_OVERRIDE,
        UNDO,
        UNDO_ACCEPT_LOSS,
        RESUME,
        RESOLVE,
        /** Changes the lease and the witness to the combination that {@code number} selects. */
        CHANGE_TERMS,
        /** The tie-breaker has the fault that {@code number} selects. */
        SHARE_FAULT,
        /** Adds a member, or removes or replaces {@code other}, depending on {@code number}. */
        CHANGE_MEMBERS,
        /** Moves the group to {@code other}. Runs on {@code node}, which forwards the command unless it is active. */
        MOVE,
        ADOPT,
        /** Puts {@code other} into maintenance. */
        MAINTENANCE_ON,
        MAINTENANCE_OFF,
        /** Changes the failover address, the NIC or both, depending on {@code number}. */
        CHANGE_INTERFACE,
        /** Grows every volume. */
        GROW,
        /** Makes {@code other} the standby. */
        REPLICA,
        /** Turns automatic failover on again. */
        AUTO_ON,
        /** Sets the wall clock back by {@code number} seconds. */
        CLOCK_SET_BACK,
        /** Adds or removes the unit that {@code number} selects. */
        CHANGE_UNITS,
        /**
         * Injects the {@link HealthFault} that {@code number} selects: on the active appliance or, one time in four, on
         * {@code node}.
         */
        AILMENT,
        /**
         * Delays messages from {@code node} to {@code other} by {@code number} seconds, until the networks are healed.
         */
        DELAY,
        BACK_UP,
        /** Cuts the power, and restores the {@link Restores.Part} that {@code number} selects from the backup. */
        RESTORE
    }

    private static final Set<Kind> COMMANDS = Set.of(
            Kind.FAILOVER,
            Kind.FAILOVER_ACCEPT_LOSS,
            Kind.FAILOVER_OVERRIDE,
            Kind.UNDO,
            Kind.UNDO_ACCEPT_LOSS,
            Kind.RESUME,
            Kind.RESOLVE,
            Kind.CHANGE_TERMS,
            Kind.CHANGE_MEMBERS,
            Kind.MOVE,
            Kind.ADOPT,
            Kind.MAINTENANCE_ON,
            Kind.MAINTENANCE_OFF,
            Kind.CHANGE_INTERFACE,
            Kind.GROW,
            Kind.REPLICA);

    /**
     * Commands that rely on the operator's judgement. If the operator is wrong, a resulting invariant violation is
     * excused.
     */
    static final Set<Kind> JUDGEMENT_CALLS = Set.of(
            Kind.FAILOVER,
            Kind.FAILOVER_ACCEPT_LOSS,
            Kind.FAILOVER_OVERRIDE,
            Kind.UNDO_ACCEPT_LOSS,
            Kind.RESUME,
            Kind.RESOLVE);

    private static final List<Kind> INTERRUPTIONS = List.of(
            Kind.CUT_APART, Kind.KILL_AGENT, Kind.FREEZE, Kind.POWER_CUT, Kind.STEPS_FAIL, Kind.CUT, Kind.ISOLATE);

    /** The kinds to draw from, each repeated according to its weight. */
    private static final List<Kind> WEIGHTED_KINDS = weightedKinds();

    private static List<Kind> weightedKinds() {
        List<Kind> all = new ArrayList<>();
        add(all, 4, Kind.POWER_CUT, Kind.FAILOVER, Kind.UNDO, Kind.KILL_AGENT, Kind.CUT);
        add(all, 2, Kind.CUT_APART, Kind.ISOLATE, Kind.FREEZE, Kind.STEPS_FAIL, Kind.FAILOVER_ACCEPT_LOSS);
        add(all, 1, Kind.CLOCK_JUMP, Kind.UNDO_ACCEPT_LOSS, Kind.HEAL, Kind.FAILOVER_OVERRIDE);
        add(all, 1, Kind.RESUME, Kind.RESOLVE, Kind.LOSE_JOURNAL);
        return all;
    }

    private static void add(List<Kind> all, int times, Kind... kinds) {
        for (int i = 0; i < times; i++) {
            all.addAll(List.of(kinds));
        }
    }

    /** Returns {@code count} random actions, most of them followed by the matching repair or failover. */
    static List<Action> randomSchedule(Random random, int nodes, int count) {
        List<Action> all = new ArrayList<>();
        long at = 0;
        for (int i = 0; i < count; i++) {
            at += random.nextInt(5) == 0 ? 12_000 + random.nextInt(20_000) : random.nextInt(4_000);
            Kind kind = WEIGHTED_KINDS.get(random.nextInt(WEIGHTED_KINDS.size()));
            if (kind == Kind.LOSE_JOURNAL && all.stream().anyMatch(a -> a.kind() == Kind.LOSE_JOURNAL)) {
                // Cut the power instead, because the invariants do not hold if two journals are lost.
                kind = Kind.POWER_CUT;
            }
            int node = random.nextInt(nodes);
            int other = (node + 1 + random.nextInt(nodes - 1)) % nodes;
            all.add(new Action(at, kind, node, other, random.nextInt(100)));
            repairOf(random, kind).ifPresent(end -> {
                long last = all.get(all.size() - 1).at();
                all.add(new Action(last + 200 + random.nextInt(20_000), end, node, other, 0));
            });
            if (kind == Kind.POWER_CUT && random.nextInt(3) > 0) {
                long typed = at + 300 + random.nextInt(4_000);
                all.add(new Action(typed, Kind.FAILOVER, other, node, 0));
                if (nodes > 2 && random.nextBoolean()) {
                    int third = IntStream.range(0, nodes)
                            .filter(n -> n != node && n != other)
                            .skip(random.nextInt(nodes - 2))
                            .findFirst()
                            .orElseThrow();
                    // A third appliance fails over at the same moment, so that the proposals compete.
                    all.add(new Action(typed + random.nextInt(30), Kind.FAILOVER, third, node, 0));
                }
                if (random.nextBoolean()) {
                    addInterruptedUndo(all, random, at, node, other);
                }
            }
        }
        return inOrder(all);
    }

    /** Adds changes of the voters and the lease. */
    static List<Action> withTerms(Random random, List<Action> schedule) {
        List<Action> all = new ArrayList<>(schedule);
        long end = schedule.get(schedule.size() - 1).at();
        for (int i = random.nextInt(4); i >= 0; i--) {
            all.add(new Action(random.nextInt((int) end + 1), Kind.CHANGE_TERMS, 0, 1, random.nextInt(100)));
        }
        return inOrder(all);
    }

    /**
     * Prepends a partition in two stages. Half of the members lose contact with the active appliance early, and one of
     * them fails over while the rest are still renewing its lease.
     */
    static List<Action> afterStagedPartition(Random random, List<Action> schedule, int members) {
        List<Action> all = new ArrayList<>();
        long claimed = 11_300L + random.nextInt(1_000);
        long cut = claimed + random.nextInt(400);
        for (int other = 1; other < members; other++) {
            all.add(new Action(other % 2 == 1 ? 1_000 : cut, Kind.CUT_APART, 0, other, 0));
        }
        all.add(new Action(claimed, Kind.FAILOVER, 1, 0, 0));
        all.add(new Action(claimed + 20_000, Kind.HEAL, 0, 1, 0));
        return after(all, schedule);
    }

    /**
     * Prepends a partition between the active appliance and one member. The active appliance then dies, and that member
     * runs a failover.
     */
    static List<Action> afterACut(Random random, List<Action> schedule) {
        long dies = 2_000L + random.nextInt(25_000);
        long claimed = dies + random.nextInt(6_000);
        return after(
                List.of(
                        new Action(1_000, Kind.CUT_APART, 0, 1, 0),
                        new Action(dies, Kind.POWER_CUT, 0, 1, 0),
                        new Action(claimed, Kind.FAILOVER, 1, 0, 0),
                        new Action(claimed + 10_000, Kind.HEAL, 0, 1, 0),
                        new Action(claimed + 10_000, Kind.POWER_ON, 0, 1, 0)),
                schedule);
    }

    static List<Action> inOrder(List<Action> actions) {
        return actions.stream().sorted(Comparator.comparingLong(Action::at)).toList();
    }

    private static List<Action> after(List<Action> first, List<Action> schedule) {
        return Stream.concat(first.stream(), schedule.stream().map(a -> a.at(a.at() + 45_000)))
                .sorted(Comparator.comparingLong(Action::at))
                .toList();
    }

    /**
     * Adds membership changes. During half of them, an appliance is cut off from all others and attempts a failover.
     */
    static List<Action> withMembers(Random random, List<Action> schedule, int nodes) {
        List<Action> all = new ArrayList<>(schedule);
        int end = (int) schedule.get(schedule.size() - 1).at() + 1;
        for (int i = random.nextInt(3); i >= 0; i--) {
            long at = random.nextInt(end);
            int off = random.nextInt(nodes);
            all.add(new Action(at, Kind.CHANGE_MEMBERS, 0, off, random.nextInt(100)));
            if (random.nextBoolean()) {
                long cut = Math.max(0, at - 1_500 + random.nextInt(3_000));
                IntStream.range(0, nodes)
                        .filter(node -> node != off)
                        .forEach(node -> all.add(new Action(cut, Kind.CUT_APART, off, node, 0)));
                all.add(new Action(cut + 2_000 + random.nextInt(8_000), Kind.FAILOVER, off, 0, 0));
                all.add(new Action(cut + 15_000 + random.nextInt(10_000), Kind.HEAL, off, 0, 0));
            }
        }
        return inOrder(all);
    }

    /** Repeats many of the commands, at once or a little later, and runs some out of order. */
    static List<Action> withRepeatedCommands(Random random, List<Action> schedule) {
        List<Action> all = new ArrayList<>(schedule);
        List<Action> typed =
                schedule.stream().filter(a -> COMMANDS.contains(a.kind())).toList();
        for (int i = 0; i < typed.size(); i++) {
            Action one = typed.get(i);
            Action next = typed.get(Math.min(i + 1, typed.size() - 1));
            long again = one.at() + random.nextInt(random.nextBoolean() ? 50 : 6_000);
            switch (random.nextInt(4)) {
                case 0 -> {}
                case 1 -> all.add(next.at(Math.max(0, one.at() - random.nextInt(500))));
                default -> all.add(one.at(again));
            }
        }
        return inOrder(all);
    }

    Action at(long when) {
        return new Action(when, kind, node, other, number, group);
    }

    /** Assigns each command to one of several groups, or repeats it for all of them. */
    static List<Action> acrossGroups(Random random, List<Action> schedule, int groups) {
        List<Action> all = new ArrayList<>();
        for (Action a : schedule) {
            boolean each = random.nextInt(3) > 0;
            int one = random.nextInt(groups);
            if (!COMMANDS.contains(a.kind())) {
                all.add(a);
                continue;
            }
            for (int group = 0; group < groups; group++) {
                if (each || group == one) {
                    long at = a.at() + (each ? random.nextInt(40) : 0);
                    all.add(new Action(at, a.kind(), a.node(), a.other(), a.number(), group));
                }
            }
        }
        return inOrder(all);
    }

    /** Adds disk faults. */
    static List<Action> withDisks(Random random, List<Action> schedule, int nodes) {
        List<Action> all = new ArrayList<>(schedule);
        List<Kind> faults = List.of(
                Kind.FLIP_BITS,
                Kind.FLIP_BITS,
                Kind.LOSE_BACKUPS,
                Kind.DISK_FAILS,
                Kind.DISK_FAILS,
                Kind.REPLICAS_FAIL);
        int end = (int) schedule.get(schedule.size() - 1).at() + 1;
        for (int i = random.nextInt(6); i > 0; i--) {
            Kind kind = faults.get(random.nextInt(faults.size()));
            all.add(new Action(random.nextInt(end), kind, random.nextInt(nodes), 0, random.nextInt(100)));
        }
        return inOrder(all);
    }

    /** Adds crashes at the moment an address opens, mostly during a failover. */
    static List<Action> withCrashesOnOpen(Random random, List<Action> schedule, int nodes) {
        List<Action> all = new ArrayList<>(schedule);
        int end = (int) schedule.get(schedule.size() - 1).at() + 1;
        for (int i = random.nextInt(3); i >= 0; i--) {
            long at = random.nextInt(end);
            int node = random.nextInt(nodes);
            all.add(new Action(at, Kind.DIES_AS_IT_OPENS, node, 0, random.nextInt(100)));
            if (random.nextInt(3) > 0) {
                int other = (node + 1 + random.nextInt(nodes - 1)) % nodes;
                all.add(new Action(at, Kind.POWER_CUT, other, node, 0));
                all.add(new Action(at + 300 + random.nextInt(8_000), Kind.FAILOVER, node, other, 0));
                all.add(new Action(at + 9_000 + random.nextInt(20_000), Kind.POWER_ON, other, node, 0));
            }
        }
        return inOrder(all);
    }

    /** Adds planned operations before and throughout the schedule. A fault strikes half of the moves. */
    static List<Action> withMoves(Random random, List<Action> schedule, int members) {
        List<Kind> planned = List.of(
                Kind.MOVE,
                Kind.MOVE,
                Kind.MOVE,
                Kind.MOVE,
                Kind.MOVE,
                Kind.MOVE,
                Kind.UNDO,
                Kind.ADOPT,
                Kind.MAINTENANCE_ON,
                Kind.MAINTENANCE_OFF);
        List<Action> all = new ArrayList<>(after(List.of(), schedule));
        long end = all.get(all.size() - 1).at();
        for (long at = 1_000; at < end; at += 1_000 + random.nextInt(at < 45_000 ? 8_000 : 25_000)) {
            Kind kind = planned.get(random.nextInt(planned.size()));
            int to = random.nextInt(members);
            all.add(new Action(at, kind, random.nextInt(members), to, 0));
            if (kind == Kind.MOVE && random.nextBoolean()) {
                Kind fault = INTERRUPTIONS.get(random.nextInt(INTERRUPTIONS.size()));
                int victim = random.nextBoolean() ? to : random.nextInt(members);
                int other = (victim + 1 + random.nextInt(members - 1)) % members;
                long strikes = at + random.nextInt(3_000);
                all.add(new Action(strikes, fault, victim, other, random.nextInt(100)));
                repairOf(random, fault)
                        .ifPresent(over ->
                                all.add(new Action(strikes + 200 + random.nextInt(8_000), over, victim, other, 0)));
            }
        }
        return inOrder(all);
    }

    /**
     * Adds changes of the failover interface. A fault interrupts two thirds of the changes, and a failover may follow.
     */
    static List<Action> withInterfaceChanges(Random random, List<Action> schedule, int members) {
        List<Action> all = new ArrayList<>(schedule);
        int end = (int) schedule.get(schedule.size() - 1).at() + 1;
        for (int i = random.nextInt(4); i >= 0; i--) {
            long at = random.nextInt(random.nextBoolean() ? end : Math.min(end, 20_000));
            all.add(new Action(at, Kind.CHANGE_INTERFACE, 0, 1, random.nextInt(100)));
            if (random.nextInt(3) > 0) {
                Kind fault = INTERRUPTIONS.get(random.nextInt(INTERRUPTIONS.size()));
                int victim = random.nextBoolean() ? 0 : random.nextInt(members);
                int other = (victim + 1 + random.nextInt(members - 1)) % members;
                long strikes = at + random.nextInt(1_200);
                all.add(new Action(strikes, fault, victim, other, random.nextInt(100)));
                if (random.nextBoolean()) {
                    all.add(new Action(strikes + random.nextInt(8_000), Kind.FAILOVER, other, victim, 0));
                }
                repairOf(random, fault)
                        .ifPresent(over ->
                                all.add(new Action(strikes + 200 + random.nextInt(12_000), over, victim, other, 0)));
            }
        }
        return inOrder(all);
    }

    /** Grows the volumes just before one of the other events. */
    static List<Action> withGrowth(Random random, List<Action> schedule) {
        List<Action> all = new ArrayList<>(schedule);
        long at = schedule.get(random.nextInt(schedule.size())).at() - random.nextInt(300);
        all.add(new Action(Math.max(0, at), Kind.GROW, 0, 1, 0));
        return inOrder(all);
    }

    /**
     * Adds changes of the standby before and throughout the schedule. A power cut and a failover interrupt half of
     * them.
     */
    static List<Action> withSpares(Random random, List<Action> schedule, int members) {
        List<Action> all = new ArrayList<>(after(List.of(), schedule));
        long end = all.get(all.size() - 1).at();
        for (long at = 1_000; at < end; at += random.nextInt(random.nextBoolean() ? 3_000 : 30_000)) {
            int to = random.nextInt(members);
            all.add(new Action(at, Kind.REPLICA, random.nextInt(members), to, 0));
            int victim = at < 45_000 && random.nextBoolean() ? 0 : random.nextInt(members);
            int other = (victim + 1 + random.nextInt(members - 1)) % members;
            if (random.nextInt(4) == 0) {
                all.add(new Action(Math.max(0, at - random.nextInt(2_000)), Kind.CUT, victim, other, Network.LAN));
                all.add(new Action(at + 1_000 + random.nextInt(8_000), Kind.HEAL, victim, other, 0));
            }
            if (random.nextBoolean()) {
                long dies = at + random.nextInt(5_000);
                all.add(new Action(dies, Kind.POWER_CUT, victim, other, 0));
                for (int node = 0; node < members; node++) {
                    all.add(new Action(dies + 300 + random.nextInt(5_000), Kind.FAILOVER, node, victim, 0));
                }
                all.add(new Action(dies + 6_000 + random.nextInt(10_000), Kind.POWER_ON, victim, other, 0));
            }
        }
        return inOrder(all);
    }

    /**
     * Removes the {@link #JUDGEMENT_CALLS}, and adds power cuts and partitions in which clients still reach the
     * appliance. A partition may be sudden, gradual or flapping.
     */
    static List<Action> unattended(Random random, List<Action> schedule, int nodes) {
        List<Action> all = new ArrayList<>(after(
                List.of(),
                schedule.stream()
                        .filter(a -> !JUDGEMENT_CALLS.contains(a.kind()))
                        .toList()));
        long end = 45_000 + schedule.get(schedule.size() - 1).at();
        for (long at = 2_000; at < end; at += 15_000 + random.nextInt(30_000)) {
            int victim = at < 45_000 && random.nextBoolean() ? 0 : random.nextInt(nodes);
            Kind kind = List.of(Kind.CUT_APART, Kind.CUT_APART, Kind.POWER_CUT, Kind.MAINTENANCE_ON)
                    .get(random.nextInt(4));
            all.add(new Action(at - 1_500, Kind.AUTO_ON, 0, 1, 0));
            if (random.nextInt(5) == 0) {
                all.add(new Action(at, Kind.STEPS_FAIL, random.nextInt(nodes), 0, random.nextInt(100)));
            }
            if (kind == Kind.CUT_APART) {
                for (int flaps = random.nextInt(3); flaps >= 0; flaps--) {
                    at = cutOff(all, random, at, victim, nodes) + random.nextInt(flaps == 0 ? 25_000 : 6_000);
                    all.add(new Action(at, Kind.HEAL, victim, 0, 0));
                    at += random.nextInt(3_000);
                }
            } else {
                all.add(new Action(
                        at - 1_000,
                        kind == Kind.POWER_CUT ? Kind.MAINTENANCE_OFF : kind,
                        random.nextInt(nodes),
                        random.nextInt(2),
                        0));
                all.add(new Action(at, Kind.POWER_CUT, victim, 0, 0));
                all.add(new Action(at + random.nextInt(30_000), Kind.POWER_ON, victim, 0, 0));
            }
        }
        return inOrder(all);
    }

    /** Adds health faults, both shortly before other events and in quiet periods. */
    static List<Action> withHealthFaults(Random random, List<Action> schedule, int members) {
        List<Action> all = new ArrayList<>(after(List.of(), schedule));
        for (int i = random.nextInt(3); i >= 0; i--) {
            long next = all.get(random.nextInt(all.size())).at();
            long at = Math.max(0, next - random.nextInt(random.nextBoolean() ? 4_000 : 40_000));
            all.add(new Action(at, Kind.AILMENT, random.nextInt(members), 0, random.nextInt(400)));
        }
        return inOrder(all);
    }

    /**
     * Adds changes of the systemd units shortly before other events. Some schedules then last long enough for a drill
     * to become overdue.
     */
    static List<Action> withUnitChanges(Random random, List<Action> schedule) {
        List<Action> all = new ArrayList<>(schedule);
        for (Action next : schedule) {
            if (random.nextInt(4) == 0) {
                all.add(new Action(
                        Math.max(0, next.at() - random.nextInt(1_500)), Kind.CHANGE_UNITS, 0, 0, random.nextInt(3)));
            }
        }
        all.sort(Comparator.comparingLong(Action::at));
        all.add(new Action(all.get(all.size() - 1).at() + (random.nextInt(4) == 0 ? 460_000 : 0), Kind.HEAL, 0, 0, 0));
        return List.copyOf(all);
    }

    /**
     * Adds an action that sets a clock back soon after each network cut, which may have broken the mirror. The clock
     * goes back by about the duration of a failover.
     */
    static List<Action> withClocksSetBack(Random random, List<Action> schedule, int nodes) {
        List<Action> all = new ArrayList<>(schedule);
        for (Action cut : schedule) {
            if (cut.kind() == Kind.CUT || cut.kind() == Kind.ISOLATE) {
                int node = cut.kind() == Kind.CUT ? cut.other() : random.nextInt(nodes);
                long at = cut.at() + random.nextInt(12_000);
                all.add(new Action(at, Kind.CLOCK_SET_BACK, node, 0, 1 + random.nextInt(25)));
                if (random.nextBoolean()) {
                    all.add(new Action(at, Kind.KILL_AGENT, node, 0, 0));
                    all.add(new Action(at + random.nextInt(15_000), Kind.START_AGENT, node, 0, 0));
                }
            }
        }
        return inOrder(all);
    }

    /**
     * Adds actions that cut the victim off from every other appliance, and returns the time by which the last link is
     * cut.
     */
    private static long cutOff(List<Action> all, Random random, long at, int victim, int nodes) {
        long last = at + (random.nextBoolean() ? 0 : random.nextInt(4_000));
        for (int other = 0; other < nodes; other++) {
            if (other != victim) {
                all.add(new Action(at, Kind.CUT, victim, other, Network.STORAGE));
                all.add(new Action(at + random.nextInt((int) (last - at) + 1), Kind.CUT_APART, victim, other, 0));
            }
        }
        return last;
    }

    /** Powers the appliance on again, and adds an undo that a fault interrupts. */
    private static void addInterruptedUndo(List<Action> all, Random random, long at, int node, int other) {
        List<Kind> faults =
                List.of(Kind.CUT_APART, Kind.KILL_AGENT, Kind.FREEZE, Kind.POWER_CUT, Kind.STEPS_FAIL, Kind.CUT);
        long undo = at + 18_000 + random.nextInt(6_000);
        boolean there = random.nextBoolean();
        all.add(new Action(at + 6_000, Kind.POWER_ON, node, other, 0));
        all.add(new Action(undo, Kind.UNDO, other, node, 0));
        all.add(new Action(
                undo + random.nextInt(3_000),
                faults.get(random.nextInt(faults.size())),
                there ? node : other,
                there ? other : node,
                random.nextInt(100)));
    }

    private static java.util.Optional<Kind> repairOf(Random random, Kind kind) {
        return random.nextInt(5) == 0
                ? java.util.Optional.empty()
                : switch (kind) {
                    case POWER_CUT, LOSE_JOURNAL -> java.util.Optional.of(Kind.POWER_ON);
                    case KILL_AGENT -> java.util.Optional.of(Kind.START_AGENT);
                    case FREEZE -> java.util.Optional.of(Kind.THAW);
                    case CUT, CUT_APART, ISOLATE -> java.util.Optional.of(Kind.HEAL);
                    default -> java.util.Optional.empty();
                };
    }

    @Override
    public String toString() {
        return String.format("%7.3f s  %s %c", at / 1000.0, kind, 'a' + node)
                + (Set.of(
                                        Kind.CUT,
                                        Kind.CUT_APART,
                                        Kind.DELAY,
                                        Kind.CHANGE_MEMBERS,
                                        Kind.MOVE,
                                        Kind.REPLICA,
                                        Kind.MAINTENANCE_ON,
                                        Kind.MAINTENANCE_OFF)
                                .contains(kind)
                        ? String.format(" %c", 'a' + other)
                        : "")
                + (List.of(
                                        Kind.CUT,
                                        Kind.STEPS_FAIL,
                                        Kind.CLOCK_JUMP,
                                        Kind.CLOCK_SET_BACK,
                                        Kind.CHANGE_TERMS,
                                        Kind.CHANGE_UNITS,
                                        Kind.AILMENT,
                                        Kind.RESTORE,
                                        Kind.DELAY,
                                        Kind.CHANGE_MEMBERS,
                                        Kind.CHANGE_INTERFACE,
                                        Kind.DISK_FAILS,
                                        Kind.REPLICAS_FAIL,
                                        Kind.DIES_AS_IT_OPENS)
                                .contains(kind)
                        ? " " + number
                        : "")
                + (group > 0 ? " of group " + (group + 1) : "");
    }
}
