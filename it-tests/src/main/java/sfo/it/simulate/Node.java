package sfo.it.simulate;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Stopping;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.protocol.control.Requests.Operator;

/** An appliance, with its power, clocks and agent. A fault of the appliance affects all its groups. */
final class Node {
    /** The shortest time from power-on to a running agent, in milliseconds. The mirrors rely on this minimum. */
    private static final long BOOT = 3_000;

    static final Operator ROOT = new Operator(0, "root", "");

    final World world;
    final int number;
    final String name;
    /** One for each group. */
    final List<Participant> participants;

    final Backups backups;

    boolean power;
    boolean frozen;
    /** Whether the appliance stays off until the administrator has repaired it. */
    boolean outOfOrder;

    Stopping stopping = Stopping.NOTHING;
    private final Set<Participant> readyToStop = new HashSet<>();

    private int boots;
    private long upAt;
    private final double rate;
    /** The relative error of the wall clock's rate. */
    private final double drift;

    private long skewMillis;

    private boolean hasLostJournal;
    private boolean agent;
    private int run;

    /** Whether the agent was told to start while it was still stopping. */
    private boolean startsAfterStop;

    /** Each peer's last response other than a group heartbeat. */
    private final Map<String, PeerResponse> seen = new HashMap<>();

    /** Until this time, the journal's disk rejects writes with the probability {@link #refused}. */
    private long diskFails;

    private double refused;
    private long failsSince;
    /**
     * If present, the appliance crashes when it next opens an address. The value selects the delay and the downtime.
     */
    private OptionalInt pendingCrash = OptionalInt.empty();

    Node(World world, int number) {
        this.world = world;
        this.number = number;
        this.name = World.name(number);
        this.backups = new Backups(this);
        this.participants =
                world.groups.stream().map(group -> new Participant(group, this)).toList();
        this.rate = 1 + (world.random.nextDouble() - 0.5) / 500;
        this.drift = world.backups ? (world.random.nextDouble() - 0.5) / 50 : 0;
    }

    // --- state

    String boot() {
        return "boot-" + boots;
    }

