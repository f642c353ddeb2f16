package sfo.ops.volume.qemu.commands;

import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.guard.DeviceLock;
import sfo.ops.volume.guard.Trust;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.facts.BackingGuard;
import sfo.ops.volume.qemu.rules.ProtectionRules;
import sfo.ops.volume.qemu.rules.RoleRules;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Reason;

/**
 * Applies the {@link DeviceLock} and the {@link ChangeDetector} to a volume as its core daemon starts and stops. A protection
 * that cannot start is reported, and never keeps the volume from being served. Call with the volume locked,
 * and only for a backing that {@link BackingGuard} has verified.
 */
public final class BackingProtection {
    private static final Logger LOG = LoggerFactory.getLogger(BackingProtection.class);
    private static final Duration RETRY = Duration.ofSeconds(30);

    private final DeviceLock device;
    private final ChangeDetector changes;

    private final RecordFile file;
    private final CoreDaemon core;
    private final Records records;

    /** Why the last attempt to start a protection failed. */
    private volatile String problem = "";

    /** Whether something else has claimed the device. */
    private volatile boolean busy;

    private long retryAt = System.nanoTime();
    private boolean announced;

    public BackingProtection(Exec exec, RecordFile file, CoreDaemon core, Records records, Path folder) {
        this.file = file;
        this.core = core;
        this.records = records;
        device = new DeviceLock(exec, folder);
        changes = new ChangeDetector(exec, file, folder);
    }

    /**
     * Starts the device lock and the change watcher where they are missing, and checks the backing for outside changes.
     */
    public void refresh(Backing backing, Call call) throws HostException {
        busy = false;
        execute(ProtectionRules.lock(file.need(), backing.isDevice() && !device.holds(backing.path())), backing, call);
        boolean open = core.running();
        boolean used = open && (busy || backing.hasWritableLoop());
        boolean unwatched = !changes.isWatching() && changes.hasHistory();
        execute(ProtectionRules.check(file.need(), open, used, unwatched), backing, call);
    }

    public void onFault(Backing backing, Call call) throws HostException {
        execute(ProtectionRules.onFault(file.need(), core.running()), backing, call);
    }

    private void execute(Decision<ProtectionRules.Step> decision, Backing backing, Call call) throws HostException {
        records.execute(decision, step -> {
            switch (step) {
                case LOCK_DEVICE -> lock(backing, call);
                case UNLOCK_DEVICE -> device.release(call);
                case COMPARE_STAMP -> changes.inspect(backing.path(), call);
                case MARK_CHANGED -> changes.lowerTo(Trust.CHANGED);
                case MARK_UNVERIFIED -> changes.lowerTo(Trust.UNVERIFIED);
                case WATCH -> watch(backing, call);
            }
        });
    }

    /** Whether the running daemon's backing needs a {@link #refresh}. Does not touch the disk. */
    public boolean needsRefresh(Backing backing) throws HostException {
        return core.running()
                && (!changes.isWatching()
                        || (backing.isDevice() ? !device.holds(backing.path()) : backing.hadWritableLoop()));
    }

    /** Logs a change that bypassed the mirror. Returns true only the first time that it sees the change. */
    public boolean announceChange(Backing backing) {
        boolean before = announced;
        announced = isChanged();
        if (announced && !before) {
            LOG.warn("{}, the backing of {}, was changed outside the mirror", backing.path(), file);
        }
        return announced && !before;
    }

    public boolean isChanged() {
        return changes.trust() == Trust.CHANGED;
    }

    /** Whether nothing but the mirror has written to the backing. */
    public Evidence isUnchanged() {
        Trust trust = changes.trust();
        return trust == Trust.UNVERIFIED ? Evidence.UNKNOWN : Evidence.of(trust == Trust.UNCHANGED);
    }

    /** Throws unless the backing exists and nothing else is using it. */
    public void needOpenable(Backing backing) throws HostException {
        if (!device.holds(backing.path())) {
            backing.needOpenable();
        }
    }

