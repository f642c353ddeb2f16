package sfo.it.simulate;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.ConfigBackup;

/** The state of one simulation: virtual time, appliances, networks and groups. */
final class World {
    static final long FIRST_WITH_MOVES = 1_000_000_000L;

    static final long FIRST_WITH_SPARES = 2_000_000_000L;
    static final long FIRST_AUTOMATIC = 3_000_000_000L;
    static final long FIRST_INTERRUPTED = 4_000_000_000L;
    static final long FIRST_WITH_HEALTH_FAULTS = 5_000_000_000L;
    static final long FIRST_WITH_SHORT_LEASES = 6_000_000_000L;
    static final long FIRST_WITH_DELAYED_VOTES = 7_000_000_000L;
    static final long FIRST_WITH_ADMINISTRATOR = 8_000_000_000L;
    static final long FIRST_WITH_ORDERLY_STOPS = 9_000_000_000L;
    /** Of four seeds from here on, two restore an appliance, and two follow the volume's progress in another schedule. */
    static final long FIRST_WITH_PROGRESS = 10_000_000_000L;

    /** From here on, a pair has a tie-breaker. The seeds are otherwise used like those with progress. */
    static final long FIRST_WITH_TIEBREAKER = 11_000_000_000L;

    static final long WITH_UNITS_AND_DRILLS = 500_000_000L;
    /**
     * Automatic schedules come in blocks of 500 seeds. From this index in each block, agents start without the replica
     * vote.
     */
    static final long WITH_TIMING_RULE = 400;

    static final long FIRST_WITH_UNITS_AND_DRILLS = FIRST_WITH_SPARES + WITH_UNITS_AND_DRILLS;
    private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");
    private static final int LOG_LINES = 400;

    /** A violated invariant. */
    static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1;
        final String invariant;

