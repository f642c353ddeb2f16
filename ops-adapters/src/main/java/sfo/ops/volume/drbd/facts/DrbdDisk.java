package sfo.ops.volume.drbd.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskContent;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.disk.DeviceId;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.drbd.kernel.DrbdSuperblock;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Action.Use;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.model.Volume;

/**
 * Guards the backing device of a DRBD resource. DRBD itself attaches any disk that has valid metadata, including
 * another resource's, and any disk at all if the metadata is external. The disk is identified by the UUID of its
 * file system or, until it has one, by its {@link DeviceId}.
 */
public record DrbdDisk(Exec exec, Drbdadm drbdadm, DrbdFiles files, RecordFile file, DiskIdFile identity) {
    /** The time limit for reading the metadata, which allows for a disk that has to spin up. */
    private static final Duration READ_LIMIT = Duration.ofSeconds(40);

    /** Records the identity if there is none. Call only while the disk is known to hold the volume. */
    public void learn(Volume volume, Call call) throws HostException {
        if (identity.read().isEmpty()) {
            DiskContent found = DiskContent.read(exec, device(volume, call), volume, call);
            if (found.suits(file.group, volume) && !found.uuid().isEmpty()) {
                identity.write(new DiskIdFile.Id(found.uuid(), ""));
                StateFiles.delete(deviceIdFile());
            }
        }
    }

    /** Records the device ID unless the UUID is known. Call when the disk is assigned to the volume. */
    public void learnDevice(Volume volume, Call call) throws HostException {
        if (identity.read().isEmpty()) {
            StateFiles.write(deviceIdFile(), deviceId(device(volume, call)));
        }
    }

    public void requireSame(Volume volume, Call call) throws HostException {
        boolean hasUuid = identity.read().isPresent();
        if (!hasUuid && recordedDeviceId().isEmpty()) {
            return;
        }
        Path device = device(volume, call);
        Optional<String> mismatch = mismatch(device, volume, call);
        if (mismatch.isPresent()) {
            String resource = Drbdadm.resource(volume);
            String remedy = volume.managedDrbd().isPresent()
                    ? ""
                    : ". Run drbdadm down " + resource
                            + " and put the right disk's /dev/disk/by-id path in the resource's configuration. If the disk"
                            + " was replaced on purpose, run: drbdadm create-md " + resource + " && rm "
                            + (hasUuid ? identity.path() : deviceIdFile());
            throw new HostException(
                    device + " is not the disk of volume " + file.name() + ": " + mismatch.get() + remedy);
        }
    }

    /** Whether {@code device} has the recorded identity, or none is recorded. */
    public boolean isSame(Path device, Volume volume, Call call) throws HostException {
        return mismatch(device, volume, call).isEmpty();
    }

    private Optional<String> mismatch(Path device, Volume volume, Call call) throws HostException {
        Optional<String> uuid = identity.read().map(DiskIdFile.Id::uuid);
        if (uuid.isPresent()) {
            DiskContent found = DiskContent.read(exec, device, volume, call);
            return uuid.filter(expected -> !expected.equals(found.uuid()))
                    .map(expected -> "found " + found.describe() + ", expected UUID " + expected);
        }
        String found = deviceId(device);
        return recordedDeviceId()
                .filter(expected -> !expected.equals(found))
                .map(expected -> "found " + (found.isEmpty() ? "no device ID" : found) + ", expected " + expected);
    }

    private Optional<String> recordedDeviceId() throws HostException {
        return StateFiles.read(deviceIdFile()).filter(id -> !id.isEmpty());
    }

    /** The ID in printable ASCII, so that it is read back unchanged. */
    private static String deviceId(Path device) throws HostException {
        return Io.TERSE.get(
                "cannot identify " + device,
                () -> Files.exists(device) && !Files.isRegularFile(device)
                        ? DeviceId.of(device).replaceAll("\\P{Print}", "?")
                        : "");
    }

    /** Refuses a disk with data that the first synchronisation would overwrite. */
    public void requireBlank(Volume volume, Call call) throws HostException {
        Path device = device(volume, call);
        DiskContent found = DiskContent.read(exec, device, volume, call);
        Optional<String> data =
                found.isBlank() ? dataBeforeMetadata(new Backing(device, volume), call) : Optional.of(found.describe());
        if (data.isPresent()) {
            String resource = Drbdadm.resource(volume);
            throw new HostException(device + " holds " + data.get() + ", and DRBD resource " + resource
                    + " is Inconsistent there, so connecting would overwrite it. To allow that, run on that appliance:"
                    + " drbdadm adjust " + resource);
        }
    }

    /** Internal metadata ends the disk. Its bitmap takes 1/32,768 of the disk for each of at most 32 peers. */
    private static Optional<String> dataBeforeMetadata(Backing disk, Call call) throws HostException {
        long bytes = disk.bytes();
        return new DiskSamples(disk).dataBefore(bytes - bytes / 1024 - (1 << 20), call);
    }

