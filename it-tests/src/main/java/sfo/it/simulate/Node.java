package sfo.it.simulate;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.protocol.control.Requests.Operator;

/** An appliance: its power, its clock, its agent; what befalls it befalls all its groups at once. */
final class Node {
    /** No host is up, with an agent that serves, sooner after it lost its power: mirrors rely on that. */
    private static final long BOOT = 3_000;

    static final Operator ROOT = new Operator(0, "root", "");

    final World world;
    final int number;
    final String name;
    /** One for each group. */
    final List<Part> parts;

    final Backups backups;

    boolean power;
    boolean frozen;
    /** Whether it stays off until the administrator has repaired it. */
    boolean outOfOrder;

    private int boots;
    private long upAt;
    private final double rate;
    /** The clock on the wall goes wrong all the time, and jumps. */
    private final double drift;

    private long skewMillis;

    private boolean forgot;
    private boolean agent;
    private int run;
    /** When the others were heard beside their groups' heartbeats. */
    private final Map<String, PeerResponse> seen = new HashMap<>();

    /** Until when, and how often of a hundred times, its disk takes nothing that is to be stored. */
    private long diskFails;

    private double refused;
    private long failsSince;
    /** How soon it dies when next an address opens here, and for how long; none if it does not. */
    private OptionalInt dying = OptionalInt.empty();

    Node(World world, int number) {
        this.world = world;
        this.number = number;
        this.name = World.name(number);
        this.backups = new Backups(this);
        this.parts = world.groups.stream().map(group -> new Part(group, this)).toList();
        this.rate = 1 + (world.random.nextDouble() - 0.5) / 500;
        this.drift = world.whole ? (world.random.nextDouble() - 0.5) / 50 : 0;
    }

    // --- what is true

    String boot() {
        return "boot-" + boots;
    }

    /** Its journal was lost once. */
    boolean forgot() {
        return forgot;
    }

    boolean hasAgent() {
        return agent;
    }

    boolean answers() {
        return power && agent && !frozen;
    }

    Map<String, PeerResponse> seen() {
        return Map.copyOf(seen);
    }

    void sees(Node other) {
        seen.put(other.name, new PeerResponse(wall(), nanos()));
    }

    /** Whether the disk takes what is to be stored at this moment. */
    boolean stores() {
        return world.now() >= diskFails || !world.chance(refused);
    }

    /** What the agent knows of that: it looks now and then. */
    boolean storable() {
        return world.now() >= diskFails || world.now() < failsSince + 1_500;
    }

    Instant wall() {
        return world.wall().plusMillis(skewMillis + (long) (world.now() * drift));
    }

    long nanos() {
        return (long) (world.now() * 1_000_000L * rate);
    }

    /** How long it is, in the world's time, until this appliance's monotonic clock says so. */
    long millisUntil(long nanos) {
        return (long) ((nanos - nanos()) / rate) / 1_000_000;
    }

    // --- what befalls it

    void powerOn() {
        if (!power && !outOfOrder) {
            power = true;
            frozen = false;
            int boot = ++boots;
            world.tell(name + " has power");
            upAt = boot == 1 ? 0 : world.now() + BOOT;
            world.later(upAt - world.now(), () -> {
                if (boot == boots) {
                    startAgent();
                }
            });
        }
    }

    void breakDown() {
        outOfOrder = true;
        powerCut();
    }

    void powerCut() {
        if (power) {
            world.tell(name + " loses power");
            killAgent();
            power = false;
            frozen = false;
            parts.forEach(Part::powerCut);
        }
    }

    /** Its journal is gone, with all that it acknowledged; what its volumes are it knows still. */
    void losesJournal() {
        powerCut();
        world.tell(name + " loses its journal");
        parts.forEach(Part::losesJournal);
        forgot = true;
    }

    void killAgent() {
        if (agent) {
            world.tell("agent of " + name + " is killed");
            agent = false;
            run++;
            parts.forEach(Part::agentGone);
        }
    }

    void startAgent() {
        if (power && !agent && !frozen && world.now() >= upAt) {
            world.tell("agent of " + name + " starts");
            agent = true;
            run++;
            seen.clear();
            if (world.whole) {
                backups.agentStarts();
            }
            parts.forEach(Part::agentStarts);
        }
    }

    void freeze() {
        if (power && !frozen) {
            world.tell(name + " is frozen");
            frozen = true;
        }
    }

    void thaw() {
        if (frozen) {
            world.tell(name + " is thawed");
            frozen = false;
            parts.forEach(Part::thawed);
        }
    }

    void clockJumps(long millis) {
        world.tell("clock of " + name + " jumps by " + millis + " ms");
        skewMillis += millis;
    }

    /** Full, or read-only; or it fails now and then. */
    void diskFails(long millis, double probability) {
        world.tell("the disk of " + name + " takes " + (probability < 1 ? "not everything" : "nothing") + " any more");
        failsSince = world.now();
        diskFails = world.now() + millis;
        refused = probability;
    }

    /** Those below its replicas. */
    void replicasFail(long millis) {
        world.tell("the disks below the replicas on " + name + " fail");
        parts.forEach(part -> part.side.broken = true);
        world.later(millis, () -> parts.forEach(part -> part.side.broken = false));
    }

    void disksAreMended() {
        diskFails = 0;
        parts.forEach(part -> part.side.broken = false);
    }

    void diesWhenItOpens(int number) {
        dying = OptionalInt.of(number);
    }

    /** An address has just opened here; whether that is the last thing that this run of the agent sees. */
    boolean diesOfOpening() {
        if (world.attended) {
            return false;
        }
        boolean dies = dying.isPresent();
        dying.ifPresent(number -> {
            long millis = number * 15L;
            world.later(millis, number % 3 == 0 ? this::killAgent : this::powerCut);
            world.later(millis + 500 + number % 7 * 3_000L, () -> {
                powerOn();
                startAgent();
            });
        });
        dying = OptionalInt.empty();
        return dies;
    }

    void stepsFail(double probability) {
        parts.forEach(part -> part.hands.fail(probability));
    }

    /** Runs {@code then} after a while, if this run of the agent is still there; a frozen one waits. */
    void later(long millis, Runnable then) {
        int mine = run;
        world.later(millis, () -> whenAwake(mine, then));
    }

    private void whenAwake(int mine, Runnable then) {
        if (run == mine && agent) {
            if (frozen) {
                world.later(100, () -> whenAwake(mine, then));
            } else {
                then.run();
            }
        }
    }

    /** The same, also while it is frozen: what comes in waits in its inbox. */
    void laterAnyway(long millis, Runnable then) {
        int mine = run;
        world.later(millis, () -> {
            if (run == mine && agent) {
                then.run();
            }
        });
    }
}
