package sfo.agent.rules.member.replication;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import sfo.agent.rules.group.ResyncRate;
import sfo.agent.rules.progress.CopyFacts;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.protocol.model.BranchPoint;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.peer.MirrorMessage;

/**
 * Decides both sides of the handshake that starts a mirror (ADR 0002).
 *
 * <ol>
 *   <li>A standalone primary sends {@code OpenTarget}. The standby opens its replica and answers {@code TargetOpened}.
 *   <li>The primary connects and sends {@code Begins}. The standby marks its replica as inconsistent and answers
 *       {@code Begun}. Only then does the resync start.
 *   <li>When every write reaches the replica, the primary sends {@code Synced} until the standby's heartbeat confirms it.
 * </ol>
 *
 * <p>The standby accepts these messages only under the claim that it has stored (I1). Any of them may be lost or repeated.
 */
public final class ReplicationMachine {
    /** @param unsettled whether a mirror of the active appliance still needs attention */
    public record Result(ReplicationMemory memory, List<MirrorEffect> effects, boolean unsettled) {}

    private final String self;
    private final String group;
    private final List<MirrorEffect> effects = new ArrayList<>();
    private final Map<String, List<MirrorState>> peers;
    private final Set<String> running;
    private final Map<String, String> obstacles;
    private final Map<String, ResyncRate> rates;
    private Optional<Assignment> assignment;
    private Optional<List<MirrorState>> states;
    private Map<String, CopyFacts> copies;
    private boolean lossAccepted;
    private ReplicationMemory.Reading reading;

    private ReplicationMachine(String self, String group, ReplicationMemory memory) {
        this.self = self;
        this.group = group;
        this.assignment = memory.assignment();
        this.states = memory.states();
        this.peers = new HashMap<>(memory.peers());
        this.copies = memory.copies();
        this.lossAccepted = memory.lossAccepted();
        this.reading = memory.reading();
        this.running = new HashSet<>(memory.running());
        this.obstacles = new HashMap<>(memory.obstacles());
        this.rates = new HashMap<>(memory.rates());
    }

    public static Result on(String self, String group, ReplicationMemory memory, MirrorInput input) {
        ReplicationMachine machine = new ReplicationMachine(self, group, memory);
        machine.onInput(input);
        ReplicationMemory next = machine.memory();
        boolean unsettled = machine.isActive()
                && machine.mirrors().stream()
                        .anyMatch(it -> it.sync() != Sync.REPLICATING
                                || !next.unconfirmed(self, it).isEmpty());
        return new Result(next, List.copyOf(machine.effects), unsettled);
    }

    private ReplicationMemory memory() {
        return new ReplicationMemory(
                assignment,
                states,
                Map.copyOf(peers),
                copies,
                lossAccepted,
                reading,
                Set.copyOf(running),
                Map.copyOf(obstacles),
                Map.copyOf(rates));
    }

    private void onInput(MirrorInput input) {
        switch (input) {
            case MirrorInput.Assigned in -> onAssigned(in.assignment());
            case MirrorInput.PeerStates in -> peers.put(in.peer(), in.states());
            case MirrorInput.Copies in -> onCopies(in.copies());
            case MirrorInput.Received in -> onMessage(in.message());
            case MirrorInput.AcceptLoss in -> lossAccepted = in.accepted();
            case MirrorInput.Drop in -> run(new MirrorTask.Drop(in.volume(), in.link()));
            case MirrorInput.Release in -> run(new MirrorTask.Release(in.volume(), in.link(), in.discardable()));
            case MirrorInput.EndLinks in -> run(new MirrorTask.EndLinks(in.links()));
            case MirrorInput.Changed _ -> read();
            case MirrorInput.StatesRead in -> onStatesRead(in);
            case MirrorInput.ReadFailed in -> onReadFailed(in.error());
            case MirrorInput.TargetOpened in -> onOpened(in.task(), in.target());
            case MirrorInput.TaskEnded in -> onTaskEnded(in.task(), in.error());
            case MirrorInput.Tick _ -> onTick();
        }
    }

    private void onMessage(MirrorMessage message) {
        switch (message) {
            case MirrorMessage.OpenTarget it -> onOpenTarget(it);
            case MirrorMessage.TargetOpened it -> onTargetOpened(it);
            case MirrorMessage.TargetRefused it -> obstacle(it.volume(), it.from() + " refused: " + it.why());
            case MirrorMessage.Begins it -> runUnder(it.claim(), new MirrorTask.Begin(it.volume(), it));
            case MirrorMessage.Synced it ->
                runUnder(it.claim(), new MirrorTask.Confirm(it.volume(), claimOfLink(it), it.link()));
            case MirrorMessage.WentSolo it -> runUnder(it.claim(), new MirrorTask.Close(it.volume(), it.link()));
            case MirrorMessage.DestroyReplica it -> onDestroy(it.volume());
            // The running Connect task receives these.
            case MirrorMessage.Begun _, MirrorMessage.AskSums _, MirrorMessage.Sums _ -> {}
            // These belong to the creation and growth of volumes.
            case MirrorMessage.CreateReplica _,
                    MirrorMessage.PrepareReplica _,
                    MirrorMessage.ReplicaCreated _,
                    MirrorMessage.ReplicaWorking _,
                    MirrorMessage.ResizeReplica _,
                    MirrorMessage.ReplicaResized _ -> {}
        }
    }

