package sfo.ops.volume.engine;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.state.MirrorRecord;

/** The split-brain copy that one volume is saving, if any. */
public final class SplitBrainCopies {
    private volatile @Nullable SplitBrainCopy current;

    /** Begins a copy of this record's data if necessary. Throws while the copy is incomplete, so the caller must retry. */
    public void need(MirrorRecord record, Suspension.Work<SplitBrainCopy> begin, Call call) throws HostException {
        SplitBrainCopy copy = Optional.ofNullable(current)
                .filter(it -> !it.failed() && it.isOf(record))
                .orElse(null);
        if (copy == null) {
            stop();
            copy = begin.run();
            current = copy;
        }
        copy.need(call);
        stop();
    }

    public Optional<String> progress() {
        return Optional.ofNullable(current).flatMap(SplitBrainCopy::progress);
    }

    public void stop() {
        Optional.ofNullable(current).ifPresent(SplitBrainCopy::stop);
        current = null;
    }
}
