package sfo.ops.volume.qemu.facts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskContent;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.json.Json;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Prevents the built-in mirror from writing to, or serving, a disk that does not belong to the volume. Call with the
 * volume locked.
 */
public record BackingGuard(
        Exec exec,
        RecordFile file,
        CoreDaemon core,
        Path folder,
        AtomicReference<Optional<DiskProbe>> failedDisk,
        Backing backing) {

    /** Throws if the backing holds data. */
    public void needEmpty(Call call) throws HostException {
        String found = "";
        if (backing.isDevice()) {
            found = backing.signatures(exec, call);
        } else if (backing.hasData()) {
            found = "the file already exists";
        }
        if (!found.isEmpty()) {
            throw new HostException(backing.path() + " is not empty (" + found + "); to erase it, add --wipe;"
                    + " to create a volume from its data, add --keep-data on the appliance that has the data");
        }
        Optional<String> data = backing.isDevice() ? new DiskSamples(backing).data(call) : Optional.empty();
        if (data.isPresent()) {
            throw new HostException(backing.path() + " is not empty (" + data.get() + "); to erase it, add --wipe");
        }
    }

    /** Stores the backing's current identity. */
    public void record(Call call) throws HostException {
        needOpenByDaemon();
        Io.TERSE.run(
                "cannot write " + identityFile(),
                () -> Durable.write(identityFile(), Json.bytes(BackingIdentity.of(exec, backing, call))));
    }

    public void forget() throws HostException {
        Io.TERSE.run("cannot remove " + identityFile(), () -> Durable.delete(identityFile()));
    }

    /** Why the backing must not be used; empty if it is the volume's own. */
    public Optional<String> fault(Call call) {
        try {
            verify(call);
            return Optional.empty();
        } catch (HostException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Throws unless the backing is the volume's own. Records the backing's identity if none is stored yet. */
    public void verify(Call call) throws HostException {
        Sync sync = file.need().sync();
        needRecovered();
        needPresent();
        boolean open = core.running();
        if (!Files.exists(identityFile())) {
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
                throw new HostException(backing.path() + " is not the disk of volume " + file.volume + ": expected "
                        + expected.describe() + ", found " + found.describe()
                        + (!found.content().isEmpty() && expected.content().equals(found.content())
                                ? ". If it is an up-to-date copy, remove " + identityFile()
                                : ""));
            }
        }
    }

    /**
     * As {@link #verify}, before a primary may write to the backing. A new device must still be blank, because a spare's
     * may have waited for months, and not every device has an ID.
     */
    public void verifyTarget(Call call) throws HostException {
        verify(call);
        if (file.need().sync() == Sync.NEW
                && backing.isDevice()
                && recorded().content().isEmpty()) {
            Optional<String> data = new DiskSamples(backing).data(call);
            if (data.isPresent()) {
                throw new HostException(
                        backing.path() + " was blank when it was given to volume " + file.volume + ", but now holds "
                                + data.get()
                                + ". Check the path with lsblk. To erase the disk, run: blkdiscard --force --zeroout "
                                + backing.path());
            }
        }
    }

    /** Throws unless the backing holds a file system or pool that an agent created. Only reads. */
    public void needVolume(Call call) throws HostException {
        needPresent();
        Volume volume = backing.volume();
        DiskContent found = content(call);
        boolean ours = volume.hasPool()
                ? found.suits(file.group, volume)
                : !found.isBlank()
                        && FileSystems.hasStateDirectory(
                                exec, backing.path(), volume.fileSystem(), folder.resolve("probe"), call);
        if (!ours) {
            throw new HostException(backing.path() + " is not the disk of volume " + file.volume + ": it holds "
                    + found.describe() + ", which no agent created");
        }
    }

    /** Throws while the disk still hangs, because the other checks would block on it. */
    private void needRecovered() throws HostException {
        Optional<DiskProbe> failed = Objects.requireNonNull(failedDisk.get())
                .filter(disk -> disk.path().equals(backing.path()));
        if (failed.isPresent()) {
            Optional<Fault> fault = failed.get().inspect(file.need().volume());
            if (fault.isEmpty()) {
                fault = failed.get().read(backing.volume());
            }
            if (fault.isPresent()) {
                throw new HostException(fault.get().text());
            }
        }
        failedDisk.set(Optional.empty());
    }

    private boolean isBlank(Call call) throws HostException {
        return content(call).isBlank() && new DiskSamples(backing).data(call).isEmpty();
    }

    private DiskContent content(Call call) throws HostException {
        return DiskContent.read(exec, backing.path(), backing.volume(), call);
    }

    private void needPresent() throws HostException {
        if (!Files.exists(backing.path())) {
            throw new HostException(
                    "the backing storage of volume " + file.volume + ", " + backing.path() + ", does not exist");
        }
        backing.needLargeEnough();
    }

    private void needOpenByDaemon() throws HostException {
        if (!isOpenByDaemon() && core.running()) {
            throw new HostException(backing.path() + " is no longer the disk that volume " + file.volume + " has open");
        }
    }

    public boolean isOpenByDaemon() throws HostException {
        OptionalLong pid = core.pid();
        String failure = "cannot list the open files of volume " + file.volume;
        return pid.isPresent()
                && Io.TERSE.list(failure, Path.of("/proc/" + pid.getAsLong() + "/fd"), "*").stream()
                        .anyMatch(this::isBacking);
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
            return Json.read(Files.readString(identityFile()), BackingIdentity.class);
        } catch (IOException | UncheckedIOException e) {
            throw new HostException(
                    "cannot read " + identityFile() + ": " + e.getMessage()
                            + "; remove it to have the disk identified again",
                    e);
        }
    }

    private Path identityFile() {
        return file.sibling("identity");
    }
}
