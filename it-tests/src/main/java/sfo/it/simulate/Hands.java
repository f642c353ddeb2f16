package sfo.it.simulate;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * What an appliance's adapters do to its host: slowly, now and then in vain, and sometimes after the death of the agent
 * that asked for it. The host forgets all of it with the power.
 */
final class Hands {
    /** One command on its way. */
    private static final class Command {
        final String tag;
        boolean ended;

        Command(String tag) {
            this.tag = tag;
        }
    }

    final Units units;
    private final Part part;
    private final World world;
    private final Map<String, Facts> before = new TreeMap<>();
    /** By saga, the host as its failed rollback left it. */
    private final Map<String, Map<String, Facts>> leftOver = new TreeMap<>();

    private final Map<String, Facts> host = new TreeMap<>();
    private final Map<String, Long> busyUntil = new HashMap<>();
    private final List<Command> commands = new ArrayList<>();
    private Optional<FailoverInterface> made = Optional.empty();
    /** Another NIC means another device. It passes nothing while it is down, and has no lease until one is made. */
    private boolean leaseLost;
    /** Whether the lease was running when the last command to open the interface began. */
    private boolean passedBeforeOpening;
    /** The lease expired during that command, so clients first reach the interface when it is renewed. */
    private boolean openedBehindGate;

    private double failing;
    /** Asked after each event. */
    private boolean open;

    private boolean mounted;
    private int boot;
    /** Counts the agents. A command can outlive its agent, but the next one does not receive its result. */
    private int agent;

    Hands(Part part) {
        this.part = part;
        this.units = new Units(part);
        this.world = part.world;
        // what was there before the group ever came
        before.put("interface fo0", Facts.of("sysctl", String.valueOf(world.dice(1000))));
        host.putAll(before);
    }

    boolean isOpen() {
        return open;
    }

    boolean isMounted() {
        return mounted;
    }

    private void changed() {
        open = isApplied("open fo0");
        openedBehindGate &= open;
        mounted = isApplied("mount /srv/" + Group.VOLUME);
    }

    private boolean isApplied(String title) {
        return host.getOrDefault(title, Facts.NOTHING).get("is").equals("applied");
    }

    void fail(double probability) {
        failing = probability;
        world.later(8_000, () -> failing = 0);
    }

    Facts inspect(Step step) {
        return step.resource() instanceof Resource.PrimaryVolume
                ? part.side.facts()
                : host.getOrDefault(step.resource().title(), Facts.NOTHING);
    }

    boolean holds(Step step) {
        if (step.resource() instanceof Resource.PrimaryVolume p) {
            return part.isPrimary() && part.side.claim.equals(p.claim());
        }
        return isApplied(step.resource().title())
                && InterfaceRestart.opened(step).filter(slot -> !serves(slot)).isEmpty();
    }

    /** @param settle the agent is a new one: it ends what is left of the step's commands, and looks first */
    void apply(Saga saga, String id, Step step, boolean settle) {
        start(step, () -> {
            if (settle) {
                endOrphans(id, step);
                if (holds(step)) {
                    saga.take(new SagaInput.Applied(step.id(), "", 1));
                    return;
                }
            }
            String why = saga.unless(step);
            if (step.resource() instanceof Resource.OpenInterface) {
                passedBeforeOpening = part.passes();
            }
            boolean fails = world.chance(failing) || proofFails(step);
            if (!why.isEmpty() || fails) {
                boolean half = fails && !step.resource().isProof() && world.chance(0.3);
                if (half && why.isEmpty()) {
                    effect(id, step, false, () -> act(step));
                }
                long later = half ? 400 : 0;
                if (half && step.resource() instanceof Resource.OpenInterface) {
                    // As StepRunner does, wait for the command and then look: a step that failed has not opened.
                    later = Math.max(
                            later, busyUntil.getOrDefault(step.resource().title(), 0L) - world.now());
                }
                part.node.later(
                        later,
                        () -> saga.take(new SagaInput.Applied(
                                step.id(), holds(step) && why.isEmpty() ? "" : why.isEmpty() ? "it failed" : why, 1)));
                return;
            }
            saga.checkPermit(step);
            command(id, step, false, () -> act(step), error -> saga.take(new SagaInput.Applied(step.id(), error, 1)));
        });
    }

