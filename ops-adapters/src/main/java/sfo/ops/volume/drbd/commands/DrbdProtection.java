package sfo.ops.volume.drbd.commands;

import java.nio.file.Path;
import java.time.Duration;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.rules.Protection;
import sfo.ops.volume.drbd.rules.Protection.Phase;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.guard.Trust;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState;

/** Remembers how far the {@link Protection} of a disk has come, and carries it out. */
public final class DrbdProtection {
    private static final Duration RETRY = Duration.ofSeconds(10);

    private final ChangeDetector changes;
    private Phase phase = Phase.WAITING;
    private boolean newMetadata;

    /** Whether the resource has been up since the disk was last inspected. */
    private boolean wasUp;

    private boolean sealed;
    private long retryAt = System.nanoTime();

    public DrbdProtection(ChangeDetector changes) {
        this.changes = changes;
    }

    /**
     * Checks the disk of a stopped resource for writes since the boot, unless it has new metadata.
     *
     * @param identify fails unless the disk is the volume's
     * @param lock keeps other programs from writing to it
     */
    void whileDown(Path disk, VolumeLock.Action identify, VolumeLock.Action lock, Call call) throws HostException {
        if (newMetadata) {
            return;
        }
        wasUp = false;
        identify.run();
        phase = Phase.WAITING;
        try {
            lock.run();
        } finally {
            // Check for writes even if locking failed, as it does when the disk is mounted.
            changes.inspectLeniently(disk, call);
        }
        if (changes.trust() != Trust.UNCHANGED) {
            changes.unseal();
        }
    }

    public boolean wasUp() {
        return wasUp;
    }

    void seal(Path disk, Call call) throws HostException {
        sealed = true;
        changes.seal(disk, call);
    }

    void onRunning() throws HostException {
        wasUp = true;
        newMetadata = false;
        changes.unseal();
    }

    /** Call before DRBD or the agent writes to the disk of a stopped resource. */
    void beforeWrites() throws HostException {
        changes.unseal();
    }

    /**
     * Forgets earlier changes. New metadata leads to a full copy, so the disk needs no verification when it is next
     * attached.
     */
    void onNewMetadata() throws HostException {
        trust();
        newMetadata = true;
    }

    void forget() throws HostException {
        changes.forget();
        phase = Phase.WAITING;
    }

    void trust() throws HostException {
        changes.reset();
        phase = Phase.WAITING;
    }

    public Protection rule() {
        return new Protection(phase, sealed, changes.trust() != Trust.UNCHANGED, System.nanoTime() - retryAt >= 0);
    }

    public void enter(Phase next) {
        phase = next;
    }

    void onStartFailed() {
        retryAt = System.nanoTime() + RETRY.toNanos();
    }

    public MirrorState describe(MirrorRecord record, MirrorState state) {
        MirrorState described = isChanged() ? BackingFindings.changed(record, state) : state;
        return phase == Phase.VERIFYING ? described.explainedToo("verifying the disk") : described;
    }

    public boolean isChanged() {
        return changes.trust() == Trust.CHANGED;
    }
}
