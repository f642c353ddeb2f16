package sfo.agent.journal;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.ReadOptions;
import org.iq80.leveldb.WriteBatch;
import sfo.agent.rules.group.GroupState;
import sfo.protocol.events.GroupEvent;

/** Removes the sagas that have dropped out of a group's {@link GroupState#history}. Each saga is removed atomically. */
final class OldOperations {
    /** The most sagas to remove in one run, because a run blocks all writes to the journal. */
    private static final int MOST_PER_RUN = 20;

    /** The sagas that are known to be removed already, so that later runs skip them. */
    private final Set<String> gone = new HashSet<>();

    /** @param entities maps a persistence ID to the entity's number in the database */
    void remove(DB db, int group, ToIntFunction<String> entities) throws IOException {
        List<String> opened = new ArrayList<>();
        List<String> serving = new ArrayList<>();
        forEach(db, group, entry -> {
            if (entry.is(GroupEvent.OperationOpened.class)) {
                GroupEvent.OperationOpened operation = entry.read(GroupEvent.OperationOpened.class);
                if (operation.expires()) {
                    opened.add(operation.saga());
                } else {
                    opened.clear();
                }
            } else if (entry.is(GroupEvent.Serving.class)) {
                serving.clear();
                serving.add(entry.read(GroupEvent.Serving.class).saga());
            }
        });
        List<String> recent = opened.subList(Math.max(0, opened.size() - GroupState.HISTORY), opened.size());
        int removed = 0;
        for (String saga : opened) {
            if (removed < MOST_PER_RUN && !gone.contains(saga) && !recent.contains(saga) && !serving.contains(saga)) {
                try (WriteBatch batch = db.createWriteBatch()) {
                    if (forEach(db, entities.applyAsInt("saga-" + saga), entry -> batch.delete(entry.key)) > 0) {
                        db.write(batch);
                        removed++;
                    }
                    gone.add(saga);
                }
            }
        }
    }

    private interface Visitor {
        void visit(JournalEntry entry) throws IOException;
    }

    /** Visits each of the entity's events, and returns how many there are. */
    private static int forEach(DB db, int entity, Visitor visitor) throws IOException {
        int events = 0;
        try (DBIterator all =
                db.iterator(new ReadOptions().verifyChecksums(true).fillCache(false))) {
            all.seek(JournalEntry.firstKey(entity));
            while (all.hasNext() && JournalEntry.entityOf(all.peekNext().getKey()) == entity) {
                Optional<JournalEntry> entry = JournalEntry.of(all.next());
                if (entry.isPresent()) {
                    visitor.visit(entry.get());
                    events++;
                }
            }
        }
        return events;
    }
}