    /**
     * Runs {@code start} with the backing protected. That action starts the core daemon if it is not already running.
     */
    public void open(Backing backing, Call call, VolumeLock.Action start) throws HostException {
        needOpenable(backing);
        refresh(backing, call);
        changes.unseal();
        start.run();
        watch(backing, call);
    }

    /** Runs an action in which the agent itself writes to the backing. */
    public void write(Backing backing, Call call, VolumeLock.Action action) throws HostException {
        refresh(backing, call);
        changes.stopWatching();
        changes.unseal();
        try {
            action.run();
        } finally {
            watch(backing, call);
        }
    }

    /** Ends the protection, so that other programs can use the backing. */
    public void end(Call call) throws HostException {
        changes.forget();
        device.release(call);
        busy = false;
        problem = "";
    }

    /** The problems with the backing's protection. May be called on any thread. */
    public List<Reason> findings(MirrorRecord record, String appliance, Backing backing) throws HostException {
        List<Reason> reasons = new ArrayList<>();
        if (isChanged()) {
            reasons.add(BackingFindings.changed(record, appliance, backing.path()));
        }
        boolean isDevice = backing.isDevice();
        if (isDevice && device.holds(backing.path())) {
            return reasons;
        }
        String why = !isDevice && changes.isWatching() ? changes.watcherProblem() : problem;
        if ((busy || !isDevice) && backing.isUsed()) {
            reasons.add(BackingFindings.inUse(record, appliance, backing.path()));
        } else if (!why.isEmpty()) {
            reasons.add(BackingFindings.unprotected(record, appliance, backing.path(), why));
        }
        return reasons;
    }

    private void lock(Backing backing, Call call) throws HostException {
        busy = backing.isUsed();
        if (!busy) {
            attempt(() -> device.acquire(backing.path(), call));
        }
    }

    private void watch(Backing backing, Call call) {
        OptionalLong daemon = core.pid();
        if (daemon.isPresent() && !changes.isWatching()) {
            attempt(() -> {
                changes.unseal();
                changes.watch(backing.path(), daemon.getAsLong(), call);
            });
        }
    }

    private void attempt(VolumeLock.Action start) {
        if (System.nanoTime() - retryAt < 0) {
            return;
        }
        try {
            start.run();
            problem = "";
        } catch (HostException e) {
            problem = String.valueOf(e.getMessage());
            retryAt = System.nanoTime() + RETRY.toNanos();
            LOG.warn("Cannot protect the backing of {}: {}", file, problem);
        }
    }

    public void stopWatching() throws HostException {
        changes.stopWatching();
    }

    void forgetChanges() throws HostException {
        changes.reset();
    }

    /**
     * Writes a marker file which says that a primary was equal to its replica when the system shut down. It contains the
     * mirror's session ID. After the next boot, change tracking resumes for that session with an empty bitmap, so the two disks
     * need no comparison. Call after the front end has stopped.
     */
    public void recordCleanShutdown(MirrorRecord record, Backing backing, Call call) throws HostException {
        Path marker = file.sibling("clean");
        Io.TERSE.run("cannot record the clean shutdown in " + marker, () -> {
            try (FileChannel disk = FileChannel.open(backing.path())) {
                disk.force(true);
                changes.seal(backing.path(), call);
                Durable.write(marker, session(record));
            }
        });
    }

    /**
     * Removes that marker. Must be called before the volume can be written to again.
     *
     * @return whether the marker existed and still describes {@code record}
     */
    public boolean consumeCleanShutdown(MirrorRecord record) throws HostException {
        Path marker = file.sibling("clean");
        return Files.exists(marker)
                && Io.TERSE.get("cannot remove " + marker, () -> {
                    boolean matches = Arrays.equals(Files.readAllBytes(marker), session(record));
                    Durable.delete(marker);
                    return matches && RoleRules.mirrorsSynchronously(record);
                });
    }

    private static byte[] session(MirrorRecord record) {
        return record.session().getBytes(StandardCharsets.UTF_8);
    }

    /** Releases the lock that an interrupted creation has left on this device. */
    public void unlock(Path path, Call call) throws HostException {
        if (device.holds(path)) {
            device.release(call);
        }
    }
}
