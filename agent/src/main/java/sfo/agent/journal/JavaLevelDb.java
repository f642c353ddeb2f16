package sfo.agent.journal;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBException;
import org.iq80.leveldb.DBFactory;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.ReadOptions;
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
 * Wraps the Java port of LevelDB, and adds the flushes and log checks that the port lacks. It still cannot verify table
 * checksums or rebuild a manifest, so only agents with the embedded adapters use it (ADR 0004).
 */
final class JavaLevelDb implements DBFactory {
    static {
        // Disable the memory-mapped log. It flushes only its current mapping, and so can miss the start of a record
        // that began in the previous mapping.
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

    /**
     * Only verifies the database. {@link JournalLog} has already repaired the logs, and other damage cannot be
     * repaired.
     */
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

        /**
         * Reads again if a table has disappeared. The Java port does not keep a read's tables from being deleted by a
         * background compaction. A table that is really missing fails the second read too.
         */
        @Override
        public byte @Nullable [] get(byte[] key, ReadOptions options) {
            try {
                return super.get(key, options);
            } catch (RuntimeException e) {
                if (e.getCause() instanceof FileNotFoundException) {
                    return super.get(key, options);
                }
                throw e;
            }
        }

        /**
         * After a synchronous write, also flushes the directory, because the write may have started a new log file. The
         * Java port never flushes it.
         */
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

        /**
         * Uses the key 0xff if {@code end} is null. All journal keys sort before 0xff, because they begin with a
         * positive integer.
         */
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
