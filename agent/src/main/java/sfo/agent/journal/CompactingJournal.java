package sfo.agent.journal;

import akka.persistence.AtomicWrite;
import akka.persistence.journal.leveldb.LeveldbJournal;
import com.typesafe.config.Config;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.runtime.BoxedUnit;
import scala.util.Try;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;

/** Akka's LevelDB journal, which also compacts an entity after a number of edits. */
@SuppressWarnings("deprecation") // The LevelDB journal is a requirement; see ADR 0004.
public final class CompactingJournal extends LeveldbJournal {
    private static final Logger LOG = LoggerFactory.getLogger(CompactingJournal.class);

    private final Map<String, Integer> edits = new HashMap<>();

    public CompactingJournal(Config config) {
        super(config);
    }

    /** Only an edit triggers a compaction, so a step of a failover does not. */
    @Override
    public Future<Seq<Try<BoxedUnit>>> asyncWriteMessages(Seq<AtomicWrite> messages) {
        Future<Seq<Try<BoxedUnit>>> written = super.asyncWriteMessages(messages);
        for (int i = 0; i < messages.length(); i++) {
            AtomicWrite write = messages.apply(i);
            Object event = write.payload().last().payload();
            boolean edit = event instanceof GroupEvent.Defined || event instanceof SagaEvent.AdjustEnded;
            if (edit && edits.merge(write.persistenceId(), 1, Integer::sum) > Compaction.THRESHOLD) {
                edits.remove(write.persistenceId());
                compact(write.persistenceId());
            }
        }
        return written;
    }

    private void compact(String persistenceId) {
        int entity = numericId(persistenceId);
        try {
            Compaction.run(leveldb(), entity, entity);
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot compact the journal of {}; it is unchanged", persistenceId, e);
        }
    }
}