    /** Refuses to format the device of a resource that was configured by hand, if it holds unidentified data. */
    public void requireFormattable(Path device, Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isEmpty()
                && DiskContent.read(exec, device, volume, call).isBlank()) {
            Optional<String> data = new DiskSamples(new Backing(device, volume)).data(call);
            if (data.isPresent()) {
                String resource = Drbdadm.resource(volume);
                throw new HostException(device + " holds " + data.get() + ", and was not changed. To erase it on both"
                        + " appliances, run: drbdadm primary " + resource + " && blkdiscard --zeroout " + device
                        + " && drbdadm secondary " + resource);
            }
        }
    }

    public void forget() throws HostException {
        identity.delete();
        StateFiles.delete(deviceIdFile());
    }

    public Path device(Volume volume, Call call) throws HostException {
        Optional<Path> backing = backing(volume);
        if (backing.isPresent()) {
            return backing.get();
        }
        String path = drbdadm.query(volume, call, "sh-ll-dev");
        if (!path.matches("/\\p{Print}+")) {
            throw new HostException(
                    "drbdadm sh-ll-dev printed \"" + path + "\"; expected the path of one backing device");
        }
        return Path.of(path);
    }

    /** The DRBD device by its minor number, because the named links depend on udev. */
    public Path resourceDevice(Volume volume, Call call) throws HostException {
        return volume.managedDrbd().isPresent()
                ? Drbdadm.managedDevice(volume)
                : Path.of(drbdadm.query(volume, call, "sh-dev"));
    }

    /** A separate file, because a {@link DiskIdFile} must have a UUID. */
    private Path deviceIdFile() {
        return file.sibling("device-id");
    }

    /** This appliance's disk, if the volume is managed. */
    public Optional<Path> backing(Volume volume) {
        return volume.managedDrbd().map(it -> it.devices().get(files.self())).map(Path::of);
    }

    public Backing managed(Volume volume) throws HostException {
        if (!files.isManaged(volume)) {
            throw new HostException("volume " + volume.name() + " has no backing device on " + files.self());
        }
        return new Backing(backing(volume).orElseThrow(), volume);
    }

    /** The managed volume in the record, which may be an earlier one of this name. */
    public Optional<Volume> recorded() throws HostException {
        return file.record()
                .map(MirrorRecord::volume)
                .filter(volume -> volume.managedDrbd().isPresent());
    }

    public DrbdLayer layer(Volume volume) throws HostException {
        Path device = managed(volume).path();
        return new DrbdLayer(exec, "sfo-" + volume.managedDrbd().orElseThrow().id(), device, suspension("suspended"));
    }

    /** The device that a managed resource attaches: the layer, or else the disk. */
    public Backing lowerDevice(Volume volume) throws HostException {
        DrbdLayer layer = layer(volume);
        return new Backing(layer.device().orElse(layer.disk()), volume);
    }

    public Suspension suspension(String suffix) {
        return new Suspension(exec, files.run().resolve(file.group + "." + file.volume + "." + suffix));
    }

    /** The disk below the resource, which can be read whether the resource is primary or secondary. */
    public Backing below(Volume volume, Call call) throws HostException {
        if (backing(volume).isPresent()) {
            return new Backing(backing(volume).get(), volume);
        }
        // Use the size that DRBD reports, because the file system fills the whole resource, whatever the volume's
        // defined size.
        long bytes = drbdadm.status(volume, call)
                .map(DrbdStatus::bytes)
                .filter(size -> size > 0)
                .orElseThrow(() -> new HostException("DRBD resource " + Drbdadm.resource(volume)
                        + " reports no size; run: drbdadm up " + Drbdadm.resource(volume)));
        return new Backing(device(volume, call), volume.withBytes(bytes));
    }

    /**
     * The node ID of a managed resource on DRBD 9: one end of the connection has ID 0, and the other has ID 1. drbdadm
     * derives the initial ID from the pair's addresses. From then on the ID is kept, because DRBD refuses metadata with
     * another ID. Empty on DRBD 8.4, and before the disk is first attached.
     */
    public Optional<Integer> nodeId(Volume volume) throws HostException {
        if (!files.isManaged(volume) || !files.isVersion9()) {
            return Optional.empty();
        }
        Optional<Integer> id = StateFiles.read(nodeIdFile())
                .filter(text -> text.matches("[01]"))
                .map(Integer::valueOf);
        if (id.isEmpty()) {
            // Only warn, because the resource file must be written even if the disk has failed.
            id = Attempt.get(
                            "read the node ID of " + Drbdadm.resource(volume),
                            () -> DrbdSuperblock.read(exec, lowerDevice(volume), Call.within(READ_LIMIT)))
                    .flatMap(block -> block.flatMap(DrbdSuperblock::nodeId))
                    .filter(found -> found <= 1);
            if (id.isPresent()) {
                StateFiles.write(nodeIdFile(), id.get().toString());
            }
        }
        return id;
    }

    /** Preserves a running resource's node ID when its disk fails or is replaced. */
    public Path nodeIdFile() {
        return file.sibling("node-id");
    }

    /** The older copy's snapshot store during a restore. Until the restore ends, the disk is a mixture of both states. */
    public Path restoring() {
        return file.sibling("older-restoring");
    }

    /** Whether a managed replica has kept its last consistent state. */
    public boolean hasOlderCopy(Volume volume, Call call) throws HostException {
        return Files.exists(restoring()) || layer(volume).isUsable(Use.OLDER, call);
    }

    /** Set while the creation from existing data is unfinished. */
    public MarkerFile keeping() {
        return new MarkerFile(file.sibling("keep"), "The creation of this volume from existing data is unfinished.");
    }
}