    private void onAssigned(Optional<Assignment> next) {
        boolean newClaim =
                assignment.isPresent() && !assignment.map(Assignment::claim).equals(next.map(Assignment::claim));
        assignment = next;
        if (!isActive() || newClaim) {
            lossAccepted = false; // --accept-loss applies to one undo only.
        }
        settings().forEach(this::run);
        read();
    }

    /** The tasks that apply the assignment. Those of one kind run one at a time, so that none overtakes a later one. */
    private List<MirrorTask> settings() {
        List<MirrorTask> tasks = new ArrayList<>();
        // Enable the write hold on a standby too, so that it applies as soon as the standby receives the group.
        assignment
                .filter(known -> !known.replicas().isNone())
                .ifPresent(known -> known.group()
                        .mirroredVolumes()
                        .forEach(volume -> tasks.add(
                                new MirrorTask.Arm(volume, known.replicas().enforced()))));
        assignment
                .filter(Assignment::active)
                .map(Assignment::group)
                .ifPresent(definition -> definition
                        .volumes()
                        .forEach(volume -> tasks.add(new MirrorTask.Serve(
                                volume, definition.autoFailover().isPresent()))));
        return tasks;
    }

    // --- Runs on the primary

    private void onTick() {
        if (isActive() && !areAllReplicating()) {
            read();
        } else {
            advance();
        }
    }

    private void advance() {
        ReplicationMemory memory = memory();
        for (MirrorState mirror : mirrors()) {
            switch (memory.stateOf(self, mirror)) {
                case STANDALONE -> askToOpen(mirror);
                case BLOCKED -> askToReopen(mirror);
                case UNCONFIRMED -> {
                    Assignment active = assignment.orElseThrow();
                    Volume volume = active.group().volume(mirror.volume()).orElseThrow();
                    MirrorMessage synced = new MirrorMessage.Synced(self, group, volume, active.claim(), mirror.link());
                    for (String peer : memory.unconfirmed(self, mirror)) {
                        if (ReplicaRules.needsNewLink(volume, mirror, peers.getOrDefault(peer, List.of()))) {
                            run(new MirrorTask.Drop(volume, mirror.link()));
                        } else {
                            send(peer, synced);
                        }
                    }
                }
                case INACTIVE, DISABLED, CONNECTING, RESYNCING, REPLICATING -> {}
            }
        }
    }

    /** Waits until the branch point is known, so that the standby can tell whether its replica is newer (I4). */
    private void askToOpen(MirrorState mirror) {
        Optional<CopyFacts> copy = Optional.ofNullable(copies.get(mirror.volume()));
        if (copy.map(CopyFacts::mayBeSource).orElse(true)) {
            Optional<BranchPoint> branch = copy.flatMap(facts -> facts.history().branch());
            sendToStandby(
                    mirror,
                    (volume, claim) -> new MirrorMessage.OpenTarget(self, group, volume, claim, lossAccepted, branch));
        }
    }

    /**
     * With the policy BLOCK, writes wait for the old export, which a standby that has rebooted opens only on request. No
     * resync follows, so the replica must have all the acknowledged progress. It cannot be ahead of a running primary.
     */
    private void askToReopen(MirrorState mirror) {
        boolean blocks = assignment
                .flatMap(it -> it.group().volume(mirror.volume()))
                .filter(volume -> volume.onLinkLoss() == Volume.LinkLoss.BLOCK)
                .isPresent();
        Optional<BranchPoint> branch = Optional.ofNullable(copies.get(mirror.volume()))
                .map(facts -> facts.history().held())
                .filter(held -> !held.equals(VolumeProgress.NONE))
                .map(held -> new BranchPoint(held.fileSystem(), held.index(), Long.MAX_VALUE));
        if (blocks && branch.isPresent()) {
            sendToStandby(
                    mirror, (volume, claim) -> new MirrorMessage.OpenTarget(self, group, volume, claim, false, branch));
        }
    }

