package sfo.it.simulate.drbd;

import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.rules.Action;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Observation;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.Executor;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** One appliance: its agent, its data directory and its resource. */
final class Member implements Executor.Host<DrbdFacts, Action> {
    static final Volume VOLUME = new Volume(
                    "tank",
                    1 << 30,
                    Volume.FileSystem.EXT4,
                    Volume.Mode.SYNCHRONOUS,
                    Volume.LinkLoss.SOLO,
                    10809,
                    Map.of("a", "drbd:tank", "b", "drbd:tank"))
            .withManagedDrbd(Optional.of(new ManagedDrbd("1", 100, Map.of("a", "/dev/sdb", "b", "/dev/sdb"), false)));

    private static final Stamp STAMP = new Stamp(Instant.EPOCH, "boot", "link", Instant.EPOCH);
    private static final MirrorRecord EQUAL = MirrorRecord.fresh("g1", VOLUME).as(Role.IDLE, Sync.CLEAN, Instant.EPOCH);

    final String name;
    final Resource resource;
    private final Kernels kernels;
    private final Engine engine;
    private final boolean wantsHold;

    MirrorRecord record = EQUAL;
    Set<Marker> markers = Set.of();
    /** The writes in split-brain copies. */
    long kept;
    /** How many split-brain copies were saved. */
    int copies;

    boolean powered = true;
    boolean agentRuns = true;
    /** Whether the timers for an invitation and for a failed disk have expired. */
    boolean hasWaited;

    /** The connection on which the agent last saw equal disks, or 0. */
    private int equalOn;

    private @Nullable DrbdFacts observed;
    private DrbdStates.@Nullable State state;

    Member(String name, Kernels kernels, Resource resource, Engine engine, boolean wantsHold) {
        this.name = name;
        this.kernels = kernels;
        this.resource = resource;
        this.engine = engine;
        this.wantsHold = wantsHold;
        if (engine.hasFailureHandler()) {
            resource.onDiskFailure = this::handleFailure;
        }
    }

    /** The script in {@code DrbdFailureHandler}. */
    private void handleFailure() {
        if (markers.contains(Marker.DETACHED) || !resource.primary) {
            return;
        }
        if (resource.readable().isPresent() && equalOn == kernels.link) {
            mark(Marker.DETACHED, true);
            return;
        }
        mark(Marker.FAILED_ALONE, true);
        if (resource.frozen) {
            resource.hangsUpAtThaw = true;
        } else {
            resource.hangUp();
        }
    }

    boolean responds() {
        return powered && agentRuns;
    }

    void cutPower() {
        powered = false;
        equalOn = 0;
        resource.stop();
    }

    /** Returns whether the rule and its commands succeeded. */
    boolean apply(Rule rule) {
        try {
            Executor.run(this, engine.variant().apply(rule), facts());
            return true;
        } catch (HostException refused) {
            return false;
        }
    }

    /** Like the agent, inspects the resource only if something has changed. */
    DrbdStates.State observe() {
        DrbdFacts facts = facts();
        if (resource.isAttached()) {
            equalOn = facts.is(DrbdStatus::isEqual) ? kernels.link : 0;
        }
        if (state == null || !resource.up || !isObserved(facts)) {
            try {
                Executor.run(this, engine.variant().apply(new Gating(false)), facts);
                observed = Executor.run(this, engine.variant().apply(new Observation()), facts());
            } catch (HostException e) {
                throw new AssertionError("an observation failed", e);
            }
            state = DrbdStates.of(observed);
        }
        return state;
    }

    private boolean isObserved(DrbdFacts facts) {
        return observed != null && facts.withWroteAlone(observed.wroteAlone()).equals(observed);
    }

    @Override
    public DrbdFacts facts() {
        Set<Condition> conditions = hasWaited ? Set.of(Condition.UNINVITED, Condition.RETRY_DUE) : Set.of();
        return new DrbdFacts(
                VOLUME,
                record,
                markers,
                resource.status(),
                Evidence.UNKNOWN,
                resource.discards && !hasWaited ? Set.of(Condition.DISCARDING) : conditions,
                STAMP);
    }

    @Override
    public DrbdFacts withMetadata(DrbdFacts facts) {
        return facts.withWroteAlone(resource.wroteAlone());
    }

    @Override
    public void save(MirrorRecord next) {
        record = next;
    }

    @Override
    public void mark(Marker marker, boolean set) {
        Set<Marker> next = new HashSet<>(markers);
        if (set) {
            next.add(marker);
        } else {
            next.remove(marker);
        }
        markers = next;
    }

    @Override
    public void run(Action action, DrbdFacts facts, MirrorRecord goal) throws HostException {
        if (!(action instanceof Command command)) {
            throw new AssertionError("the model lacks " + action);
        }
        switch (command) {
            case START -> resource.start();
            case START_OR_STOP, REATTACH -> restart();
            case REQUIRE_OWN_DISK, REQUIRE_UNUSED, PAIR, KEEP_OLDER_COPY, ASK_REPLICA -> {}

            case CONNECT -> {
                if (!resource.up) {
                    restart();
                }
                resource.listen();
            }
            case CONNECT_DISCARDING -> {
                resource.hangUp();
                resource.listen();
                resource.discards = true;
            }
            case HANG_UP -> resource.hangUp();
            case INVALIDATE -> invalidate();
            case SAVE_SPLIT_BRAIN_COPY -> {
                kept |= resource.platter.data;
                copies++;
            }
            case ENABLE_HOLD -> resource.setFencing(wantsHold);
            case DISABLE_HOLD -> resource.setFencing(false);
            case RESUME_IO -> resource.resume();
            case PAUSE_SYNC, RESUME_SYNC -> resource.pausesSync = command == Command.PAUSE_SYNC;
            case PROMOTE, PROMOTE_OUTDATED -> require(resource.promote(command == Command.PROMOTE_OUTDATED));
            case DEMOTE -> resource.demote();
            default -> throw new AssertionError("the model lacks " + command);
        }
    }

    private void restart() throws HostException {
        require(!resource.isBroken());
        resource.stop();
        resource.start();
    }

    private void invalidate() throws HostException {
        resource.stop();
        require(!resource.isBroken());
        Platter old = resource.platter;
        resource.platter = new Platter();
        resource.platter.data = old.data;
        resource.platter.rotten = old.rotten;
    }

    private static void require(boolean success) throws HostException {
        if (!success) {
            throw new HostException("the command failed");
        }
    }
}
