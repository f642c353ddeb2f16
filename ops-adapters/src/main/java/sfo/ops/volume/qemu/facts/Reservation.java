package sfo.ops.volume.qemu.facts;

import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/**
 * Reserves space for a backing file on the file system that holds it. A reserved file stays fully allocated, even where
 * the volume writes zeros.
 *
 * @param marker a file that exists while the whole backing file is reserved
 */
public record Reservation(Exec exec, Backing backing, Path marker) {
    /**
     * The file systems on which space can be reserved. Others are either memory-backed or copy-on-write, and
     * copy-on-write defeats a reservation.
     */
    private static final Set<String> FILE_SYSTEMS = Set.of("ext4", "xfs");

    private static final long LEAST_LEFT = 16L << 20;
    private static final long FULL = 1L << 20;

    public boolean isHeld() {
        return Files.exists(marker);
    }

    /** Reserves the volume's size if a tenth of the file system stays free. Otherwise the file is sparse. */
    public void make(Call call) throws HostException {
        Io.TYPED.run("cannot reserve the space of " + backing.path(), () -> {
            boolean possible = false;
            if (Files.isRegularFile(backing.path())) {
                FileStore store = Files.getFileStore(backing.path());
                long left = store.getUsableSpace() - unallocated(call);
                possible =
                        FILE_SYSTEMS.contains(store.type()) && left >= Math.max(LEAST_LEFT, store.getTotalSpace() / 10);
            }
            String bytes = Long.toString(backing.volume().bytes());
            String path = backing.path().toString();
            if (possible
                    && exec.run(call, "fallocate", "--length", bytes, "--", path)
                            .ok()) {
                // Drop the file's cached pages, because they make unwritten blocks look like data.
                exec.need(call, Bundled.DISK_IO.path(), "forget", path);
                Durable.write(marker, new byte[0]);
            } else {
                forget();
            }
        });
    }

    public void forget() throws HostException {
        Io.TYPED.run("cannot remove " + marker, () -> Files.deleteIfExists(marker));
    }

    /** Whether a write to an unused part of the volume would fail now. */
    public boolean isExhausted(Call call) throws HostException {
        return isSparse() && free() < FULL && unallocated(call) > 0;
    }

    public Optional<Reason> finding(String appliance, Call call) throws HostException {
        long missing = isSparse() ? unallocated(call) - free() : 0;
        return missing <= 0
                ? Optional.empty()
                : Optional.of(ReasonCode.SPACE_NOT_RESERVED.warns(
                        backing.path() + " on " + appliance + " is sparse, and its file system is "
                                + ((missing >> 20) + 1) + " MiB too small to hold all of volume "
                                + backing.volume().name(),
                        "free that much space there; writes fail when it runs out"));
    }

    private boolean isSparse() {
        return !isHeld() && Files.isRegularFile(backing.path());
    }

    /** The free space, including the blocks reserved for root, because the daemon runs as root. */
    private long free() {
        return backing.path().toFile().getFreeSpace();
    }

    private long unallocated(Call call) throws HostException {
        return Math.max(0, backing.volume().bytes() - backing.allocatedBytes(exec, call));
    }
}