        Violation(String invariant, String what) {
            super(invariant + ": " + what);
            this.invariant = invariant;
        }
    }

    private record Event(long at, long order, Runnable run) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
        }
    }

    /** A log entry, formatted only when it is printed. */
    record Line(long at, String what) {
        @Override
        public String toString() {
            return String.format("%9.3f s  %s", at / 1000.0, what);
        }
    }

    final Rules rules;
    final Random random;
    final Network network = new Network();
    final List<Node> nodes = new ArrayList<>();
    final List<Group> groups;
    /** Whether an extra appliance, numbered after the members, can act as a witness. */
    final boolean witness;

    final String witnessName;
    /** Whether the agent's periodic probe is simulated. Schedules that change a served group's resources need it. */
    final boolean probes;
    /** Whether a group of three or more has a mirrored volume. */
    final boolean spares;
    /** Whether failovers are automatic. No violation is then excused. */
    final boolean automatic;
    /**
     * Whether health faults and probes are simulated. Without automatic failover, an operator follows the agents'
     * advice.
     */
    final boolean healthFaults;
    /** Whether the volume is defined as managed DRBD, which cannot be released while its disk hangs. */
    final boolean drbd;
    /** Whether each appliance has a fence device for all others. */
    final boolean fences;

    /** Whether hellos, config backups and failing journal disks are simulated. */
    final boolean backups;
    /** Every config backup exactly as its appliance created it. */
    final Set<ConfigBackup> authenticBackups = new HashSet<>();
    /** A cache of verified backups. {@link #headers} is a similar cache of parsed headers. */
    final Map<ConfigBackup, Backups.Loaded> verifiedBackups = new HashMap<>();

    final Map<String, BackupHeader> headers = new HashMap<>();

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final Deque<Line> log = new ArrayDeque<>();
    /**
     * The time until which heartbeats omit the replica vote, so that the timing rule applies instead (ADR 0011).
     * Nonzero in a fifth of the automatic schedules.
     */
    private final long voteFrom;

    private long now;
    private long order;
    long steps;
    /** Whether the faults have ended and an {@link Administrator} is at work. Random delays and losses then stop. */
    boolean attended;
    /** Whether the probes advance the volume's progress.  */
    boolean progress;

    int automaticFailovers;
    int automaticHandovers;
    int manualMoves;
    int drills;
    /** The number of recoveries from health faults, either automatic within the time limit or by following advice. */
    int recoveries;
    /** Whether an operator's action has excused a check in any group. */
    boolean excused;
    /** When the last crash at an opening is repaired. Such a crash can follow the repair of all other faults. */
    long crashRepairedAt;
    /** Why a group was waiting for an operator at the end of the run; empty if none was. */
    Optional<WaitReason> waits = Optional.empty();

    /** Whether the group starts with a tie-breaker, which its witness may replace. */
    final boolean tiebreaker;

    final SimulatedShare share = new SimulatedShare(this);

    World(Rules rules, long seed, int members, boolean tiebreaker) {
        this.tiebreaker = tiebreaker;
        this.rules = rules;
        this.random = new Random(seed);
        this.witness = hasWitness(seed);
        this.witnessName = name(members);
        this.healthFaults = seed >= FIRST_WITH_HEALTH_FAULTS;
        this.probes = healthFaults || changesInterfaces(seed) || hasUnitsAndDrills(seed);
        this.spares = seed >= FIRST_WITH_SPARES;
        this.automatic = isAutomatic(seed);
        this.fences = automatic && seed % 3 != 0;
        this.voteFrom = automatic && seed % 500 >= WITH_TIMING_RULE ? (seed % 7 < 2 ? 40_000 : Long.MAX_VALUE) : 0;
        this.drbd = healthFaults && seed / 6 % 2 == 1 && seed % 3 != 1 && (witness || automatic) && voteFrom == 0;
        this.backups = hasBackups(seed);
        this.groups = Group.all(this, seed, members);
        for (int i = 0; i < appliances(seed, members); i++) {
            nodes.add(new Node(this, i));
        }
    }

    static boolean hasAdministrator(long seed) {
        if (seed >= FIRST_WITH_TIEBREAKER) {
            return seed % 4 >= 2;
        }
        return seed >= FIRST_WITH_PROGRESS
                ? seed % 4 != 0
                : seed >= FIRST_WITH_ADMINISTRATOR && seed < FIRST_WITH_ORDERLY_STOPS;
    }

    static boolean restores(long seed) {
        return seed >= FIRST_WITH_PROGRESS && seed % 4 >= (seed < FIRST_WITH_TIEBREAKER ? 2 : 3);
    }

    /**
     * Maps a seed to the base seed that determines its appliances and groups. Base seeds are below
     * {@link #FIRST_WITH_DELAYED_VOTES}.
     */
    static long baseOf(long seed) {
        if (seed >= FIRST_WITH_TIEBREAKER) {
            long range = restores(seed) ? 5 : 3 + seed / 4 % 4;
            return LongStream.iterate(range * FIRST_WITH_MOVES + seed * 7 % (FIRST_WITH_MOVES - 1000), base -> base + 1)
                    .filter(base ->
                            hasWitness(base) && isAutomatic(base) && base % 3 != 1 && base % 500 < WITH_TIMING_RULE)
                    .findFirst()
                    .orElseThrow();
        }
        if (restores(seed)) {
            return FIRST_WITH_HEALTH_FAULTS + seed / 4 % FIRST_WITH_MOVES;
        }
        if (seed >= FIRST_WITH_ADMINISTRATOR) {
            long ranges = FIRST_WITH_DELAYED_VOTES / FIRST_WITH_MOVES;
            long number = seed - FIRST_WITH_ADMINISTRATOR;
            return number % ranges * FIRST_WITH_MOVES + number / ranges % FIRST_WITH_MOVES;
        }
        return seed < FIRST_WITH_DELAYED_VOTES ? seed : seed - FIRST_WITH_DELAYED_VOTES;
    }

    static boolean isAutomatic(long seed) {
        return seed >= FIRST_AUTOMATIC && (seed < FIRST_WITH_HEALTH_FAULTS || seed % 5 >= 2);
    }

    /** Schedules with a witness also change the voters and the lease. */
    static boolean hasWitness(long seed) {
        return seed >= FIRST_AUTOMATIC ? seed % 2 == 0 : Math.floorMod(seed, 10) == 4 || Math.floorMod(seed, 10) == 8;
    }

    /** Config backups are simulated in every schedule with several groups, and in another 5% of all schedules. */
    static boolean hasBackups(long seed) {
        return Group.count(seed) > 1 || Math.floorMod(seed / 10, 20) == 6;
    }

    /** In one schedule in ten, an appliance crashes as its address opens. */
    static boolean crashesOnOpen(long seed) {
        return Math.floorMod(seed / 10, 10) == 3;
    }

    /** In one schedule in ten, operators repeat commands and run them out of order. */
    static boolean repeatsCommands(long seed) {
        return Math.floorMod(seed / 10, 10) == 1;
    }

    /** One manual schedule in ten changes the members, and has an extra appliance that can join. */
    static boolean changesMembers(long seed) {
        long kind = Math.floorMod(seed / 10, 20);
        return seed < FIRST_AUTOMATIC && (kind == 7 || kind == 18);
    }

    /**
     * In one schedule in forty, half of the members lose contact with a leased active appliance long before the rest.
     */
    static boolean hasStagedPartition(long seed) {
        return Math.floorMod(seed, 10) == 6 && List.of(5L, 8L, 10L, 12L, 17L).contains(Math.floorMod(seed / 10, 20L));
    }

    /** In one schedule in a hundred, two members with a lease are partitioned while the witness hears both. */
    static boolean isCutApart(long seed) {
        return Math.floorMod(seed, 100) == 54;
    }

    /**
     * Only seeds of at least {@link #FIRST_WITH_MOVES} have planned actions. This keeps the schedules of lower seeds
     * unchanged.
     */
    static boolean hasMoves(long seed) {
        return seed >= FIRST_WITH_MOVES;
    }

    /** Two of three schedules with planned actions also change the failover interface. */
    static boolean changesInterfaces(long seed) {
        return hasMoves(seed) && seed < FIRST_WITH_SPARES && seed % 3 != 1;
    }

    /** Units and drills run in the upper half of each seed range from {@code FIRST_WITH_SPARES} on. */
    static boolean hasUnitsAndDrills(long seed) {
        return seed >= FIRST_WITH_SPARES && seed % FIRST_WITH_MOVES >= WITH_UNITS_AND_DRILLS;
    }

    static int appliances(long seed, int members) {
        return members + (hasWitness(seed) ? 1 : 0) + (changesMembers(seed) ? 1 : 0);
    }

    static String name(int node) {
        return String.valueOf((char) ('a' + node));
    }

    Node node(String name) {
        return nodes.get(name.charAt(0) - 'a');
    }

    boolean omitsVote() {
        return now < voteFrom;
    }

    // --- time

    long now() {
        return now;
    }

    Instant wall() {
        return EPOCH.plusMillis(now);
    }

    void later(long millis, Runnable run) {
        events.add(new Event(now + millis, order++, run));
    }

    int randomInt(int sides) {
        return random.nextInt(sides);
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    /** Decides at random whether a delay or loss occurs. Always false while the administrator is at work. */
    boolean mishap(double probability) {
        return !attended && chance(probability);
    }

    String freshId() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    void runUntil(long end) {
        while (!events.isEmpty() && events.peek().at() <= end) {
            Event next = events.poll();
            now = next.at();
            next.run().run();
            steps++;
            groups.forEach(Group::check);
        }
        now = end;
    }

    // --- messages

    /** Delivers a message, which may be lost, delayed, duplicated or reordered. */
    void deliver(Node from, Node to, Runnable arrives) {
        int copies = mishap(0.02) ? 0 : mishap(0.02) ? 2 : 1;
        for (int i = 0; i < copies; i++) {
            long delay = mishap(0.02) ? randomInt(4_000) : 1 + randomInt(40);
            if (reaches(from, to)) {
                later(delay + network.delayOf(from.number, to.number), () -> {
                    if (reaches(from, to)) {
                        arrives.run();
                    }
                });
            }
        }
    }

    /** Whether a message can get through. Only schedules with health faults may also use the storage network. */
    private boolean reaches(Node from, Node to) {
        return network.passes(Network.LAN, from.number, to.number)
                || (healthFaults && network.bothWays(Network.STORAGE, from.number, to.number));
    }

    // --- log

    void log(String line) {
        log.add(new Line(now, line));
        if (log.size() > LOG_LINES) {
            log.remove();
        }
    }

    List<Line> log() {
        return List.copyOf(log);
    }
}