    private boolean proofFails(Step step) {
        // somebody answers for the address: the duplicate-address check finds it
        return step.resource() instanceof Resource.FreeAddress free
                && part.group
                        .parts()
                        .anyMatch(other -> other != part
                                && other.isOpen()
                                && other.hands.hasAddressOf(free.definition())
                                && world.network.bothWays(Network.LAN, part.number, other.number));
    }

    void revert(Saga saga, String id, Step step, Facts was) {
        start(step, () -> {
            endOrphans(id, step);
            if (world.chance(failing)) {
                saga.take(new SagaInput.Reverted(step.id(), "it failed", 1));
                return;
            }
            command(id, step, true, () -> undo(step, was), e -> saga.take(new SagaInput.Reverted(step.id(), e, 1)));
        });
    }

    /** A step of what is served changes, or is taken away. */
    void adjust(String id, Step step, boolean away, Done done) {
        start(step, () -> {
            endOrphans(id, step);
            if (world.chance(failing) || proofFails(step)) {
                done.error("it failed");
                return;
            }
            run(
                    id,
                    step,
                    () -> {
                        checkAdjusting(id, step);
                        if (!away) {
                            checkReplaced(step);
                            return act(step, true);
                        }
                        return remove(step);
                    },
                    done);
        });
    }

    /** Takes a resource away while the group is served. */
    String remove(Step step) {
        part.gated &= !(step.resource() instanceof Resource.IsolationLease);
        return undo(step, Facts.NOTHING);
    }

    /** Applies a step of the served plan again, unless the saga has turned back meanwhile. */
    void repair(String id, Step step, BooleanSupplier turnedBack, Done done) {
        start(
                step,
                () -> run(
                        id,
                        step,
                        () -> turnedBack.getAsBoolean() || proofFails(step) ? "it failed" : act(step, true),
                        done));
    }

    /** Reverts a step of the served plan for a repair. */
    void stop(String id, Step step, Done done) {
        start(
                step,
                () -> run(
                        id,
                        step,
                        () -> {
                            checkClosed(step);
                            return undo(step, Facts.NOTHING);
                        },
                        done));
    }

    /** I6: an interface gets another address or NIC only while it is closed. */
    private void checkReplaced(Step step) {
        if (step.resource() instanceof Resource.ClosedInterface closed && open && !serves(closed.definition())) {
            throw new World.Violation("I6", part.name + " changes its interface while it is open");
        }
    }

    /** Whether the interface was last made with these addresses and this NIC. */
    boolean serves(FailoverInterface wanted) {
        return made.filter(is -> !InterfaceRestart.differs(is, wanted, part.name))
                .isPresent();
    }

    /** Whether a probe of the addresses of {@code asked} would find this interface, if it is open. */
    boolean hasAddressOf(FailoverInterface asked) {
        return made.filter(is -> !Collections.disjoint(is.addresses(), asked.addresses()))
                .isPresent();
    }

    /** One at a time for each resource. */
    private void start(Step step, Runnable run) {
        String title = step.resource().title();
        long at = Math.max(world.now(), busyUntil.getOrDefault(title, 0L));
        busyUntil.put(title, at + 1);
        part.node.later(at - world.now() + 1, run);
    }

    interface Done {
        void error(String error);
    }

    private void command(String id, Step step, boolean inverse, java.util.function.Supplier<String> act, Done done) {
        run(id, step, () -> effective(id, step, inverse, act), done);
    }

