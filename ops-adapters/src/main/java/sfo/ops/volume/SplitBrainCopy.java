package sfo.ops.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.OtherCopies;

/**
 * A split-brain copy: the data of a volume that was written while standalone, saved as {@code VOLUME.kept-CLAIM} before
 * another primary overwrites it. It stays until an administrator removes it. It is a clone if the file system supports
 * clones; otherwise a background thread makes a sparse copy while callers poll.
 */
public final class SplitBrainCopy {
    private static final Logger LOG = LoggerFactory.getLogger(SplitBrainCopy.class);
    private static final int PIECE = 4 << 20;
    /** The space to leave free, because the agent's journal may be on the same file system. */
    public static final long ROOM_LEFT = 128L << 20;

    private static final Duration PATIENCE = Duration.ofSeconds(3);
    public static final String UNFINISHED = ".unfinished";

    private final Backing backing;
    private final Path folder;
    private final Path file;
    private final MirrorRecord of;
    private final Thread thread;
    private volatile long copied;
    private volatile boolean stopped;
    private volatile String failure = "";

    private SplitBrainCopy(Backing backing, Path folder, MirrorRecord of) {
        this.backing = backing;
        this.folder = folder;
        this.file = folder.resolve(prefix(of.volume().name()) + of.claim().tag());
        this.of = of;
        this.thread =
                new Thread(this::run, "keep " + of.group() + "/" + of.volume().name());
        thread.setDaemon(true);
    }

    /** @param folder the directory for the copy */
    public static SplitBrainCopy begin(Exec exec, Backing backing, Path folder, MirrorRecord of, Call call)
            throws HostException {
        SplitBrainCopy kept = new SplitBrainCopy(backing, folder, of);
        Io.TERSE.run("cannot save a split-brain copy of " + backing.path() + " in " + folder, () -> {
            Files.createDirectories(folder);
            if (Files.exists(kept.waiver())) {
                LOG.warn("Saving no split-brain copy of {}, because {} exists", backing.path(), kept.waiver());
            } else if (!kept.cloned(exec, call)) {
                kept.needRoom(exec, call);
                kept.thread.start();
            }
        });
        return kept;
    }

