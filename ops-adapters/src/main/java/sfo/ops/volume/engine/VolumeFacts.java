package sfo.ops.volume.engine;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;

/**
 * What a rule knows about one volume.
 *
 * @param <C> the engine's commands
 */
public interface VolumeFacts<F extends VolumeFacts<F, C>, C> {
    MirrorRecord record();

    Set<Marker> markers();

    F withStored(MirrorRecord record, Set<Marker> markers);

    /** The decision to change nothing, from which every other is built. */
    default Decision<C> keep() {
        return new Decision<>(List.of(new Decision.Stage<C>(record(), markers(), List.of())), false, Optional.empty());
    }

    default boolean has(Marker marker) {
        return markers().contains(marker);
    }
}
