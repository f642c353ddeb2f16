package sfo.ops.volume.drbd;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.DrbdBitmap;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ResyncProgress;

/** The gate that {@link Gating} closes. */
record DrbdGate(
        VolumeLock lock,
        RecordFile file,
        Drbdadm drbdadm,
        DrbdDisk local,
        DrbdHost host,
        AtomicReference<ResyncProgress> progress)
        implements ResyncGate {
    static final ResyncProgress NOT_BEGUN = ResyncProgress.comparing(0, 0);
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @Override
    public Marks marks() throws HostException {
        return DrbdBitmap.read(
                local.lowerDevice(file.need().volume()),
                file.marker(Marker.BLANK).isSet(),
                file.marker(Marker.DISTRUSTED).isSet());
    }

    private boolean holds() {
        return drbdadm.was(
                now -> Gating.holds(now, file.marker(Marker.UNSCREENED).isSet()));
    }

    @Override
    public Optional<Instant> waitingSince() throws HostException {
        return holds() ? Optional.of(file.need().since()) : Optional.empty();
    }

    @Override
    public void report(ResyncProgress now) {
        progress.set(now);
    }

    @Override
    public void open() throws HostException {
        lock.run(() -> {
            host.apply(file.need().volume(), Gating.OPEN, Call.within(LIMIT));
            progress.set(NOT_BEGUN);
        });
    }

    MirrorState describe(MirrorState state) {
        return holds() ? state.withResync(Optional.of(progress.get())) : state;
    }
}