    /** The volume's finished copies, oldest claim first. */
    public static List<Path> in(Path folder, String volume) throws HostException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        return Io.TERSE.list("cannot list " + folder, folder, prefix(volume) + "*").stream()
                .filter(file -> !file.toString().endsWith(UNFINISHED))
                .sorted()
                .toList();
    }

    /** Returns the state with the volume's finished copies in {@code folder} added. */
    public static MirrorState listed(MirrorState state, Path folder) throws HostException {
        List<String> copies =
                in(folder, state.volume()).stream().map(Path::toString).toList();
        OtherCopies known = state.otherCopies();
        return copies.isEmpty()
                ? state
                : state.explainedToo("split-brain copy saved in " + String.join(", ", copies))
                        .withCopies(new OtherCopies(known.peerComplete(), known.older(), copies));
    }

    private static String prefix(String volume) {
        return volume + ".kept-";
    }

    /** Whether the copy was made for this exact record. A newer record may cover later writes. */
    public boolean isOf(MirrorRecord record) {
        return of.equals(record);
    }

    /**
     * Waits briefly for the copy to finish.
     *
     * @throws HostException if the copy is not yet complete and durable; the message gives the progress or the error
     */
    public void need(Call call) throws HostException {
        try {
            thread.join(Math.min(PATIENCE.toMillis(), call.left().toMillis() + 1));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Optional<String> progress = progress();
        if (progress.isPresent()) {
            throw new HostException(progress.get());
        } else if (!failure.isEmpty()) {
            throw new HostException("cannot save the split-brain copy of volume "
                    + of.volume().name() + " to " + file + ": " + failure + howToWaive());
        }
    }

    /** A progress message; empty unless the copy is running. */
    public Optional<String> progress() {
        return thread.isAlive()
                ? Optional.of(
                        "saving the split-brain copy of volume " + of.volume().name() + " to " + file + " first: "
                                + (copied >> 20) + " of " + (backing.volume().bytes() >> 20) + " MiB")
                : Optional.empty();
    }

    public boolean failed() {
        return !thread.isAlive() && !failure.isEmpty();
    }

    public void stop() {
        stopped = true;
        try {
            thread.join(TimeUnit.SECONDS.toMillis(5));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * The file that an administrator creates to skip this split-brain copy, for example because the copy of a large
     * disk would not fit on the system disk.
     */
    private Path waiver() {
        return folder.resolve(of.volume().name() + ".discard-" + of.claim().tag());
    }

    private String howToWaive() {
        return "; to lose these writes instead, or after copying " + backing.path() + " elsewhere, create the file "
                + waiver() + " on that appliance";
    }

    private Path unfinished() {
        return folder.resolve(file.getFileName() + UNFINISHED);
    }

    private boolean cloned(Exec exec, Call call) throws HostException, IOException {
        if (backing.isDevice()) {
            return false;
        }
        Files.deleteIfExists(unfinished());
        Exec.Output output = exec.run(
                call,
                "cp",
                "--reflink=always",
                "--",
                backing.path().toString(),
                unfinished().toString());
        if (output.ok()) {
            Backing.closeToOthers(unfinished());
            finish();
        }
        return output.ok();
    }

    private void needRoom(Exec exec, Call call) throws HostException, IOException {
        long needed = backing.isDevice() ? backing.volume().bytes() : allocated(exec, call);
        Files.deleteIfExists(unfinished());
        long free = Files.getFileStore(folder).getUsableSpace();
        if (free < needed + ROOM_LEFT) {
            throw new HostException(
                    "cannot save the split-brain copy of volume " + of.volume().name() + " to " + file + ": "
                            + (free >> 20) + " MiB are free there, and " + ((needed + ROOM_LEFT) >> 20)
                            + " MiB are needed; free up space in " + folder + howToWaive());
        }
    }

    /**
     * Estimates the copy's size from the pieces that have data. The allocated size alone would be too high for a
     * backing file whose space was reserved in advance.
     */
    private long allocated(Exec exec, Call call) throws HostException, IOException {
        long pieces = 0;
        for (long at = Native.nextData(backing.path(), 0); at < backing.volume().bytes(); pieces++) {
            at = Native.nextData(backing.path(), (at / PIECE + 1) * PIECE);
        }
        return Math.min(pieces * PIECE, backing.allocatedBytes(exec, call));
    }

    private void run() {
        try {
            copy();
            if (stopped) {
                throw new IOException("the copy was stopped");
            }
            finish();
        } catch (IOException e) {
            String why = String.valueOf(e.getMessage());
            try {
                Files.deleteIfExists(unfinished());
            } catch (IOException left) {
                why = why + "; remove " + unfinished();
            }
            failure = why;
        }
    }

    private void copy() throws IOException {
        byte[] zeros = new byte[PIECE];
        byte[] bytes = new byte[PIECE];
        try (FileChannel from = FileChannel.open(backing.path(), StandardOpenOption.READ);
                FileChannel to = FileChannel.open(
                        unfinished(),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            Backing.closeToOthers(unfinished());
            long size = backing.volume().bytes();
            int length;
            for (long at = nextPiece(0); at < size && !stopped; at = nextPiece(at + length)) {
                length = (int) Math.min(PIECE, size - at);
                readFully(from, ByteBuffer.wrap(bytes, 0, length), at);
                // Always write the last piece, which sets the file's size.
                if (!Arrays.equals(bytes, 0, length, zeros, 0, length) || at + length == size) {
                    writeFully(to, ByteBuffer.wrap(bytes, 0, length), at);
                }
                copied = at + length;
            }
        }
    }

    /** The offset of the next piece to copy. Holes in a file are skipped, but its last piece is always copied. */
    private long nextPiece(long from) throws IOException {
        long last = backing.volume().bytes() - 1;
        return backing.isDevice() || from > last
                ? from
                : Math.min(last, Native.nextData(backing.path(), from)) / PIECE * PIECE;
    }

    private static void readFully(FileChannel from, ByteBuffer into, long position) throws IOException {
        long at = position;
        while (into.hasRemaining()) {
            int read = from.read(into, at);
            if (read < 0) {
                throw new IOException("unexpected end of file at " + at + " bytes");
            }
            at += read;
        }
    }

    private static void writeFully(FileChannel to, ByteBuffer bytes, long position) throws IOException {
        long at = position;
        while (bytes.hasRemaining()) {
            at += to.write(bytes, at);
        }
    }

    private void finish() throws IOException {
        try (FileChannel made = FileChannel.open(unfinished(), StandardOpenOption.WRITE)) {
            made.force(true);
        }
        // A volume can diverge twice under one claim, and the earlier copy may have writes that this one lacks.
        for (int number = 1; Files.exists(file); number++) {
            Path earlier = folder.resolve(file.getFileName() + "." + number);
            if (!Files.exists(earlier)) {
                Files.move(file, earlier, StandardCopyOption.ATOMIC_MOVE);
            }
        }
        Files.move(unfinished(), file, StandardCopyOption.ATOMIC_MOVE);
        Durable.sync(folder);
    }
}
