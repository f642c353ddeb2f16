package sfo.ops.replaced;

import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.FileId;

/**
 * Saves a LUN file that was deleted while it is being served. It must be copied, because Linux cannot link a deleted
 * file again.
 */
record DeletedLun(Exec exec, LunFile file) {
    private static final int BLOCK = 64 << 10;

    /**
     * Copies the deleted file to a new name on the volume. The first pass runs while the LUN is still served, so that a
     * failed copy loses no data. A second pass copies any changes after the writes have stopped.
     *
     * @param stop ends all writes to the file
     */
    FileId save(FileId.Open source, Io.Task stop) throws HostException, IOException {
        Call call = Call.within(Duration.ofDays(1));
        String from = source.path().toString();
        file.unlink();
        long bytes = 512
                * Long.parseLong(exec.need(call, "stat", "--dereference", "--format=%b", from)
                        .strip());
        long free = Files.getFileStore(file.root()).getUsableSpace();
        if (free < bytes) {
            throw new HostException("saving " + file.path() + " needs " + (bytes >> 20) + " MiB, and " + (free >> 20)
                    + " MiB are free");
        }
        Path draft = file.root().resolve(".sfo/lun.new");
        RunFiles.folder(draft.resolveSibling(""), "rwx------");
        try {
            // Allow a margin, because a write sets the modification time before its data arrives.
            Instant idleSince = Instant.now().minus(Duration.ofMinutes(1));
            exec.need(call, "cp", "--reflink=auto", "--dereference", "--", from, draft.toString());
            Durable.sync(draft);
            stop.run();
            if (Files.getLastModifiedTime(source.path()).toInstant().isAfter(idleSince)) {
                update(source.path(), draft);
            }
            FileId saved = FileId.of(draft).orElseThrow(() -> new NoSuchFileException(draft.toString()));
            Files.move(draft, file.newLink(saved));
            Durable.sync(file.links());
            return saved;
        } finally {
            Files.deleteIfExists(draft);
        }
    }

    /** Writes only what differs, so that the copy keeps its holes and its allocated blocks. */
    private static void update(Path from, Path to) throws IOException {
        try (InputStream source = Files.newInputStream(from);
                RandomAccessFile copy = new RandomAccessFile(to.toFile(), "rw")) {
            for (byte[] block = source.readNBytes(BLOCK); block.length > 0; block = source.readNBytes(BLOCK)) {
                byte[] copied = new byte[block.length];
                copy.readFully(copied);
                if (!Arrays.equals(block, copied)) {
                    copy.seek(copy.getFilePointer() - block.length);
                    copy.write(block);
                }
            }
            copy.getFD().sync();
        }
    }
}
