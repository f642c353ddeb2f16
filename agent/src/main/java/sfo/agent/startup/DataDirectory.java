package sfo.agent.startup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.exec.Native;

/**
 * The agent's persistent data directory, checked to be usable and locked for as long as the agent runs. It holds a
 * reserve of disk space and inodes that is released before the disk fills up, so that a rollback can still be recorded.
 * The journal is memory-mapped, and a page that cannot be allocated on disk kills the process.
 */
public final class DataDirectory implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(DataDirectory.class);
    private static final String RESERVE = "reserve";
    private static final String FILES = "reserve.files";
    /** A second reserve. It is freed only for a handover, so a program that fills the disk cannot use it up first. */
    private static final String FOR_HANDOVER = "reserve.handover";

    private static final int HANDOVER_FILES = 8;
    private static final int RESERVE_BYTES = 4 << 20;
    /**
     * The reserve is released when free space falls below this many bytes, which is more than the journal grows between
     * two checks. If another program fills the disk before the next check, the reserve is released at the next start.
     */
    private static final long LEAST_ROOM = 2 << 20;

    /** Twice the number of files that LevelDB creates when it opens and rotates its log, plus a margin. */
    private static final int RESERVE_FILES = 16;

    private static final int LEAST_FILES = 8;
    /** The free space that LevelDB needs to open or rotate its memory-mapped files without crashing the process. */
    private static final long JOURNAL_ROOM = 512 << 10;

    private static final int JOURNAL_FILES = 4;
    private static final long CHECK_INTERVAL_MILLIS = 1000;
    private static final long END_MILLIS = 2000;
    /** A test write is made only once in this many disk checks, because it wakes the disk. */
    private static final int CHECKS_PER_WRITE = 5;

    /**
     * Checked before the lock file is opened, because closing any descriptor of a file drops the process's lock on it.
     */
    private static final Set<Path> HELD_BY_THIS_JVM = ConcurrentHashMap.newKeySet();

    private final Path folder;
    private final FileChannel channel;
    private final FileStore disk;
    private int checkCount;
    private Optional<String> unwritable = Optional.empty();
    private volatile Optional<String> fault = Optional.empty();
    private final ScheduledThreadPoolExecutor watch = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("disk-watch").factory());

    private DataDirectory(Path folder, FileChannel channel, FileStore disk) {
        this.folder = folder;
        this.channel = channel;
        this.disk = disk;
        var _ = watch.scheduleWithFixedDelay(
                this::checkDisk, CHECK_INTERVAL_MILLIS, CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Creates the directory with mode 0700 if it is missing, and locks it.
     *
     * @throws StartRefused if it can't be written, or another agent runs there
     */
    public static DataDirectory open(Path folder) {
        Path lockFile = folder.resolve("agent.lock");
        try {
            make(folder);
            if (!HELD_BY_THIS_JVM.add(folder.toRealPath())) {
                throw alreadyRunning(folder, ProcessHandle.current().pid() + " (this process)");
            }
        } catch (IOException e) {
            throw unusable(folder, e);
        }
        return lock(folder, lockFile);
    }

    /** Creates the directory with mode 0700 if it is missing. */
    static void make(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(
                    folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
    }

    private void checkDisk() {
        Optional<String> full = Optional.empty();
        try {
            freeIfFull(folder, disk);
            full = full(folder, disk);
        } catch (IOException e) {
            log.error("cannot check the free space in {}", folder, e);
        }
        if (checkCount++ % CHECKS_PER_WRITE == 0) {
            unwritable = testWrite();
            reserveAgain();
        }
        Optional<String> now = unwritable.isPresent() ? unwritable : full;
        if (!now.equals(fault)) {
            now.ifPresentOrElse(log::error, () -> log.warn("{} is writable again", folder));
        }
        fault = now;
    }

    /** Recreates the reserve, but only when there is ample space. Otherwise it would soon be released again. */
    private void reserveAgain() {
        try {
            boolean room = hasRoom(folder, disk, 2 * RESERVE_BYTES + LEAST_ROOM, 2 * RESERVE_FILES + LEAST_FILES);
            if (room && !Files.exists(folder.resolve(RESERVE))) {
                makeReserve(folder, disk);
                log.info("{} has free space again; the reserve was recreated", folder);
            } else if (room) {
                makeHandoverReserve(folder);
            }
        } catch (IOException e) {
            log.warn("cannot create the space reserve in {}: {}", folder, e.toString());
        }
    }

    private static void makeHandoverReserve(Path folder) throws IOException {
        Path files = Files.createDirectories(folder.resolve(FOR_HANDOVER));
        for (int i = 0; i < HANDOVER_FILES; i++) {
            Path file = files.resolve(String.valueOf(i));
            if (!Files.exists(file)) {
                Files.write(file, new byte[RESERVE_BYTES / HANDOVER_FILES]);
            }
        }
    }

    /** If the disk is full, frees the reserve for a handover. Completes when {@link #fault} has been updated. */
    public CompletionStage<Void> makeRoom() {
        if (fault.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.runAsync(
                        () -> {
                            try {
                                for (int i = 0; i < HANDOVER_FILES; i++) {
                                    Files.deleteIfExists(
                                            folder.resolve(FOR_HANDOVER).resolve(String.valueOf(i)));
                                }
                            } catch (IOException e) {
                                log.warn("cannot free the reserve for a handover in {}: {}", folder, e.toString());
                            }
                            checkCount = 0;
                            checkDisk();
                        },
                        watch)
                .completeOnTimeout(null, END_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Makes a test write and returns any error. Only a write reveals that the disk has become read-only, and a write by
     * the memory-mapped journal would crash the process.
     */
    private Optional<String> testWrite() {
        try {
            writePid(channel);
            return Optional.empty();
        } catch (ClosedChannelException ending) {
            return unwritable;
        } catch (IOException e) {
            return Optional.of("cannot write to " + folder + " (sfo.data): " + e);
        }
    }

    /** Why the directory was not writable at the last check, a few seconds ago; empty if it was. */
    public Optional<String> fault() {
        return fault;
    }

    /** Frees the reserve; it is made again when there is room. */
    private static void freeIfFull(Path folder, FileStore disk) throws IOException {
        if (!hasRoom(folder, disk, LEAST_ROOM, LEAST_FILES) && free(folder)) {
            log.warn(
                    "the disk of {} is full: released the reserve of {} MiB and {} files; free disk space",
                    folder,
                    RESERVE_BYTES >> 20,
                    RESERVE_FILES);
        }
    }

    private static Optional<String> full(Path folder, FileStore disk) throws IOException {
        return hasRoom(folder, disk, JOURNAL_ROOM, JOURNAL_FILES)
                ? Optional.empty()
                : Optional.of("the disk of " + folder + " (sfo.data) is full: the journal needs " + (JOURNAL_ROOM >> 10)
                        + " KiB and " + JOURNAL_FILES + " files");
    }

    private static boolean hasRoom(Path folder, FileStore disk, long bytes, int files) throws IOException {
        return disk.getUsableSpace() >= bytes && Native.freeFiles(folder).orElse(files) >= files;
    }

    /** @return whether a reserve existed */
    private static boolean free(Path folder) throws IOException {
        boolean freed = Files.deleteIfExists(folder.resolve(RESERVE));
        Path files = folder.resolve(FILES);
        if (Files.isDirectory(files)) {
            try (DirectoryStream<Path> all = Files.newDirectoryStream(files)) {
                for (Path file : all) {
                    freed |= Files.deleteIfExists(file);
                }
            }
        }
        return freed;
    }

    private static DataDirectory lock(Path folder, Path lockFile) {
        FileChannel channel = null;
        try {
            channel = FileChannel.open(
                    lockFile, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            FileLock lock = channel.tryLock();
            if (lock == null) {
                ByteBuffer owner = ByteBuffer.allocate(32);
                channel.read(owner, 0);
                throw alreadyRunning(
                        folder, new String(owner.array(), 0, owner.position(), StandardCharsets.US_ASCII).strip());
            }
            FileStore disk = Files.getFileStore(folder);
            freeIfFull(folder, disk);
            Optional<String> full = full(folder, disk);
            if (full.isPresent()) {
                throw new StartRefused(full.get() + "; free disk space and start the agent again");
            }
            channel.truncate(0);
            writePid(channel);
            makeReserve(folder, disk);
            return new DataDirectory(folder, channel, disk);
        } catch (IOException e) {
            release(folder, channel);
            throw unusable(folder, e);
        } catch (StartRefused e) {
            release(folder, channel);
            throw e;
        }
    }

    private static void makeReserve(Path folder, FileStore disk) throws IOException {
        Path reserve = folder.resolve(RESERVE);
        if (Files.exists(reserve) && Files.size(reserve) == RESERVE_BYTES) {
            return;
        }
        if (!hasRoom(folder, disk, RESERVE_BYTES + LEAST_ROOM, RESERVE_FILES + LEAST_FILES)) {
            // The agent must start even on a full disk, to finish open operations.
            free(folder);
            log.error(
                    "not enough space for a reserve of {} MiB and {} files in {}; free disk space",
                    RESERVE_BYTES >> 20,
                    RESERVE_FILES,
                    folder);
            return;
        }
        Path files = Files.createDirectories(folder.resolve(FILES));
        for (int i = 0; i < RESERVE_FILES; i++) {
            Files.write(files.resolve(String.valueOf(i)), new byte[0]);
        }
        try (FileChannel out = FileChannel.open(
                reserve, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            // Write real data, because a sparse file reserves no space.
            ByteBuffer filled = ByteBuffer.allocate(1 << 16);
            for (int written = 0; written < RESERVE_BYTES; ) {
                written += out.write(filled.rewind());
            }
            out.force(true);
        }
    }

    private static void writePid(FileChannel channel) throws IOException {
        byte[] pid = (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII);
        channel.write(ByteBuffer.wrap(pid), 0);
    }

    private static void release(Path folder, @Nullable FileChannel channel) {
        try {
            HELD_BY_THIS_JVM.remove(folder.toRealPath());
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            log.warn("failed to release the lock on {}", folder, e);
        }
    }

    private static StartRefused alreadyRunning(Path folder, String pid) {
        return new StartRefused("another agent is running in " + folder + " with pid " + pid
                + "; stop that agent first, or set sfo.data to another directory");
    }

    static StartRefused unusable(Path folder, IOException e) {
        return new StartRefused(
                "cannot write to " + folder + " (sfo.data): " + e
                        + "; make the directory writable for this user, free disk space, or choose another directory",
                e);
    }

    /** Stops the disk checks and releases the lock. A check on a hung disk may outlive this call. */
    @Override
    public void close() {
        watch.shutdown();
        try {
            if (!watch.awaitTermination(END_MILLIS, TimeUnit.MILLISECONDS)) {
                log.warn("the disk of {} did not respond within {} ms", folder, END_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        release(folder, channel);
    }
}
