package sfo.agent.journal;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.ReadOptions;
import org.iq80.leveldb.WriteBatch;
import org.iq80.leveldb.WriteOptions;

/**
 * Replaces each consecutive series of {@link Obsolete} events with one placeholder. The placeholder distinguishes
 * compacted events from lost events, which leave a gap. Each entity is compacted atomically and durably.
 */
final class Compaction {
    /** The minimum number of obsolete events for a compaction. */
    static final int THRESHOLD = 50;

    private Compaction() {}

    /** Compacts the entities with numbers from {@code first} to {@code last}, and returns the number of events removed. */
    static int run(DB db, int first, int last) throws IOException {
        int removed = 0;
        int entity = first;
        Obsolete obsolete = new Obsolete();
        try (DBIterator all =
                db.iterator(new ReadOptions().verifyChecksums(true).fillCache(false))) {
            for (all.seek(JournalEntry.firstKey(first)); all.hasNext(); ) {
                Optional<JournalEntry> entry = JournalEntry.of(all.next());
                if (entry.isEmpty()) {
                    continue;
                }
                if (entry.get().entity() > last) {
                    break;
                }
                if (entry.get().entity() != entity) {
                    removed += replace(db, obsolete);
                    entity = entry.get().entity();
                    obsolete = new Obsolete();
                }
                obsolete.accept(entry.get());
            }
        }
        return removed + replace(db, obsolete);
    }

    private static int replace(DB db, Obsolete obsolete) throws IOException {
        if (obsolete.count() < THRESHOLD) {
            return 0;
        }
        List<Obsolete.Span> spans = obsolete.spans();
        try (WriteBatch batch = db.createWriteBatch()) {
            long first = spans.get(0).first;
            for (int i = 0; i < spans.size(); i++) {
                Obsolete.Span span = spans.get(i);
                boolean more = i + 1 < spans.size();
                if (more && spans.get(i + 1).first == span.last + 1) {
                    batch.delete(span.key);
                } else {
                    batch.put(span.key, JournalEntry.replacing(span.envelope, obsolete.placeholder(first, span.last)));
                    first = more ? spans.get(i + 1).first : 0;
                }
            }
            db.write(batch, new WriteOptions().sync(true));
        }
        return obsolete.count();
    }
}
