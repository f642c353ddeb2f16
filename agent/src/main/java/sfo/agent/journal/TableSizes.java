package sfo.agent.journal;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.iq80.leveldb.impl.DbLock;
import org.iq80.leveldb.impl.Filename;
import org.iq80.leveldb.impl.VersionEdit;
import org.iq80.leveldb.util.Slice;

/**
 * Makes a journal written by the Java LevelDB readable by the native library. The Java port records a compacted table's
 * size as four bytes too large, so the native library would look for the table's footer in the wrong place.
 */
final class TableSizes {
    private static final String MARKER = "WRITTEN-BY-JAVA";

    private TableSizes() {}

    static void markUnreliable(Path journal) throws IOException {
        Files.write(Files.createDirectories(journal).resolve(MARKER), new byte[0]);
    }

    /**
     * Corrects the recorded table sizes if the marker file shows that the Java port wrote the journal. The manifest is
     * replaced atomically, and the method is idempotent.
     */
    static void correct(Path journal) throws IOException {
        if (!Files.exists(journal.resolve(MARKER))) {
            return;
        }
        DbLock lock = new DbLock(journal.resolve("LOCK").toFile());
        try (DirectoryStream<Path> manifests = Files.newDirectoryStream(journal, "MANIFEST-*[0-9]")) {
            for (Path manifest : manifests) {
                JournalLog.rewriteIfIntact(
                        manifest,
                        edit -> corrected(new VersionEdit(new Slice(edit)), journal)
                                .encode()
                                .getBytes());
            }
            Files.delete(journal.resolve(MARKER));
        } finally {
            lock.release();
        }
    }

    private static VersionEdit corrected(VersionEdit edit, Path journal) {
        VersionEdit copy = new VersionEdit();
        copy.setComparatorName(edit.getComparatorName());
        Optional.ofNullable(edit.getLogNumber()).ifPresent(copy::setLogNumber);
        Optional.ofNullable(edit.getPreviousLogNumber()).ifPresent(copy::setPreviousLogNumber);
        Optional.ofNullable(edit.getNextFileNumber()).ifPresent(copy::setNextFileNumber);
        Optional.ofNullable(edit.getLastSequenceNumber()).ifPresent(copy::setLastSequenceNumber);
        copy.setCompactPointers(edit.getCompactPointers());
        edit.getDeletedFiles().forEach(copy::deleteFile);
        edit.getNewFiles().forEach((level, table) -> {
            long actual = journal.resolve(Filename.tableFileName(table.getNumber()))
                    .toFile()
                    .length();
            long size = table.getFileSize() == actual + Integer.BYTES ? actual : table.getFileSize();
            copy.addFile(level, table.getNumber(), size, table.getSmallest(), table.getLargest());
        });
        return copy;
    }
}