    private void onCopies(Map<String, CopyFacts> next) {
        Map<String, CopyFacts> last = copies;
        copies = next;
        mirrors().stream()
                .filter(mirror -> memory().stateOf(self, mirror) == PrimaryState.STANDALONE)
                .filter(mirror -> Optional.ofNullable(last.get(mirror.volume()))
                        .filter(facts -> !facts.mayBeSource())
                        .isPresent())
                .forEach(this::askToOpen);
    }

    /** Ignores a late answer: from a former standby, under a former claim, or after mirroring was disabled. */
    private void onTargetOpened(MirrorMessage.TargetOpened opened) {
        String name = opened.target().volume();
        boolean standalone = mirrors().stream().anyMatch(it -> it.volume().equals(name) && it.sync() == Sync.SOLO);
        assignment
                .filter(it -> it.active() && standalone && it.claim().equals(opened.claim()))
                .flatMap(it -> it.group().volume(name).filter(volume -> shouldMirror(volume, opened.from())))
                .ifPresent(volume -> run(new MirrorTask.Connect(volume, opened)));
    }

    private boolean shouldMirror(Volume volume, String peer) {
        return assignment
                .filter(it -> !it.unmirrored().contains(volume.name())
                        && it.group().peersOf(self, volume).contains(peer))
                .isPresent();
    }

    private void sendToStandby(MirrorState mirror, BiFunction<Volume, Claim, MirrorMessage> message) {
        Assignment known = assignment.orElseThrow();
        known.group()
                .volume(mirror.volume())
                .ifPresent(volume -> known.group()
                        .peersOf(self, volume)
                        .forEach(peer -> send(peer, message.apply(volume, known.claim()))));
    }

    // --- Runs on the standby

    private boolean isStandbyUnder(Claim claim) {
        return assignment.filter(it -> !it.active() && it.claim().equals(claim)).isPresent();
    }

    private void runUnder(Claim claim, MirrorTask task) {
        if (isStandbyUnder(claim)) {
            run(task);
        }
    }

    /**
     * The claim under which the link was made. The primary's current claim may be higher, because an appliance that
     * abandons a failover returns the group under a new claim.
     */
    private Claim claimOfLink(MirrorMessage.Synced synced) {
        return mirrors().stream()
                .filter(it -> it.volume().equals(synced.volume().name())
                        && it.link().equals(synced.link())
                        && it.sync() == Sync.INCONSISTENT)
                .map(MirrorState::claim)
                .filter(claim -> claim.appliance().equals(synced.claim().appliance()))
                .findFirst()
                .orElse(synced.claim());
    }

    private void onOpenTarget(MirrorMessage.OpenTarget request) {
        if (assignment.isEmpty()) {
            refuse(request, "group " + group + " is not known yet on " + self);
        } else if (assignment.get().shuttingDown()) {
            refuse(request, self + " is shutting down");
        } else if (!isStandbyUnder(request.claim())) {
            refuse(
                    request,
                    "the claim known on " + self + " is "
                            + assignment.get().claim().tag() + (isActive() ? ", and that appliance is active" : ""));
        } else if (assignment
                .get()
                .group()
                .volume(request.volume().name())
                .filter(known -> known.bytes() < request.volume().bytes())
                .isPresent()) {
            refuse(request, self + " has not stored the volume's new size yet");
        } else {
            run(new MirrorTask.Open(
                    request, Optional.ofNullable(copies.get(request.volume().name()))));
        }
    }

    private void refuse(MirrorMessage.OpenTarget request, String why) {
        send(
                request.from(),
                new MirrorMessage.TargetRefused(self, group, request.volume().name(), request.claim(), why));
    }

    private void onOpened(MirrorTask.Open task, Target target) {
        running.remove(key(task));
        send(
                task.request().from(),
                new MirrorMessage.TargetOpened(self, group, task.request().claim(), target));
        read();
    }

    private void onDestroy(Volume volume) {
        if (!isActive()) {
            run(new MirrorTask.Destroy(volume));
        }
    }

    // --- Tasks

    private void run(MirrorTask task) {
        if (running.add(key(task))) {
            effects.add(new MirrorEffect.Run(task));
        }
    }

