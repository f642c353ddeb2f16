package sfo.it.simulate;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.protocol.model.Timings;

/**
 * The moment after a replica's write error that I4 does not cover. It ends when a majority has recorded the replica as
 * outdated. Without the replica vote, it ends when a proof that the primary is down would come too late.
 */
final class ReplicaErrorWindow {
    private final List<Integer> records = new ArrayList<>();
    private Optional<Participant> primary = Optional.empty();
    private long openedAt;

    void open(Participant alone) {
        primary = Optional.of(alone);
        openedAt = alone.world.now();
        records.clear();
    }

    /**
     * The records that I4 covers from now on, given that {@code writer} has just acknowledged this one. Those of the
     * window count once it has ended, unless another appliance has served meanwhile.
     */
    List<Integer> guaranteed(Participant writer, int record) {
        boolean same = primary.equals(Optional.of(writer));
        if (!same) {
            records.clear();
        }
        records.add(record);
        if (same && !hasEnded(writer)) {
            return List.of();
        }
        List<Integer> covered =
                records.stream().filter(writer.copy.data::contains).toList();
        primary = Optional.empty();
        records.clear();
        return covered;
    }

    private boolean hasEnded(Participant writer) {
        return writer.usesVote()
                ? writer.mayWriteAlone()
                : writer.world.now() - openedAt >= Timings.PRIMARY_TIMEOUT.toMillis();
    }
}