    private void run(String id, Step step, java.util.function.Supplier<String> effect, Done done) {
        long takes = world.mishap(0.03) ? world.dice(3_000) : 5 + world.dice(250);
        boolean created = part.sagaState(id)
                .opened()
                .filter(o -> o.kind() == SagaEvent.Kind.START)
                .isPresent();
        if (takes > 2_400 && !created) {
            takes *= 10; // a large pool takes longer to import than a permit lasts
        }
        busyUntil.put(step.resource().title(), world.now() + takes + 2);
        Command command = new Command(id + "/" + step.id());
        commands.add(command);
        int booted = boot;
        int startedBy = agent;
        world.later(takes, () -> {
            commands.remove(command);
            if (!command.ended && booted == boot && part.node.power) {
                String error = effect.get();
                boolean opened = step.resource() instanceof Resource.OpenInterface && open;
                if ((!opened || !part.node.diesOfOpening()) && startedBy == agent) {
                    part.node.later(0, () -> done.error(error));
                }
            }
        });
    }

    private void effect(String id, Step step, boolean inverse, java.util.function.Supplier<String> act) {
        command(id, step, inverse, act, error -> {});
    }

    /** The moment in which the host changes. */
    private String effective(String id, Step step, boolean inverse, java.util.function.Supplier<String> act) {
        checkIntent(id, step, inverse);
        if (inverse) {
            checkClosed(step);
        }
        return act.get();
    }

    /** I3: intent, pre-image and inverse are on disk before a step acts. */
    private void checkIntent(String id, Step step, boolean inverse) {
        SagaState stored = SagaState.EMPTY;
        for (SagaEvent event : part.sagaLog(id)) {
            stored = stored.apply(event);
        }
        SagaState.Mark mark = stored.opened().isEmpty() ? SagaState.Mark.WAITING : stored.mark(step);
        boolean intended = !inverse || mark != SagaState.Mark.INTENDED;
        // a command may outlive what its agent stored of it later, never precede it
        if (mark == SagaState.Mark.WAITING || stored.before().isEmpty() || !intended) {
            throw new World.Violation("I3", part.name + " acts on " + step.id() + " before its intent is stored");
        }
    }

    /** I3, for a change of what is served. */
    private void checkAdjusting(String id, Step step) {
        SagaState stored = SagaState.EMPTY;
        for (SagaEvent event : part.sagaLog(id)) {
            stored = stored.apply(event);
        }
        // a command may outlive what its agent stored of it later
        if (stored.adjusting().isEmpty()
                && part.sagaLog(id).stream().noneMatch(SagaEvent.AdjustEnded.class::isInstance)) {
            throw new World.Violation("I3", part.name + " changes " + step.id() + " before its intent is stored");
        }
    }

    private String act(Step step) {
        return act(step, false);
    }

    /** @param served whether the group is served here already, and only changed or repaired */
    private String act(Step step, boolean served) {
        Resource resource = step.resource();
        boolean wasOpen = isOpen();
        if (resource instanceof Resource.PrimaryVolume p) {
            // As in PrimaryAdapter, a running primary keeps its link when its volume is changed.
            boolean running = served && part.isPrimary() && !part.side.broken && part.side.claim.equals(p.claim());
            String error = running ? "" : part.group.mirror.promote(part, p.claim());
            if (!error.isEmpty()) {
                return error;
            }
        } else if (resource instanceof Resource.MirroredVolume m) {
            String error = part.group.mirror.connect(part, m.claim());
            if (!error.isEmpty()) {
                return error;
            }
        } else if (step.phase() == Phase.OPEN) {
            boolean ready =
                    isApplied("interface fo0") && (!part.group.hasVolume() || (part.isPrimary() && part.isMounted()));
            if (!ready) {
                throw new World.Violation("I6", part.name + " opens with nothing behind the address");
            }
            if (resource instanceof Resource.RaisedInterface && !part.passes()) {
                return "the gateway does not answer through an interface whose lease has run out";
            }
        }
        units.applied(resource);
        if (!resource.isProof()) {
            host.put(resource.title(), Facts.of("is", "applied"));
            changed();
        }
        if (resource instanceof Resource.ClosedInterface closed) {
            Nic nic = closed.definition().nics().get(part.name);
            leaseLost |= made.filter(was -> !Objects.equals(was.nics().get(part.name), nic))
                    .isPresent();
            made = Optional.of(closed.definition());
        }
        leaseLost &= !(resource instanceof Resource.IsolationLease);
        part.gated &= !(leaseLost && step.phase() == Phase.OPEN);
        part.gated |= resource instanceof Resource.IsolationLease;
        if (resource instanceof Resource.GroupHost) {
            part.gated = false; // it is another one than that which was left
        }
        if (resource instanceof Resource.OpenInterface) {
            world.tell(part.name + " OPENS" + part.group.of());
            // An interface that reopens under an expired lease passes nothing, just as before it closed.
            boolean first = !served && !wasOpen;
            openedBehindGate |= first && passedBeforeOpening && !part.passes() && !part.lossPutUpWith();
            if (part.passes() || (first && !openedBehindGate)) {
                opened();
            }
        }
        return "";
    }

