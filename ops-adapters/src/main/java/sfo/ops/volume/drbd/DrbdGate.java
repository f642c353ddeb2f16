package sfo.ops.volume.drbd;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdResource;
import sfo.ops.volume.drbd.kernel.DrbdBitmap;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ResyncProgress;

/** The gate that {@link Gating} closes. */
final class DrbdGate implements ResyncGate {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final ResyncProgress NOT_BEGUN = ResyncProgress.comparing(0, 0);

    private final VolumeLock lock;
    private final RecordFile file;
    private final DrbdResource kernel;
    private final DrbdDisk local;
    private final DrbdHost host;

    private volatile ResyncProgress progress = NOT_BEGUN;

    DrbdGate(VolumeLock lock, RecordFile file, DrbdResource kernel, DrbdDisk local, DrbdHost host) {
        this.lock = lock;
        this.file = file;
        this.kernel = kernel;
        this.local = local;
        this.host = host;
    }

    @Override
    public Marks marks() throws HostException {
        return DrbdBitmap.read(
                local.lowerDevice(file.need().volume()),
                file.marker(Marker.BLANK).isSet(),
                file.marker(Marker.DISTRUSTED).isSet());
    }

    private boolean holds() {
        return kernel.reported()
                .filter(now -> Gating.holds(now, file.marker(Marker.UNSCREENED).isSet()))
                .isPresent();
    }

    @Override
    public Optional<Instant> waitingSince() throws HostException {
        return holds() ? Optional.of(file.need().since()) : Optional.empty();
    }

    @Override
    public void report(ResyncProgress now) {
        progress = now;
    }

    @Override
    public void open() throws HostException {
        lock.run(() -> {
            host.apply(file.need().volume(), Gating.OPEN, Call.within(LIMIT));
            progress = NOT_BEGUN;
        });
    }

    MirrorState describe(MirrorState state) {
        return holds() ? state.withResync(Optional.of(progress)) : state;
    }
}
