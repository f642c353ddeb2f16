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
 * Simulates an appliance's adapters and the host state that they change. Commands take time, can fail, and can outlive
 * the agent that started them. A power cut resets the host state.
 */
final class Host {
    /** A running command. */
    private static final class Command {
        final String tag;
        boolean ended;

        Command(String tag) {
            this.tag = tag;
        }
    }

    final Units units;
    private final Participant participant;
    private final World world;
    private final Map<String, Facts> before = new TreeMap<>();
    /** The host state that each failed rollback left behind, by saga ID. */
    private final Map<String, Map<String, Facts>> leftOver = new TreeMap<>();

    private final Map<String, Facts> resources = new TreeMap<>();
    private final Map<String, Long> busyUntil = new HashMap<>();
    private final List<Command> commands = new ArrayList<>();
    private Optional<FailoverInterface> made = Optional.empty();
    /** Whether a change of NIC has replaced the device. The new device has no lease until the lease step runs again. */
    private boolean leaseLost;
    /** Whether the lease was running when the last command to open the interface began. */
    private boolean passedBeforeOpening;
    /**
     * Whether the lease expired while the interface was opening. Clients then first reach it when the lease is renewed.
     */
    private boolean openedBehindGate;

    private double failureRate;
    /** Cached, because the invariants read it after every event. */
    private boolean open;

    private boolean mounted;
    private int boot;
    /** The number of the current agent process. A command can outlive its agent, and its result is then discarded. */
    private int agent;

    Host(Participant participant) {
        this.participant = participant;
        this.units = new Units(participant);
        this.world = participant.world;
        // Prior state, which a rollback must restore.
        before.put("interface fo0", Facts.of("sysctl", String.valueOf(world.randomInt(1000))));
        resources.putAll(before);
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
        return resources.getOrDefault(title, Facts.NOTHING).get("is").equals("applied");
    }

    void fail(double probability) {
        failureRate = probability;
        world.later(8_000, () -> failureRate = 0);
    }

    Facts inspect(Step step) {
        return step.resource() instanceof Resource.PrimaryVolume
                ? participant.copy.facts()
                : resources.getOrDefault(step.resource().title(), Facts.NOTHING);
    }

    boolean holds(Step step) {
        if (step.resource() instanceof Resource.PrimaryVolume p) {
            return participant.isPrimary() && participant.copy.claim.equals(p.claim());
        }
        return isApplied(step.resource().title())
                && InterfaceRestart.opened(step).filter(slot -> !serves(slot)).isEmpty();
    }

