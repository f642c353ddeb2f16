package sfo.ops.volume.qemu.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.volume.disk.BlockErrorLog;

/**
 * Collects the requests that failed on a core daemon's disk. QEMU has no error counter for an NBD export, so this reads
 * two logs. The daemon's log has the failed requests of clients that are QEMU processes. The kernel's log has the
 * failed requests of the kernel's NBD client and of most disks.
 */
public final class FailedRequests {
    /** The trace events for error replies. It is a pattern because their names differ between versions of QEMU. */
    public static final String TRACE = "nbd_co_send_*_error";

    /** Shell patterns for the lines that must stay when the log is shortened, because the agent may not have read them. */
    public static final List<String> EVIDENCE = List.of(
            "*nbd_co_send_*'writing to file failed'*",
            "*nbd_co_send_*'flush failed'*",
            "*reading from file failed: [!P]*",
            "*holding error * of a read*",
            "*holding error * of a write*");

    private static final Pattern WRITE =
            Pattern.compile("nbd_co_send_\\w+_error .*error = (\\d+) .*'(?:writing to file|flush) failed'");
    /**
     * Matches a failed read. "Permission denied" is excluded, because an abandoned snapshot reports it even on a
     * healthy disk.
     */
    private static final Pattern READ = Pattern.compile("reading from file failed: (?!Permission denied)(.+)\n");
    /** Matches an error that {@link ErrorHold} is holding, which the kernel never sees and so cannot log. */
    private static final Pattern HELD = Pattern.compile("holding error (\\d+) of a (read|write)\n");

    /**
     * The descriptions of NBD errors. NBD sends EINVAL for any error that it has no number for, such as a medium error.
     */
    private static final Map<String, String> CAUSES =
            Map.of("1", "not permitted", "5", "I/O error", "22", "device error", "28", "no space left");

    private static final int MOST_BYTES = 1 << 20;

    public record Request(boolean write, String cause) {}

    private final Path log;
    private final BlockErrorLog kernel = new BlockErrorLog();
    private final Set<Request> reported = ConcurrentHashMap.newKeySet();
    private Optional<Path> lastClient = Optional.empty();
    private long position;
    private boolean droppedRead;
    private OptionalLong connectedTo = OptionalLong.empty();

    /** @param log the daemon's output */
    public FailedRequests(Path log) {
        this.log = log;
    }

    /**
     * Records a job's read error. Write errors are ignored, because every job reads the local disk and writes to the
     * replica.
     */
    public void onEvent(JsonNode event) {
        if (event.path("event").asText().equals("BLOCK_JOB_ERROR")
                && event.at("/data/operation").asText().equals("read")) {
            reported.add(new Request(false, "a resync could not read it"));
        }
    }

    /**
     * Returns the failures since the last call.
     *
     * @param client the kernel's NBD device, while it is connected to the daemon
     */
    public synchronized List<Request> take(Path disk, long bytes, OptionalLong daemon, Optional<Path> client)
            throws HostException {
        if (!daemon.equals(connectedTo)) {
            position = 0;
        }
        parse(readOutput());
        List<BlockErrorLog.Entry> logged = kernel.read();
        // Ignore a device that was just attached or detached, because attaching and detaching make requests fail even
        // on a healthy disk.
        Optional<Path> steady = client.filter(device -> daemon.equals(connectedTo) && client.equals(lastClient));
        lastClient = client;
        connectedTo = daemon;
        Set<Request> found = new LinkedHashSet<>();
        logged.stream()
                .filter(entry -> entry.isOn(disk, bytes)
                        || steady.filter(device -> entry.isOn(device, bytes)).isPresent())
                .forEach(entry -> found.add(new Request(entry.write(), entry.text())));
        found.addAll(reported);
        reported.removeAll(found);
        return List.copyOf(found);
    }

    /** Whether failures are known that {@link #take} has not returned yet. */
    public boolean hasPending() {
        return !reported.isEmpty();
    }

    /** Whether the daemon has dropped a client because of a failed read since the last call. */
    public synchronized boolean takeDroppedRead() throws HostException {
        parse(readOutput());
        boolean dropped = droppedRead;
        droppedRead = false;
        return dropped;
    }

    private void parse(String output) {
        HELD.matcher(output)
                .results()
                .forEach(line -> reported.add(new Request(
                        line.group(2).equals("write"), CAUSES.get(line.group(1)) + " on a " + line.group(2))));
        WRITE.matcher(output)
                .results()
                .flatMap(line -> Stream.ofNullable(CAUSES.get(line.group(1))))
                .forEach(cause -> reported.add(new Request(true, cause + " on a write")));
        READ.matcher(output).results().forEach(line -> {
            reported.add(new Request(false, line.group(1) + " on a read"));
            droppedRead = true;
        });
    }

    /**
     * Reads the daemon's new output. Truncates the log if it contains errors, so that it does not fill the run
     * directory and the next agent does not count the errors again.
     */
    private String readOutput() throws HostException {
        try (FileChannel file = FileChannel.open(log, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            position = file.size() < position ? 0 : position;
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(MOST_BYTES, file.size() - position));
            file.read(bytes, position);
            String text = StandardCharsets.ISO_8859_1.decode(bytes.flip()).toString();
            position += text.lastIndexOf('\n') + 1;
            if ((text.contains("nbd_co_send_")
                            || HELD.matcher(text).find()
                            || READ.matcher(text).find())
                    && (text.endsWith("\n") || text.length() == MOST_BYTES)) {
                file.truncate(0);
                position = 0;
            }
            return text;
        } catch (NoSuchFileException neverStarted) {
            return "";
        } catch (IOException e) {
            throw new HostException("cannot read " + log + ": " + e.getMessage(), e);
        }
    }
}
