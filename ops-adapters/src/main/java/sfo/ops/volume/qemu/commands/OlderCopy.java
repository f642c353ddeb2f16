package sfo.ops.volume.qemu.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.ProgressWatch;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.ScratchSpace;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.state.RecordFile;

/**
 * Lets a replica return to its last consistent state while a resync overwrites it. The daemon saves each block in a
 * qcow2 file before its first change. That file is complete only after the daemon has closed it, so the copy is lost if
 * the daemon exits first. Call with the volume locked.
 */
public record OlderCopy(
        Exec exec, RecordFile file, CoreDaemon core, BackingProtection protection, Backing backing, Path folder) {
    private static final Logger LOG = LoggerFactory.getLogger(OlderCopy.class);
    private static final String FILTER = "older-filter";
    private static final String IMAGE = "older-image";
    private static final Duration RESTORE_LIMIT = Duration.ofHours(12);

    private Path saving() {
        return folder.resolve(file.group + "." + file.volume + ".older");
    }

    /** The path of the closed qcow2 file during a restore. */
    private Path restoring() {
        return folder.resolve(file.group + "." + file.volume + ".older-restoring");
    }

    public boolean exists(Call call) throws HostException {
        return Files.exists(restoring()) || isSaving(call);
    }

    private boolean isSaving(Call call) throws HostException {
        return Files.exists(saving()) && core.running() && core.isOver(FILTER, call);
    }

    public String describe(boolean exists) {
        return space().describeOlderCopy(exists);
    }

    /**
     * Starts saving blocks. Call before the first write of a resync. A failure here does not stop the resync, because
     * the resync is needed to restore redundancy.
     *
     * @param consistent whether the replica is usable now; false when an interrupted resync is being resumed
     */
    void begin(boolean consistent, Call call) throws HostException {
        if (!consistent && !Files.exists(restoring()) && isSaving(call)) {
            return;
        }
        drop(call);
        if (consistent && space().isAmple()) {
            try {
                save(call);
            } catch (HostException | IOException e) {
                LOG.warn("The resync of {} keeps no older state: {}", file, e.getMessage());
                drop(call);
            }
        }
    }

    private void save(Call call) throws HostException, IOException {
        // Drop any point-in-time copy that a drill took. Such a copy is valid only until the mirror link is replaced.
        core.dropInstant(call);
        Files.createDirectories(folder);
        Files.createFile(saving(), PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        exec.need(call, "qemu-img", "create", "-q", "-f", "qcow2", saving().toString(), Long.toString(backing.bytes()));
        Map<String, Object> node = Map.of("driver", "file", "filename", saving().toString());
        core.addNode("qcow2", IMAGE, Map.of("file", node), call);
        core.addFilter(FILTER, IMAGE, Map.of(), call);
    }

    /** Whether the copy must go, to leave room for the agent's journal and the replicas. */
    public boolean isShortOfSpace() {
        return Files.exists(saving()) && space().isExhausted();
    }

    private ScratchSpace space() {
        return new ScratchSpace(folder);
    }

    public void drop(Call call) throws HostException {
        if (Files.exists(saving())) {
            close(call);
        }
        Io.TYPED.run("cannot remove the older state of volume " + file.volume, () -> {
            Files.deleteIfExists(saving());
            if (Files.exists(restoring())) {
                Durable.delete(restoring());
            }
        });
    }

    private void close(Call call) throws HostException {
        if (core.running()) {
            core.dropFilter(FILTER, IMAGE, call);
        }
    }

    /** Writes the saved blocks back. After a crash, calling this again finishes the work. */
    void restore(Call call) throws HostException {
        Io.TYPED.run("cannot close the older state of volume " + file.volume, () -> {
            if (!Files.exists(restoring())) {
                close(call);
                Durable.sync(saving());
                Files.move(saving(), restoring(), StandardCopyOption.ATOMIC_MOVE);
                Durable.sync(folder);
            }
        });
        core.end(call);
        ProgressWatch restore = call.watch();
        Call patient = Call.of(call.tag(), RESTORE_LIMIT).whileProgressing();
        String image = restoring().toString();
        String base = backing.path().toAbsolutePath().toString();
        exec.need(patient, "qemu-img", "rebase", "-u", "-f", "qcow2", "-F", "raw", "-b", base, image);
        protection.write(
                backing, patient, () -> exec.need(patient, "qemu-img", "commit", "-q", "-d", "-f", "qcow2", image));
        restore.onProgress(); // Extend the deadline for the rest of the promotion.
    }
}