    /**
     * @param settle whether the agent has restarted, and must first end leftover commands and inspect the resource */
    void apply(Saga saga, String id, Step step, boolean settle) {
        start(step, () -> {
            if (settle) {
                endOrphans(id, step);
                if (holds(step)) {
                    saga.take(new SagaInput.Applied(step.id(), "", 1));
                    return;
                }
            }
            String why = saga.refusalToOpen(step);
            if (step.resource() instanceof Resource.OpenInterface) {
                passedBeforeOpening = participant.passes();
            }
            boolean fails = world.chance(failureRate) || proofFails(step);
            if (!why.isEmpty() || fails) {
                boolean half = fails && !step.resource().isProof() && world.chance(0.3);
                if (half && why.isEmpty()) {
                    effect(id, step, false, () -> act(step));
                }
                long later = half ? 400 : 0;
                if (half && step.resource() instanceof Resource.OpenInterface) {
                    // Like StepRunner, wait for the command to end and then inspect the resource. This ensures that a
                    // step that brought up the address is not reported as failed.
                    later = Math.max(
                            later, busyUntil.getOrDefault(step.resource().title(), 0L) - world.now());
                }
                participant.node.later(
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
        // The duplicate-address check fails if another appliance answers on the address.
        return step.resource() instanceof Resource.FreeAddress free
                && participant
                        .group
                        .participants()
                        .anyMatch(other -> other != participant
                                && other.isOpen()
                                && other.host.hasAddressOf(free.definition())
                                && world.network.bothWays(Network.LAN, participant.number, other.number));
    }

    void revert(Saga saga, String id, Step step, Facts was) {
        if (world.drbd && participant.faults.hasHungDisk() && participant.isPrimary() && step.phase() != Phase.OPEN) {
            participant.node.later(1_000, () -> revert(saga, id, step, was));
            return;
        }
        start(step, () -> {
            endOrphans(id, step);
            if (world.chance(failureRate)) {
                saga.take(new SagaInput.Reverted(step.id(), "it failed", 1));
                return;
            }
            command(id, step, true, () -> undo(step, was), e -> saga.take(new SagaInput.Reverted(step.id(), e, 1)));
        });
    }

    /** Applies or removes a step while the group is served. */
    void adjust(String id, Step step, boolean remove, Done done) {
        start(step, () -> {
            endOrphans(id, step);
            if (world.chance(failureRate) || proofFails(step)) {
                done.error("it failed");
                return;
            }
            run(
                    id,
                    step,
                    () -> {
                        checkAdjusting(id, step);
                        if (!remove) {
                            checkReplaced(step);
                            return act(step, true);
                        }
                        return remove(step);
                    },
                    done);
        });
    }

    /** Removes a resource while the group is served. */
    String remove(Step step) {
        participant.gated &= !(step.resource() instanceof Resource.IsolationLease);
        return undo(step, Facts.NOTHING);
    }

    /** Applies a step of the served plan again. Fails if the saga has started to roll back in the meantime. */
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
            throw new World.Violation("I6", participant.name + " changes its interface while it is open");
        }
    }

    /** Whether the interface was last made with these addresses and this NIC. */
    boolean serves(FailoverInterface wanted) {
        return made.filter(is -> !InterfaceRestart.differs(is, wanted, participant.name))
                .isPresent();
    }

    /** Whether a probe of the addresses of {@code asked} would find this interface, if it is open. */
    boolean hasAddressOf(FailoverInterface asked) {
        return made.filter(is -> !Collections.disjoint(is.addresses(), asked.addresses()))
                .isPresent();
    }

    /** Runs the work after earlier work on the same resource has ended. */
    private void start(Step step, Runnable run) {
        String title = step.resource().title();
        long at = Math.max(world.now(), busyUntil.getOrDefault(title, 0L));
        busyUntil.put(title, at + 1);
        participant.node.later(at - world.now() + 1, run);
    }

    interface Done {
        void error(String error);
    }

    private void command(String id, Step step, boolean inverse, java.util.function.Supplier<String> act, Done done) {
        run(id, step, () -> checkAndApply(id, step, inverse, act), done);
    }

    private void run(String id, Step step, java.util.function.Supplier<String> effect, Done done) {
        long takes = world.mishap(0.03) ? world.randomInt(3_000) : 5 + world.randomInt(250);
        boolean created = participant
                .sagaState(id)
                .opened()
                .filter(o -> o.kind() == SagaEvent.Kind.START)
                .isPresent();
        if (takes > 2_400 && !created) {
            takes *= 10; // Simulate the import of a large pool, which can take longer than a handover permit lasts.
        }
        busyUntil.put(step.resource().title(), world.now() + takes + 2);
        Command command = new Command(id + "/" + step.id());
        commands.add(command);
        int booted = boot;
        int startedBy = agent;
        world.later(takes, () -> {
            commands.remove(command);
            if (!command.ended && booted == boot && participant.node.power) {
                String error = effect.get();
                boolean opened = step.resource() instanceof Resource.OpenInterface && open;
                if ((!opened || !participant.node.crashIfPending()) && startedBy == agent) {
                    participant.node.later(0, () -> done.error(error));
                }
            }
        });
    }

    private void effect(String id, Step step, boolean inverse, java.util.function.Supplier<String> act) {
        command(id, step, inverse, act, error -> {});
    }

    /** Checks the invariants and then changes the host. */
    private String checkAndApply(String id, Step step, boolean inverse, java.util.function.Supplier<String> act) {
        checkIntent(id, step, inverse);
        if (inverse) {
            checkClosed(step);
        }
        return act.get();
    }

    /** I3: intent, pre-image and inverse are on disk before a step acts. */
    private void checkIntent(String id, Step step, boolean inverse) {
        SagaState stored = Saga.replay(participant.sagaLog(id));
        SagaState.Mark mark = stored.opened().isEmpty() ? SagaState.Mark.WAITING : stored.mark(step);
        boolean intended = !inverse || mark != SagaState.Mark.INTENDED;
        // Accept any step state after WAITING, because a command may finish after later events have been stored.
        if (mark == SagaState.Mark.WAITING || stored.before().isEmpty() || !intended) {
            throw new World.Violation(
                    "I3", participant.name + " acts on " + step.id() + " before its intent is stored");
        }
    }

    /** Checks I3 for a change to a served group. */
    private void checkAdjusting(String id, Step step) {
        SagaState stored = Saga.replay(participant.sagaLog(id));
        // A leftover command may finish after the end of the change is stored.
        if (stored.adjusting().isEmpty()
                && participant.sagaLog(id).stream().noneMatch(SagaEvent.AdjustEnded.class::isInstance)) {
            throw new World.Violation(
                    "I3", participant.name + " changes " + step.id() + " before its intent is stored");
        }
    }

    private String act(Step step) {
        return act(step, false);
    }

    /** @param served true if the step changes or repairs a group that this appliance already serves */
    private String act(Step step, boolean served) {
        Resource resource = step.resource();
        boolean wasOpen = isOpen();
        if (resource instanceof Resource.PrimaryVolume p) {
            // As in PrimaryAdapter, a running primary keeps its link when its volume is changed.
            boolean running = served
                    && participant.isPrimary()
                    && !participant.copy.broken
                    && participant.copy.claim.equals(p.claim());
            String error = running ? "" : participant.group.mirror.promote(participant, p.claim());
            if (!error.isEmpty()) {
                return error;
            }
        } else if (resource instanceof Resource.MirroredVolume m) {
            String error = participant.group.mirror.connect(participant, m.claim());
            if (!error.isEmpty()) {
                return error;
            }
        } else if (step.phase() == Phase.OPEN) {
            boolean ready = isApplied("interface fo0")
                    && (!participant.group.hasVolume() || (participant.isPrimary() && participant.isMounted()));
            if (!ready) {
                throw new World.Violation("I6", participant.name + " opens with nothing behind the address");
            }
            if (resource instanceof Resource.RaisedInterface && !participant.passes()) {
                return "the gateway does not answer through an interface whose lease has run out";
            }
        }
        units.applied(resource);
        if (!resource.isProof()) {
            resources.put(resource.title(), Facts.of("is", "applied"));
            changed();
        }
        if (resource instanceof Resource.ClosedInterface closed) {
            Nic nic = closed.definition().nics().get(participant.name);
            leaseLost |= made.filter(was -> !Objects.equals(was.nics().get(participant.name), nic))
                    .isPresent();
            made = Optional.of(closed.definition());
        }
        leaseLost &= !(resource instanceof Resource.IsolationLease);
        participant.gated &= !(leaseLost && step.phase() == Phase.OPEN);
        participant.gated |= resource instanceof Resource.IsolationLease;
        if (resource instanceof Resource.GroupHost) {
            participant.gated = false; // A new namespace has no lease filter.
            participant.contact.paused &= served;
        }
        if (resource instanceof Resource.OpenInterface) {
            world.log(participant.name + " OPENS" + participant.group.label());
            // Reopening under an expired lease does not count as an opening, because traffic stays blocked.
            boolean first = !served && !wasOpen;
            openedBehindGate |= first && passedBeforeOpening && !participant.passes() && !participant.lossAccepted();
            if (participant.passes() || (first && !openedBehindGate)) {
                opened();
            }
        }
        return "";
    }

    void leaseRenewed() {
        if (openedBehindGate && participant.isOpen()) {
            opened();
        }
    }

    private void opened() {
        openedBehindGate = false;
        participant.group.opened(participant, participant.lossAccepted());
    }

    private String undo(Step step, Facts was) {
        units.reverted(step.resource());
        String title = step.resource().title();
        if (step.resource() instanceof Resource.PrimaryVolume p) {
            participant.group.mirror.demote(participant, was.values());
            // Demoting a volume also stops its mirror.
            resources
                    .keySet()
                    .removeIf(
                            other -> other.startsWith("mirror of " + p.volume().name() + " "));
        }
        if (step.resource() instanceof Resource.OpenInterface && isApplied(title)) {
            world.log(participant.name + " closes" + participant.group.label());
        }
        if (was.isNothing()
                || was.equals(Facts.NOTHING.withForcedUnmount())
                || was.get("served").equals("yes")
                || step.resource() instanceof Resource.PrimaryVolume) {
            resources.remove(title);
        } else if (!(step.resource() instanceof Resource.GroupHost)) {
            // Restore the prior state, except for a namespace: GroupHostAdapter leaves a pre-existing namespace alone,
            // and does not recreate it after a reboot.
            resources.put(title, was);
        }
        changed();
        return "";
    }

    /** I6: the failover address must be down before the group's servers and volumes stop. */
    private void checkClosed(Step step) {
        if (step.phase() != Phase.OPEN && step.phase() != Phase.SERVICES && participant.isOpen()) {
            throw new World.Violation(
                    "I6", participant.name + " takes " + step.id() + " away from behind an open address");
        }
    }

    /** I2: a rollback restores the prior state, which includes whatever an earlier failed rollback left behind. */
    void ended(String id, SagaState state) {
        SagaEvent.Outcome outcome = state.ended().orElseThrow().outcome();
        leftOver.remove(id);
        if (outcome == SagaEvent.Outcome.NEEDS_ATTENTION) {
            leftOver.put(id, Map.copyOf(resources));
        } else if (outcome == SagaEvent.Outcome.UNDONE
                && commands.stream().noneMatch(c -> c.tag.startsWith(id + "/") && !c.ended)
                && !withoutLeftOvers().equals(before)) {
            throw new World.Violation(
                    "I2", participant.name + " " + id + " is undone, and the host is " + resources + ", not " + before);
        }
    }

    private Map<String, Facts> withoutLeftOvers() {
        Map<String, Facts> rest = new TreeMap<>(resources);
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

    /** Ends some of the agent's commands at random. The rest continue as orphans. */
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
        resources.clear();
        resources.putAll(before);
        changed();
    }
}
