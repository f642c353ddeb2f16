package sfo.agent.journal;

import akka.persistence.AtomicWrite;
import akka.persistence.journal.leveldb.LeveldbJournal;
import com.typesafe.config.Config;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.iq80.leveldb.DBFactory;
import org.iq80.leveldb.DBIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Function1;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.runtime.BoxedUnit;
import scala.util.Try;
import sfo.agent.rules.group.GroupState;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;

/**
 * Extends Akka's LevelDB journal to compact an entity's events after a number of edits, and to remove old operations.
 */
@SuppressWarnings("deprecation") // The LevelDB journal is a requirement; see ADR 0004.
public final class CompactingJournal extends LeveldbJournal {
    private static final Logger LOG = LoggerFactory.getLogger(CompactingJournal.class);

    private final Map<String, Integer> edits = new HashMap<>();
    private final OldOperations oldOperations = new OldOperations();

    /**
     * Keeps the database open until running replays have ended. Akka replays on other threads and would close the
     * database without waiting for them. The native library would then read freed memory and crash the JVM.
     */
    private final ReadWriteLock access = new ReentrantReadWriteLock();

    private boolean closed;

    public CompactingJournal(Config config) {
        super(config);
    }

    @Override
    public DBFactory leveldbFactory() {
        return LevelDb.library(leveldbDir().toPath().resolveSibling(""));
    }

    /** Writes the events. Only edits of a group count towards a compaction, so failover steps never trigger one. */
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
            if (write.highestSequenceNr() > 2 * GroupState.HISTORY
                    && write.payload().exists(stored -> stored.payload() instanceof GroupEvent.OperationEnded)) {
                removeOldOperations(write.persistenceId());
            }
        }
        return written;
    }

    @Override
    public <R> R withIterator(Function1<DBIterator, R> body) {
        return whileOpen(() -> super.withIterator(body));
    }

    @Override
    public long readHighestSequenceNr(int entity) {
        return whileOpen(() -> super.readHighestSequenceNr(entity));
    }

    private <R> R whileOpen(Supplier<R> read) {
        access.readLock().lock();
        try {
            if (closed) {
                throw new IllegalStateException("the journal is closed");
            }
            return read.get();
        } finally {
            access.readLock().unlock();
        }
    }

    @Override
    public void postStop() {
        access.writeLock().lock();
        try {
            closed = true;
            super.postStop();
        } finally {
            access.writeLock().unlock();
        }
    }

    private void compact(String persistenceId) {
        int entity = numericId(persistenceId);
        try {
            Compaction.run(leveldb(), entity, entity);
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot compact the journal of {}; it is unchanged", persistenceId, e);
        }
    }

    private void removeOldOperations(String group) {
        try {
            oldOperations.remove(leveldb(), numericId(group), this::numericId);
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot remove the old operations of {} from the journal", group, e);
        }
    }
}
