package sfo.ops.volume.drbd;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.ResyncGate.Marks;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.DrbdSuperblock;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.PrimaryRules;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.ResyncProgress;

/**
 * DRBD's online verify, and the gate that {@link Gating} closes. The verify marks the blocks that differ, which are copied
 * to the replica once they are released. The checksum algorithm is set only during the verification, because DRBD refuses
 * to connect to a peer whose resource file names a different algorithm or no algorithm.
 */
record DrbdVerification(
        VolumeLock lock,
        RecordFile file,
        Drbdadm drbdadm,
        DrbdDisk local,
        DrbdObserver observer,
        VerifyMemory memory,
        DrbdHost host,
        DrbdInspection inspection)
        implements Comparison.OnlineVerification, ResyncGate {
    private static final Duration COMMAND = Duration.ofSeconds(30);
    private static final Poll POLL = Poll.every(Duration.ofSeconds(1));

    @Override
    public long run(Comparison.Guard guard) throws HostException {
        try {
            String link = lock.get(this::start);
            DrbdStatus now;
            do {
                POLL.pause();
                guard.check();
                now = lock.get(() -> status(link));
            } while (now.isVerifying());
            return now.outOfSync();
        } finally {
            lock.run(() -> {
                memory.onWaiting(false);
                // The inspection reports the differences, and unsets the checksum algorithm.
                inspection.repeat();
            });
        }
    }

    @Override
    public long held() {
        return drbdadm.reported()
                .filter(DrbdStatus::isPrimary)
                .map(memory::held)
                .orElse(0L);
    }

    @Override
    public void release(long bytes) {
        lock.lock();
        try {
            memory.onScreened(bytes);
            inspection.repeat();
        } finally {
            lock.unlock();
        }
    }

    private String start() throws HostException {
        MirrorRecord record = file.need();
        memory.onWaiting(true);
        status(record.session());
        host.apply(record.volume(), PrimaryRules.VERIFY, Call.within(COMMAND));
        return record.session();
    }

    private DrbdStatus status(String link) throws HostException {
        boolean same = file.need().session().equals(link) && !memory.wasInterrupted();
        return drbdadm.status(file.need().volume(), Call.within(COMMAND))
                .filter(now -> same && now.isPrimary() && now.isEqual())
                .orElseThrow(() -> new HostException("the mirror of volume " + file.volume
                        + " was interrupted while the replicas were being compared; see: sfo volume show "
                        + file.volume));
    }

    @Override
    public Marks marks() throws HostException {
        return DrbdSuperblock.readBitmap(
                local.lowerDevice(file.need().volume()), file.has(Marker.BLANK), file.has(Marker.DISTRUSTED));
    }

    @Override
    public Optional<Instant> waitingSince() throws HostException {
        return observer.isGated() ? Optional.of(file.need().since()) : Optional.empty();
    }

    @Override
    public void report(ResyncProgress now) {
        memory.screening = now;
    }

    @Override
    public void open() throws HostException {
        lock.run(() -> {
            host.apply(file.need().volume(), Gating.OPEN, Call.within(COMMAND));
            memory.screening = VerifyMemory.NOT_BEGUN;
        });
    }
}