    /** Whether its journal has ever been lost. */
    boolean hasLostJournal() {
        return hasLostJournal;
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

    /** Whether a write to the journal's disk succeeds now. */
    boolean stores() {
        return world.now() >= diskFails || !world.chance(refused);
    }

    /** Whether the agent believes that the disk is writable. Its periodic probe notices a failure late. */
    boolean storable() {
        return world.now() >= diskFails || world.now() < failsSince + 1_500;
    }

    Instant wall() {
        return world.wall().plusMillis(skewMillis + (long) (world.now() * drift));
    }

    long nanos() {
        return (long) (world.now() * 1_000_000L * rate);
    }

    /** The simulated time until this appliance's monotonic clock reaches {@code nanos}. */
    long millisUntil(long nanos) {
        return (long) ((nanos - nanos()) / rate) / 1_000_000;
    }

    // --- faults and repairs

    void powerOn() {
        if (!power && !outOfOrder) {
            power = true;
            frozen = false;
            int boot = ++boots;
            world.log(name + " has power");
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
            world.log(name + " loses power");
            killAgent();
            power = false;
            frozen = false;
            participants.forEach(Participant::powerCut);
        }
    }

    /** Erases the journal, including its votes. The volumes keep their own state. */
    void loseJournal() {
        powerCut();
        world.log(name + " loses its journal");
        participants.forEach(Participant::loseJournal);
        hasLostJournal = true;
    }

    void stop(Stopping what) {
        if (answers() && stopping == Stopping.NOTHING) {
            world.log(name + " stops in order: " + what);
            stopping = what;
            readyToStop.clear();

            later(OrderlyStops.LIMIT, this::completeStop);
            participants.forEach(participant -> participant.take(new Input.StopRequested()));
        }
    }

    void onReadyToStop(Participant participant) {
        if (readyToStop.add(participant) && readyToStop.size() == participants.size()) {
            later(world.randomInt(500), this::completeStop);
        }
    }

    private void completeStop() {
        boolean system = stopping == Stopping.SYSTEM;
        boolean late = startsAfterStop;
        if (system) {
            powerCut();
        } else {
            killAgent();
        }
        if (late) {
            powerOn();
            startAgent();
        }
    }

    void killAgent() {
        stopping = Stopping.NOTHING;
        startsAfterStop = false;
        if (agent) {
            world.log("agent of " + name + " is killed");
            agent = false;
            run++;
            participants.forEach(Participant::agentGone);
        }
    }

    void startAgent() {
        startsAfterStop = stopping != Stopping.NOTHING;
        if (power && !agent && !frozen && world.now() >= upAt) {
            world.log("agent of " + name + " starts");
            agent = true;
            run++;
            seen.clear();
            if (world.backups) {
                backups.agentStarts();
            }
            participants.forEach(Participant::agentStarts);
        }
    }

    void freeze() {
        if (power && !frozen) {
            world.log(name + " is frozen");
            frozen = true;
        }
    }

    void thaw() {
        if (frozen) {
            world.log(name + " is thawed");
            frozen = false;
            participants.forEach(Participant::thawed);
        }
    }

    void clockJumps(long millis) {
        world.log("clock of " + name + " jumps by " + millis + " ms");
        skewMillis += millis;
    }

    /** Makes writes to the journal's disk fail with this probability. */
    void diskFails(long millis, double probability) {
        world.log("the disk of " + name + " takes " + (probability < 1 ? "not everything" : "nothing") + " any more");
        failsSince = world.now();
        diskFails = world.now() + millis;
        refused = probability;
    }

    /** Fails the backing disks of all local replicas. */
    void replicasFail(long millis) {
        world.log("the disks below the replicas on " + name + " fail");
        participants.forEach(participant -> participant.copy.broken = true);
        world.later(millis, () -> participants.forEach(participant -> participant.copy.broken = false));
    }

    void repairDisks() {
        diskFails = 0;
        participants.forEach(participant -> participant.copy.broken = false);
    }

    void crashOnNextOpen(int number) {
        pendingCrash = OptionalInt.of(number);
    }

    /** Called when an address opens. Schedules the pending crash, and returns whether there was one. */
    boolean crashIfPending() {
        if (world.attended) {
            return false;
        }
        boolean dies = pendingCrash.isPresent();
        pendingCrash.ifPresent(number -> {
            long millis = number * 15L;
            world.later(millis, number % 3 == 0 ? this::killAgent : this::powerCut);
            long repair = millis + 500 + number % 7 * 3_000L;
            world.crashRepairedAt = Math.max(world.crashRepairedAt, world.now() + repair);
            world.later(repair, () -> {
                powerOn();
                startAgent();
            });
        });
        pendingCrash = OptionalInt.empty();
        return dies;
    }

    void stepsFail(double probability) {
        participants.forEach(participant -> participant.host.fail(probability));
    }

    /** Runs {@code then} after a delay unless the agent has stopped since. A frozen agent runs it when thawed. */
    void later(long millis, Runnable then) {
        int scheduledIn = run;
        world.later(millis, () -> whenAwake(scheduledIn, then));
    }

    private void whenAwake(int scheduledIn, Runnable then) {
        if (run == scheduledIn && agent) {
            if (frozen) {
                world.later(100, () -> whenAwake(scheduledIn, then));
            } else {
                then.run();
            }
        }
    }

    /** Like {@link #later}, but also runs while the agent is frozen, so that inputs queue in its inbox. */
    void laterEvenIfFrozen(long millis, Runnable then) {
        int scheduledIn = run;
        world.later(millis, () -> {
            if (run == scheduledIn && agent) {
                then.run();
            }
        });
    }
}