    private void onTaskEnded(MirrorTask task, String error) {
        running.remove(key(task));
        settings().stream()
                .filter(wanted -> key(wanted).equals(key(task)) && !wanted.equals(task))
                .forEach(this::run);
        if (task instanceof MirrorTask.Open open) {
            refuse(open.request(), error);
        } else if (task instanceof MirrorTask.Begin begin) {
            Optional<String> refusal = Optional.of(error).filter(text -> !text.isEmpty());
            send(
                    begin.request().from(),
                    new MirrorMessage.Begun(self, group, begin.request().target(), refusal));
        } else if (!error.isEmpty()) {
            obstacle(task.volume().name(), "operation \"" + task.name() + "\" failed: " + error);
            if (task instanceof MirrorTask.Connect
                    && task.volume().onLinkLoss() == Volume.LinkLoss.BLOCK
                    && isActive()) {
                // Announce the end of the link again, because a replica that missed it keeps offering the old link.
                mirrors().stream()
                        .filter(it -> it.volume().equals(task.volume().name()) && isStandalone(it))
                        .forEach(this::sendWentSolo);
            }
        } else if (task instanceof MirrorTask.Connect connect
                && isActive()
                && !shouldMirror(connect.volume(), connect.opened().from())) {
            // End the new link, because mirroring was disabled or the standby was replaced during the handshake.
            run(new MirrorTask.Drop(connect.volume(), MirrorTask.Drop.ANY_LINK));
        }
        read();
    }

    private void sendWentSolo(MirrorState mirror) {
        sendToStandby(mirror, (volume, claim) -> new MirrorMessage.WentSolo(self, group, volume, claim, mirror.link()));
    }

    private static String key(MirrorTask task) {
        return ReplicationMemory.key(task.name(), task.volume().name());
    }

    private void obstacle(String volume, String why) {
        if (!why.equals(obstacles.put(volume, why))) {
            effects.add(new MirrorEffect.Warn("mirror of " + group + "/" + volume + ": " + why));
        }
    }

    // --- The local mirror states

    private void read() {
        if (reading != ReplicationMemory.Reading.IDLE) {
            reading = ReplicationMemory.Reading.OUTDATED;
        } else if (assignment.isPresent()) {
            reading = ReplicationMemory.Reading.RUNNING;
            effects.add(new MirrorEffect.Read(assignment.get().group().volumes()));
        }
    }

    private void endRead() {
        boolean outdated = reading == ReplicationMemory.Reading.OUTDATED;
        reading = ReplicationMemory.Reading.IDLE;
        if (outdated) {
            read();
        }
    }

    private void onReadFailed(String error) {
        effects.add(new MirrorEffect.Warn("cannot read the mirror states of group " + group + ": " + error));
        endRead();
    }

    private void onStatesRead(MirrorInput.StatesRead read) {
        List<MirrorState> before = mirrors();
        List<MirrorState> now = read.states().stream()
                .map(it -> withRate(withObstacle(it), read.nanos()))
                .toList();
        boolean changed = !states.equals(Optional.of(now));
        states = Optional.of(now);
        if (areAllReplicating()) {
            // If the replicas diverge again, the operator must accept the loss again.
            lossAccepted = false;
        }
        if (changed && assignment.isPresent()) {
            effects.add(new MirrorEffect.Publish(now));
            now.stream()
                    .filter(it -> isStandalone(it)
                            && before.stream()
                                    .anyMatch(old -> old.volume().equals(it.volume())
                                            && (old.sync() == Sync.REPLICATING
                                                    || old.sync() == Sync.BLOCKED
                                                    || old.has(Hold.WAITING))))
                    .forEach(this::sendWentSolo);
        }
        advance();
        endRead();
    }

    /** Returns the mirror's state, with the reason why the mirror has not started. */
    private MirrorState withObstacle(MirrorState mirror) {
        String volume = mirror.volume();
        if (!isStandalone(mirror)) {
            obstacles.remove(volume);
        }
        boolean disabled = mirror.sync() == Sync.SOLO
                && assignment.filter(it -> it.unmirrored().contains(volume)).isPresent();
        String why = disabled
                ? "mirroring was disabled by an operator; to enable it, run: sfo volume enable " + group + "/" + volume
                : obstacles.getOrDefault(volume, "");
        return why.isEmpty() ? mirror : mirror.explainedToo(why);
    }

    private MirrorState withRate(MirrorState mirror, long nanos) {
        if (mirror.resync().isEmpty()) {
            rates.remove(mirror.volume());
            return mirror;
        }
        ResyncProgress progress = mirror.resync().get();
        ResyncRate rate = rates.getOrDefault(mirror.volume(), ResyncRate.NONE).after(progress, nanos);
        rates.put(mirror.volume(), rate);
        return mirror.withResync(Optional.of(progress.withRate(rate.bytesPerSecond())));
    }

    private static boolean isStandalone(MirrorState mirror) {
        return mirror.role() == Role.PRIMARY && mirror.sync() == Sync.SOLO;
    }

    private boolean areAllReplicating() {
        return mirrors().stream().allMatch(mirror -> mirror.sync() == Sync.REPLICATING);
    }

    private List<MirrorState> mirrors() {
        return states.orElse(List.of());
    }

    private boolean isActive() {
        return assignment.filter(Assignment::active).isPresent();
    }

    private void send(String to, MirrorMessage message) {
        effects.add(new MirrorEffect.Send(to, message));
    }
}