    void leaseRenewed() {
        if (openedBehindGate && part.isOpen()) {
            opened();
        }
    }

    private void opened() {
        openedBehindGate = false;
        part.group.opened(part, part.lossPutUpWith());
    }

    private String undo(Step step, Facts was) {
        units.reverted(step.resource());
        String title = step.resource().title();
        if (step.resource() instanceof Resource.PrimaryVolume p) {
            part.group.mirror.demote(part, was.values());
            // what mirrors it ends with it
            host.keySet()
                    .removeIf(
                            other -> other.startsWith("mirror of " + p.volume().name() + " "));
        }
        if (step.resource() instanceof Resource.OpenInterface && isApplied(title)) {
            world.tell(part.name + " closes" + part.group.of());
        }
        if (was.isNothing()
                || was.equals(Facts.NOTHING.withForcedUnmount())
                || was.get("served").equals("yes")
                || step.resource() instanceof Resource.PrimaryVolume) {
            host.remove(title);
        } else {
            host.put(title, was);
        }
        changed();
        return "";
    }

    /** I6: the address goes before what is behind it. */
    private void checkClosed(Step step) {
        if (step.phase() != Phase.OPEN && step.phase() != Phase.SERVICES && part.isOpen()) {
            throw new World.Violation("I6", part.name + " takes " + step.id() + " away from behind an open address");
        }
    }

    /** I2: undone is as before. What an earlier, failed rollback left to the operator was there before. */
    void ended(String id, SagaState state) {
        SagaEvent.Outcome outcome = state.ended().orElseThrow().outcome();
        leftOver.remove(id);
        if (outcome == SagaEvent.Outcome.NEEDS_ATTENTION) {
            leftOver.put(id, Map.copyOf(host));
        } else if (outcome == SagaEvent.Outcome.UNDONE
                && commands.stream().noneMatch(c -> c.tag.startsWith(id + "/") && !c.ended)
                && !withoutLeftOvers().equals(before)) {
            throw new World.Violation(
                    "I2", part.name + " " + id + " is undone, and the host is " + host + ", not " + before);
        }
    }

    private Map<String, Facts> withoutLeftOvers() {
        Map<String, Facts> rest = new TreeMap<>(host);
        for (Map<String, Facts> left : leftOver.values()) {
            left.forEach((title, facts) -> {
                if (rest.remove(title, facts) && before.containsKey(title)) {
                    rest.put(title, before.get(title));
                }
            });
        }
        return rest;
    }

    private void endOrphans(String id, Step step) {
        commands.stream().filter(c -> c.tag.equals(id + "/" + step.id())).forEach(c -> c.ended = true);
    }

    /** Some of its commands die with it, others are on their own. */
    void agentGone() {
        agent++;
        commands.forEach(c -> c.ended |= world.chance(0.6));
        busyUntil.clear();
    }

    void powerCut() {
        boot++;
        units.powerCut();
        commands.clear();
        busyUntil.clear();
        leftOver.clear();
        host.clear();
        host.putAll(before);
        changed();
    }
}
