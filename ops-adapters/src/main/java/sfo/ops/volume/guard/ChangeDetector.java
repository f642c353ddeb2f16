package sfo.ops.volume.guard;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.StateFiles;

/**
 * Detects writes to a backing that bypass its mirror, and stores the resulting {@link Trust} beside the volume's
 * record. While the mirror writes, a process watches for other writers. While the mirror is stopped, the backing must
 * match its {@link Stamp}.
 */
public final class ChangeDetector {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeDetector.class);
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    /** The time limit for taking a stamp. If it is exceeded, the disk is compared with its replica instead. */
    private static final Duration STAMPING = Duration.ofSeconds(5);

    private final Exec exec;
    private final Path stampFile;
    private final MarkerFile changed;
    private final MarkerFile unverified;
    private final GuardProcess watcher;

    /** @param run the directory for the watcher's pid file */
    public ChangeDetector(Exec exec, RecordFile record, Path run) {
        this.exec = exec;
        stampFile = record.sibling("stamp").toAbsolutePath();
        changed = new MarkerFile(
                record.sibling("changed-outside").toAbsolutePath(), "Another program wrote to this volume's backing.");
        unverified = new MarkerFile(record.sibling("unverified"), "This volume's backing was unprotected for a time.");
        watcher = new GuardProcess(exec, "watch", run);
    }

    /** The current trust level. May be called on any thread. */
    public Trust trust() {
        if (Files.exists(changed.file())) {
            return Trust.CHANGED;
        }
        return unverified.isSet() ? Trust.UNVERIFIED : Trust.UNCHANGED;
    }

    /** Lowers the trust to this level, unless it is already lower. */
    public void lowerTo(Trust trust) throws HostException {
        if (trust == Trust.CHANGED) {
            changed.set();
        } else if (trust == Trust.UNVERIFIED) {
            unverified.set();
        }
    }

    /** Trusts the backing again. Call only after recording that the whole backing will be compared or copied. */
    public void reset() throws HostException {
        changed.clear();
        unverified.clear();
    }

    /**
     * Whether a stamp is stored. False for a volume that has been used only by earlier releases, which stored no
     * stamps.
     */
    public boolean hasHistory() {
        return Files.exists(stampFile);
    }

    /** Compares the backing with its stamp. The mirror must not have the backing open. */
    public void inspect(Path backing, Call call) throws HostException {
        GuardProcess.waitWhile(this::isWatching, call.atMost(STAMPING));
        watcher.stop();
        lowerTo(compare(backing, Stamp::since, call));
    }

    /**
     * Like {@link #inspect}, for a mirror that may have written after the stamp was taken. A mismatch then proves nothing, and
     * only a write since the boot counts as a change.
     */
    public void inspectLeniently(Path backing, Call call) throws HostException {
        lowerTo(compare(backing, Stamp::sinceLeniently, call));
    }

    private Trust compare(Path backing, BiFunction<Stamp, String, Trust> rule, Call call) {
        try {
            return rule.apply(Stamp.parse(takeStamp(backing, call)).orElseThrow(), read(stampFile));
        } catch (HostException e) {
            LOG.warn("Cannot check {} for changes, so it will be compared: {}", backing, e.getMessage());
            return Trust.UNVERIFIED;
        }
    }

    /** Stores a stamp. The mirror must not write again before {@link #unseal}. */
    public void seal(Path backing, Call call) throws HostException {
        store(takeStamp(backing, call));
    }

    /** Invalidates the stamp. Call before the mirror can write. */
    public void unseal() throws HostException {
        store(read(BOOT_ID));
    }

    /**
     * Watches for writes by any process except {@code writer}, and stores a stamp of the backing when {@code writer}
     * exits.
     */
    public void watch(Path backing, long writer, Call call) throws HostException {
        watcher.start(backing, List.of(Long.toString(writer), changed.file().toString(), stampFile.toString()), call);
    }

    public boolean isWatching() {
        return watcher.pid().isPresent();
    }

    /** Why the watcher cannot detect other writers; empty if it works. */
    public String watcherProblem() {
        return watcher.log();
    }

    public void stopWatching() throws HostException {
        watcher.stop();
    }

    public void forget() throws HostException {
        watcher.stop();
        Io.TERSE.run("cannot remove " + stampFile, () -> {
            Durable.delete(stampFile);
            // A watcher that was killed may have left this temporary file.
            Files.deleteIfExists(Path.of(stampFile + ".tmp"));
        });
        reset();
    }

    private String takeStamp(Path backing, Call call) throws HostException {
        String line = exec.need(call.atMost(STAMPING), Bundled.BACKING_GUARD.path(), "stamp", backing.toString())
                .strip();
        if (Stamp.parse(line).isEmpty()) {
            throw new HostException("backing-guard printed \"" + line + "\"; expected the stamp of " + backing);
        }
        return line;
    }

    private void store(String line) throws HostException {
        Io.TERSE.run("cannot write " + stampFile, () -> {
            if (!read(stampFile).equals(line)) {
                Durable.write(stampFile, (line + "\n").getBytes(StandardCharsets.US_ASCII));
            }
        });
    }

    private static String read(Path file) throws HostException {
        return String.join(" ", StateFiles.read(file).orElse("").lines().toList())
                .strip();
    }
}
