package sfo.ops.volume.qemu;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskContent;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.fs.FileSystems;
import sfo.protocol.json.Json;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Prevents the built-in mirror from writing to, or serving, a disk that does not belong to the volume. Call with the
 * {@link QemuVolume} locked.
 */
final class BackingGuard {
    private final Exec exec;
    private final QemuVolume side;
    private final Backing backing;
    private final Path file;

    BackingGuard(Exec exec, QemuVolume side, Backing backing, Path file) {
        this.exec = exec;
        this.side = side;
        this.backing = backing;
        this.file = file;
    }

    /** Throws if the backing holds data. */
    void needEmpty(Call call) throws HostException {
        String found = "";
        if (backing.isDevice()) {
            found = backing.signatures(exec, call);
        } else if (backing.hasData()) {
            found = "the file already exists";
        }
        if (!found.isEmpty()) {
            throw new HostException(path() + " is not empty (" + found + "); to erase it, add --wipe;"
                    + " to create a volume from its data, add --keep-data on the appliance that has the data");
        }
        Optional<String> data = backing.isDevice() ? new DiskSamples(backing).data(call) : Optional.empty();
        if (data.isPresent()) {
            throw new HostException(path() + " is not empty (" + data.get() + "); to erase it, add --wipe");
        }
    }

    void wipe(Call call) throws HostException {
        if (backing.isDevice()) {
            backing.wipeSignatures(exec, call);
            new DiskSamples(backing).eraseFrom(0, call);
        } else if (backing.hasData()) {
            try (FileChannel channel = FileChannel.open(backing.path(), StandardOpenOption.WRITE)) {
                channel.truncate(0);
            } catch (IOException e) {
                throw new HostException("cannot erase " + path() + ": " + e.getMessage(), e);
            }
        }
    }

    /** Stores the backing's current identity. */
    void record(Call call) throws HostException {
        needOpenByDaemon();
        try {
            Durable.write(file, Json.bytes(BackingIdentity.of(exec, backing, call)));
        } catch (IOException e) {
            throw new HostException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    void forget() throws HostException {
        try {
            Durable.delete(file);
        } catch (IOException e) {
            throw new HostException("cannot remove " + file + ": " + e.getMessage(), e);
        }
    }

    /** Why the backing must not be used; empty if it is the volume's own. */
    Optional<String> fault(Call call) {
        try {
            verify(call);
            return Optional.empty();
        } catch (HostException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Throws unless the backing is the volume's own. Records the backing's identity if none is stored yet. */
    void verify(Call call) throws HostException {
        Sync sync = side.needRecord().sync();
        needRecovered();
        needPresent();
        boolean open = side.coreDaemon.running();
        if (!Files.exists(file)) {
            if (!open && !((sync == Sync.NEW || sync == Sync.INCONSISTENT) && isBlank(call))) {
                needVolume(call);
            }
            record(call);
        } else if (open) {
            // This check is enough, because the backing's identity was verified before the daemon opened it.
            needOpenByDaemon();
            if (sync == Sync.REPLICATING && recorded().content().isEmpty()) {
                // Record the identity again, because blkid recognizes a new pool only after several transactions.
                record(call);
            }
        } else {
            BackingIdentity expected = recorded();
            BackingIdentity found = BackingIdentity.of(exec, backing, call);
            if (!expected.matches(found, sync != Sync.NEW)) {
                throw new HostException(path() + " is not the disk of volume " + side.name + ": expected "
                        + expected.describe() + ", found " + found.describe()
                        + (!found.content().isEmpty() && expected.content().equals(found.content())
                                ? ". If it is an up-to-date copy, remove " + file
                                : ""));
            }
        }
    }

    /**
     * As {@link #verify}, before a primary may write to the backing. A new device must still be blank, because a spare's
     * may have waited for months, and not every device has an ID.
     */
    void verifyTarget(Call call) throws HostException {
        verify(call);
        if (side.needRecord().sync() == Sync.NEW
                && backing.isDevice()
                && recorded().content().isEmpty()) {
            Optional<String> data = new DiskSamples(backing).data(call);
            if (data.isPresent()) {
                throw new HostException(
                        path() + " was blank when it was given to volume " + side.name + ", but now holds "
                                + data.get()
                                + ". Check the path with lsblk. To erase the disk, run: blkdiscard --force --zeroout "
                                + path());
            }
        }
    }

    /** Throws unless the backing holds a file system or pool that an agent created. Only reads. */
    void needVolume(Call call) throws HostException {
        needPresent();
        Volume volume = backing.volume();
        DiskContent found = content(call);
        boolean ours = volume.hasPool()
                ? found.suits(side.group, volume)
                : !found.isBlank()
                        && FileSystems.hasStateDirectory(
                                exec,
                                backing.path(),
                                volume.fileSystem(),
                                side.folder().resolve("probe"),
                                call);
        if (!ours) {
            throw new HostException(path() + " is not the disk of volume " + side.name + ": it holds "
                    + found.describe() + ", which no agent created");
        }
    }

    /** Throws while the disk still hangs, because the other checks would block on it. */
    private void needRecovered() throws HostException {
        Optional<DiskProbe> failed =
                side.failedDisk().filter(disk -> disk.path().equals(backing.path()));
        if (failed.isPresent()) {
            Optional<Fault> fault = failed.get().inspect(side.needRecord().volume());
            if (fault.isEmpty()) {
                fault = failed.get().read(backing.volume());
            }
            if (fault.isPresent()) {
                throw new HostException(fault.get().text());
            }
        }
        side.failedDisk(Optional.empty());
    }

    private boolean isBlank(Call call) throws HostException {
        return content(call).isBlank() && new DiskSamples(backing).data(call).isEmpty();
    }

    private DiskContent content(Call call) throws HostException {
        return DiskContent.read(exec, backing.path(), backing.volume(), call);
    }

    private void needPresent() throws HostException {
        if (!Files.exists(backing.path())) {
            throw new HostException("the backing storage of volume " + side.name + ", " + path() + ", does not exist");
        }
        backing.needLargeEnough();
    }

    private void needOpenByDaemon() throws HostException {
        if (!isOpenByDaemon() && side.coreDaemon.running()) {
            throw new HostException(path() + " is no longer the disk that volume " + side.name + " has open");
        }
    }

    boolean isOpenByDaemon() throws HostException {
        OptionalLong pid = side.coreDaemon.pid();
        if (pid.isEmpty()) {
            return false;
        }
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid.getAsLong() + "/fd"))) {
            return descriptors.anyMatch(this::isBacking);
        } catch (IOException e) {
            throw new HostException("cannot list the open files of volume " + side.name + ": " + e.getMessage(), e);
        }
    }

    private boolean isBacking(Path descriptor) {
        try {
            return Files.isSameFile(descriptor, backing.path());
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }

    private BackingIdentity recorded() throws HostException {
        try {
            return Json.read(Files.readString(file), BackingIdentity.class);
        } catch (IOException | UncheckedIOException e) {
            throw new HostException(
                    "cannot read " + file + ": " + e.getMessage() + "; remove it to have the disk identified again", e);
        }
    }

    private String path() {
        return backing.path().toString();
    }
}
