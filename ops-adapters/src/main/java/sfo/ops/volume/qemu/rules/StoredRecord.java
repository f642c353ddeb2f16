package sfo.ops.volume.qemu.rules;

import java.util.Set;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.VolumeFacts;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;

/** What the {@code Executor} must know of a volume. The built-in mirror has no markers. */
public record StoredRecord<C>(MirrorRecord record, Set<Marker> markers) implements VolumeFacts<StoredRecord<C>, C> {
    /** The decision to change nothing, from which every other is built. */
    static <C> Decision<C> unchanged(MirrorRecord record) {
        return new StoredRecord<C>(record, Set.of()).keep();
    }

    @Override
    public StoredRecord<C> withStored(MirrorRecord next, Set<Marker> nextMarkers) {
        return new StoredRecord<>(next, nextMarkers);
    }
}
