package sfo.agent.journal;

import java.io.File;
import java.io.IOException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBException;
import org.iq80.leveldb.DBFactory;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.Snapshot;
import org.iq80.leveldb.WriteOptions;
import org.iq80.leveldb.impl.DbConstants;
import org.iq80.leveldb.impl.DbImpl;
import org.iq80.leveldb.impl.DbLock;
import org.iq80.leveldb.impl.Iq80DBFactory;
import org.iq80.leveldb.impl.WriteBatchImpl;
import org.iq80.leveldb.util.Slice;
import org.jspecify.annotations.Nullable;
import sfo.ops.exec.Durable;

/**
 * The Java port of LevelDB, with the flushes and log checks that it lacks. It still neither verifies the checksums of
 * tables nor rebuilds a manifest, so only agents on the embedded adapters use it (ADR 0004).
 */
final class JavaLevelDb implements DBFactory {
    static {
        // The memory-mapped log flushes only its current mapping, although a record may have begun in the previous one.
        System.setProperty("leveldb.mmap", "false");
    }

    @Override
    public DB open(File directory, Options options) throws IOException {
        try {
            if (options.paranoidChecks()) {
                verify(directory.toPath());
            }
            TableSizes.markUnreliable(directory.toPath());
            return new Database(options, directory);
        } catch (OverlappingFileLockException e) {
            throw new IOException("this process already holds the lock", e);
        } catch (RuntimeException e) {
            throw new IOException(e);
        }
    }

    /**
     * Checks the logs and the manifest before opening. The Java port would silently skip a damaged record, and would
     * keep its lock if the manifest is missing.
     */
    private static void verify(Path directory) throws IOException {
        DbLock lock = new DbLock(directory.resolve("LOCK").toFile());
        try (DirectoryStream<Path> logs = Files.newDirectoryStream(directory, "*.log")) {
            for (Path log : logs) {
                if (!JournalLog.isIntact(log)) {
                    throw new IOException("Corruption: damaged record in " + log);
                }
            }
            Path current = directory.resolve("CURRENT");
            if (Files.exists(current)
                    && !Files.isRegularFile(
                            directory.resolve(Files.readString(current).strip()))) {
                throw new IOException("Corruption: " + current + " names no manifest");
            }
        } finally {
            lock.release();
        }
    }

    /** Fails unless the damage was in the logs, which {@link JournalLog} has repaired by now. */
    @Override
    public void repair(File directory, Options options) throws IOException {
        verify(directory.toPath());
    }

    @Override
    public void destroy(File directory, Options options) throws IOException {
        Iq80DBFactory.factory.destroy(directory, options);
    }

    private static final class Database extends DbImpl {
        private final Path directory;

        Database(Options options, File directory) throws IOException {
            super(options, directory);
            this.directory = directory.toPath();
        }

        /** Also flushes the directory, which the Java port never does, although any write may start a new log file. */
        @Override
        public Snapshot writeInternal(WriteBatchImpl updates, WriteOptions options) {
            Snapshot snapshot = super.writeInternal(updates, options);
            if (options.sync()) {
                try {
                    Durable.sync(directory);
                } catch (IOException e) {
                    throw new DBException(e);
                }
            }
            return snapshot;
        }

        /** Uses 0xff for an open end. The journal's keys begin with a positive integer, so they all sort before it. */
        @Override
        public void compactRange(byte @Nullable [] begin, byte @Nullable [] end) {
            Slice first = new Slice(begin == null ? new byte[0] : begin);
            Slice last = new Slice(end == null ? new byte[] {(byte) 0xff} : end);
            flushMemTable();
            for (int level = 0; level < DbConstants.NUM_LEVELS - 1; level++) {
                compactRange(level, first, last);
            }
        }
    }
}
