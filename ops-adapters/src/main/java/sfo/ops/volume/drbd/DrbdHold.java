package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.PrimaryRole;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * The write hold of a managed resource (ADR 0011). With {@code fencing resource-and-stonith}, the kernel freezes a
 * primary that loses its replica, until its writes are released or the replica reconnects. Fencing is enabled only
 * while the replica is connected, because DRBD would refuse to promote a disconnected resource that has it enabled.
 * Call with the monitor of the {@link DrbdVolume} held.
 */
final class DrbdHold {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdHold.class);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    private final DrbdVolume side;
    /** Whether writes are to be held; empty until the agent has set it. */
    private Optional<Boolean> wanted = Optional.empty();
    /** Whether the write hold is enabled in the kernel; empty until the setting has been read. */
    private Optional<Boolean> armed = Optional.empty();

    private boolean frozen;
    private boolean unsupported;
    private boolean lacksHandler;

    DrbdHold(DrbdVolume side) {
        this.side = side;
    }

    void want(boolean hold) {
        wanted = Optional.of(hold);
    }

    private boolean isWanted() {
        return wanted.orElse(isArmed());
    }

    boolean isArmed() {
        return armed.orElse(false);
    }

    void onDown() {
        armed = Optional.of(false);
    }

    /** Discards the cached setting, because another program may have changed it. */
    void reread() {
        armed = Optional.empty();
    }

    /**
     * Enables the write hold on a primary whose replica has caught up. If this returns true, {@code now} is outdated.
     */
    boolean follow(Volume volume, DrbdStatus now, Call call) throws HostException {
        readSettings(volume, now, call);
        MirrorRecord record = side.file.need();
        if (frozen && !now.frozen() && now.isConnected()) {
            // DRBD reconnected by itself. Rename the link, so that a pending release does not apply to it.
            side.file.save(record.linked(RecordStamps.newSession(), "", record.target()));
        }
        frozen = now.frozen();
        if (!now.isPrimary() || !now.isEqual() || record.role() != Role.PRIMARY || isArmed() || !isWanted()) {
            return false;
        }
        arm(volume, call);
        return true;
    }

    /** Reads the kernel's settings once, and enables the failure handler of a resource that an earlier release started. */
    private void readSettings(Volume volume, DrbdStatus now, Call call) throws HostException {
        if (armed.isEmpty() && now.isDetached()) {
            // Assume the requested setting. DRBD 8.4 stores it with the disk, so it cannot be read while the disk is
            // detached.
            armed = wanted.map(hold -> hold && now.isPrimary());
        } else if (armed.isEmpty()) {
            DrbdSettings running = side.running(volume, call);
            armed = Optional.of(running.fences());
            lacksHandler = !running.handlesDiskFailures();
            side.publish(volume);
        }
        // New options are written to the disk, which may hang while the primary is frozen.
        if (lacksHandler && !now.isDetached() && !now.frozen()) {
            side.admin(volume, call, "--", "--on-no-data-accessible=suspend-io", "resource-options");
            side.admin(
                    volume,
                    call,
                    "--",
                    "--on-io-error=call-local-io-error",
                    "--disk-flushes=yes",
                    "--md-flushes=yes",
                    "disk-options");
            lacksHandler = false;
        }
    }

    /** Enables the write hold if it is wanted. Call only while the replica is connected and up to date. */
    void enable(Volume volume, DrbdStatus now, Call call) throws HostException {
        readSettings(volume, now, call);
        if (isWanted()) {
            arm(volume, call);
        } else {
            disable(volume, now, call);
        }
    }

    void disable(Volume volume, DrbdStatus now, Call call) throws HostException {
        readSettings(volume, now, call);
        if (!now.isDetached()) {
            set(volume, false, call);
        }
    }

    private void arm(Volume volume, Call call) throws HostException {
        if (!unsupported && !isArmed()) {
            set(volume, true, call);
            unsupported = !side.running(volume, call).fences();
            if (unsupported) {
                LOG.warn(
                        "DRBD ignores the fencing option of {}, so it cannot hold writes", DrbdVolume.resource(volume));
                set(volume, false, call);
            }
        }
    }

    private void set(Volume volume, boolean hold, Call call) throws HostException {
        if (isArmed() != hold) {
            armed = Optional.of(hold);
            try {
                side.publish(volume);
                side.admin(
                        volume,
                        call,
                        "--",
                        "--fencing=" + (hold ? "resource-and-stonith" : "dont-care"),
                        side.files().isVersion9() ? "net-options" : "disk-options");
            } catch (HostException e) {
                reread();
                throw e;
            }
        }
    }

    /**
     * See {@link Mirror#endLink}. The write hold is disabled first, so that the disconnect does not freeze the primary.
     */
    void endLink(String link, Optional<PrimaryRole.WhilePaused> first, Call call) throws HostException {
        MirrorRecord record = side.file.need();
        Volume volume = record.volume();
        if (!record.session().equals(link)
                || side.status(volume, call)
                        .filter(now -> now.isPrimary() && now.isConsistent() && now.isConnected())
                        .isEmpty()) {
            return;
        }
        set(volume, false, call);
        if (first.isEmpty()) {
            disconnect(record, call);
            return;
        }
        String resource = DrbdVolume.resource(volume);
        // A freeze would wait for the replica, and resume-io for the freeze, so the pause would have no limit.
        List<String> suspend = side.files().freezesAtSuspension()
                ? List.of("drbdadm", "--", "--bdev-freeze=no", "suspend-io", resource)
                : List.of("drbdadm", "suspend-io", resource);
        var pause = new Suspension.Commands(suspend, List.of("drbdadm", "resume-io", resource), LONGEST_PAUSE);
        side.suspension("paused").during(pause, call, () -> {
            first.get().run();
            disconnect(record, call);
            return volume;
        });
    }

    private void disconnect(MirrorRecord record, Call call) throws HostException {
        side.file.save(record.in(Sync.SOLO, RecordStamps.now()).linked("", "", Optional.empty()));
        side.adminReplica(record.volume(), call, "disconnect");
    }

    void resume(Volume volume, Call call) throws HostException {
        side.admin(volume, call, "resume-io");
        frozen = false;
    }

    /** @param differs whether a verification has found differing blocks, which are copied only after a reconnect */
    MirrorState describe(MirrorState state, Optional<DrbdStatus> now, boolean differs) {
        if (unsupported) {
            return state;
        }
        Hold steady = isWanted() ? Hold.ON : Hold.OFF;
        // The kernel's setting matters only on a primary with a usable disk. Without one, a primary cannot acknowledge
        // a write that its replica lacks.
        if (now.filter(status -> status.isPrimary() && status.isConsistent()).isEmpty()) {
            return state.withHold(
                    state.role() == Role.PRIMARY && !side.detached.isSet() && isWanted() ? Hold.STALE : steady);
        }
        if (state.sync() == Sync.BLOCKED) {
            return state.withHold(Hold.WAITING);
        }
        boolean asWanted = isArmed() == isWanted() && (state.sync() == Sync.REPLICATING || !isWanted());
        return state.withHold(asWanted && !differs ? steady : Hold.STALE);
    }
}
