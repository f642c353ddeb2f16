package sfo.ops.volume;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.exec.ProcFs;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Volume;

/** Tests the device or file below one volume. It reads in a child process, because a hung disk would block the agent. */
public final class DiskProbe {
    private static final Duration READ_WAIT = Duration.ofSeconds(2);
    /**
     * The time limit of a read. It is long because a hung read cannot be killed, and starting another would not help.
     */
    private static final Duration READ_LIMIT = Duration.ofMinutes(10);

    private final Exec exec;
    private final Path path;
    private final Probe<String> read = new Probe<>("");
    private final Probe<String> flush = new Probe<>("");
    private Optional<BlockStat> previous = Optional.empty();

    public DiskProbe(Exec exec, Path path) {
        this.exec = exec;
        this.path = path;
    }

    public Path path() {
        return path;
    }

    /** Creates a fault for this disk. Its message is "disk X of volume Y", followed by {@code problem}. */
    public Fault fault(Volume volume, String problem, boolean hangs) {
        return new Fault(
                Fault.Kind.DISK, volume.name(), hangs, "disk " + path + " of volume " + volume.name() + " " + problem);
    }

    /** Returns a fault that can be detected without waking the disk. */
    public Optional<Fault> inspect(Volume volume) {
        try {
            if (!Files.exists(path)) {
                return Optional.of(fault(volume, "is missing", false));
            }
            Optional<Path> device = BlockStat.directory(path);
            if (!Files.isWritable(path)
                    || (device.isPresent() && number(device.get().resolve("ro")) != 0)) {
                return Optional.of(fault(volume, "is read-only", false));
            }
            long bytes = bytes();
            return bytes < volume.bytes()
                    ? Optional.of(
                            fault(volume, "fails writes: it has " + bytes + " of " + volume.bytes() + " bytes", false))
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.of(fault(volume, "cannot be inspected: " + e, false));
        }
    }

    private long bytes() throws IOException {
        if (Files.isRegularFile(path)) {
            return Files.size(path);
        }
        Optional<Path> device = BlockStat.directory(path);
        return device.isPresent() ? 512 * number(device.get().resolve("size")) : 0;
    }

    public boolean isShort(Volume volume) {
        try {
            return bytes() < volume.bytes();
        } catch (IOException gone) {
            return true;
        }
    }

    public boolean isOpenIn(long pid) {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            Path real = path.toRealPath();
            return descriptors.map(ProcFs::target).anyMatch(real::equals);
        } catch (IOException | UncheckedIOException gone) {
            return false;
        }
    }

    public boolean isShortFile(Volume volume) {
        return Files.isRegularFile(path) && isShort(volume);
    }

    private static long number(Path file) throws IOException {
        return Long.parseLong(Files.readString(file).strip());
    }

    /** Reads the first block, bypassing the page cache. */
    public Optional<Fault> read(Volume volume) throws HostException {
        startRead();
        return outcome(volume, read, "reads", READ_WAIT);
    }

    /** Starts a read in the background. If it hangs, {@link #read} waits that much less. */
    public void startRead() {
        read.start(Duration.ZERO, () -> error("read", "0", "4096"));
    }

    /** Like {@link #read}, but also flushes, because a hung disk may still answer reads from its own cache. */
    public Optional<Fault> readAndFlush(Volume volume, Duration flushWait) throws HostException {
        Optional<Fault> fault = read(volume);
        if (fault.isPresent()) {
            return fault;
        }
        flush.start(Duration.ZERO, () -> error("flush"));
        return outcome(volume, flush, "writes", flushWait);
    }

    private Optional<Fault> outcome(Volume volume, Probe<String> probe, String requests, Duration wait)
            throws HostException {
        probe.await(wait);
        if (probe.runningSince().isPresent()) {
            return Optional.of(fault(volume, "does not complete " + requests, true));
        }
        return Optional.of(probe.result())
                .filter(error -> !error.isEmpty())
                .map(error -> fault(volume, "fails " + requests + ": " + error, false));
    }

    private String error(String verb, String... range) {
        try {
            List<String> argv = new ArrayList<>(List.of(Bundled.DISK_IO.path(), verb, path.toString()));
            argv.addAll(List.of(range));
            Exec.Output output = exec.run(Call.within(READ_LIMIT), argv, "");
            return output.ok() ? "" : cause(output);
        } catch (HostException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Extracts the system error text from the end of a command's error message. */
    public static String cause(Exec.Output failed) {
        String line = failed.err().lines().findFirst().orElse("exit status " + failed.exit());
        return line.substring(line.lastIndexOf(": ") + 1).strip();
    }

    /** Whether the device has completed a request since the last call. The first call returns true. */
    public synchronized boolean hasProgressed() {
        BlockStat current = BlockStat.directory(path).flatMap(BlockStat::read).orElse(BlockStat.NONE);
        boolean progressed = previous.map(current::hasCompletedSince).orElse(true);
        previous = Optional.of(current);
        return progressed;
    }
}
