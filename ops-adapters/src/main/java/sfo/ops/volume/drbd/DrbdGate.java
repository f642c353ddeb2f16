package sfo.ops.volume.drbd;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.drbd.kernel.DrbdBitmap;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ResyncProgress;

/** The gate that {@link Gating} closes. */
final class DrbdGate implements ResyncGate {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final ResyncProgress NOT_BEGUN = ResyncProgress.comparing(0, 0);

    private final DrbdVolume side;
    private volatile ResyncProgress progress = NOT_BEGUN;

    DrbdGate(DrbdVolume side) {
        this.side = side;
    }

    @Override
    public Marks marks() throws HostException {
        return DrbdBitmap.read(
                side.lowerDevice(side.file.need().volume()),
                side.marker(Marker.BLANK).isSet(),
                side.marker(Marker.DISTRUSTED).isSet());
    }

    private boolean holds() {
        return side.reported
                .filter(now -> Gating.holds(now, side.marker(Marker.UNSCREENED).isSet()))
                .isPresent();
    }

    @Override
    public Optional<Instant> waitingSince() throws HostException {
        return holds() ? Optional.of(side.file.need().since()) : Optional.empty();
    }

    @Override
    public void report(ResyncProgress now) {
        progress = now;
    }

    @Override
    public void open() throws HostException {
        synchronized (side) {
            new DrbdHost(side, side.file.need().volume(), Call.within(LIMIT)).apply(Gating.OPEN);
            progress = NOT_BEGUN;
        }
    }

    MirrorState describe(MirrorState state) {
        return holds() ? state.withResync(Optional.of(progress)) : state;
    }
}
