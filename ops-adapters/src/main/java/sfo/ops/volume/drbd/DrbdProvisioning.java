package sfo.ops.volume.drbd;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DrbdProvider;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.ops.volume.fs.FileSystemExtent;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** Creates and removes managed DRBD resources. Call the methods that take a {@link DrbdVolume} with its monitor held. */
final class DrbdProvisioning implements DrbdProvider {
    private static final Pattern MEMORY = Pattern.compile("MemTotal: +(\\d+) kB");

    private final DrbdFiles files;
    private final Exec exec;
    private final BiFunction<String, String, DrbdVolume> sides;

    DrbdProvisioning(DrbdFiles files, Exec exec, BiFunction<String, String, DrbdVolume> sides) {
        this.sides = sides;
        this.files = files;
        this.exec = exec;
    }

    @Override
    public ManagedDrbd.Survey survey(String device, Call call) throws HostException {
        if (!DrbdMirror.lacks().isEmpty()) {
            throw new HostException("the DRBD module or drbd-utils is missing; for details, run: sfo plugin list");
        }
        DrbdUsage usage = DrbdUsage.read(exec, "", call);
        usage.minors().addAll(DrbdUsage.activeMinors());
        usage.ports().addAll(DrbdUsage.listeningPorts());
        usage.ports().addAll(DrbdUsage.udpPorts());
        return new ManagedDrbd.Survey(
                files.addresses().get().getOrDefault(files.self(), ""),
                size(Path.of(device)),
                List.copyOf(usage.minors()),
                List.copyOf(usage.ports()),
                FileSystemExtent.of(Path.of(device)).orElse(0),
                files.encrypts(),
                sectorBytes(Path.of(device), call),
                DrbdTunnel.lack());
    }

    private int sectorBytes(Path device, Call call) throws HostException {
        return Integer.parseInt(
                exec.need(call, "blockdev", "--getss", device.toString()).strip());
    }

    @Override
    public ManagedDrbd.Secret secret(String group, Volume volume) throws HostException {
        if (recorded(new RecordFile(group, volume.name(), files.data().resolve(group)))
                .filter(known -> id(known).equals(id(volume)))
                .isEmpty()) {
            files.generateSecret(group, volume);
        }
        return files.secret(group, volume);
    }

    @Override
    public void storeSecret(String group, Volume volume, ManagedDrbd.Secret secret) throws HostException {
        files.storeSecret(group, volume, secret);
    }

    static long size(Path device) throws HostException {
        try {
            if (!Files.exists(device) || ((int) Files.getAttribute(device, "unix:mode") & 0xF000) != 0x6000) {
                throw new HostException(
                        device + " is not a block device; to list the disks, run: ls -l /dev/disk/by-id");
            }
            try (FileChannel channel = FileChannel.open(device, StandardOpenOption.READ)) {
                return channel.size();
            }
        } catch (IOException e) {
            throw new HostException("cannot read " + device + ": " + e.getMessage(), e);
        }
    }

    private Backing backing(Volume volume) throws HostException {
        String device = volume.managedDrbd().orElseThrow().devices().get(files.self());
        if (device == null) {
            throw new HostException("volume " + volume.name() + " has no backing device on " + files.self());
        }
        return new Backing(Path.of(device), volume);
    }

    void requireCapacity(Volume volume) throws HostException {
        Path device = backing(volume).path();
        long capacity = ManagedDrbd.capacity(size(device));
        if (capacity < volume.bytes()) {
            throw new HostException(device + " holds " + capacity + " bytes besides DRBD's metadata; volume "
                    + volume.name() + " needs " + volume.bytes());
        }
    }

    /**
     * Throws if DRBD's bitmap would take more than half of the memory. It has one bit for each 4 KiB, and cannot be
     * swapped or reclaimed.
     */
    static void requireMemory(Volume volume) throws HostException {
        long bitmapMebibytes = volume.bytes() >> 35;
        Matcher total = MEMORY.matcher(DrbdFiles.read(Path.of("/proc/meminfo")).orElse(""));
        if (total.find() && 2 * bitmapMebibytes > Long.parseLong(total.group(1)) >> 10) {
            throw new HostException("DRBD needs " + bitmapMebibytes + " MiB for the bitmap of volume " + volume.name()
                    + ", more than half of this appliance's memory; add memory, or use a smaller volume");
        }
    }

    /** Whether this appliance has a replica of this exact resource, on the same disk. */
    private boolean isIntact(DrbdVolume side, Volume volume, Call call) throws HostException {
        Optional<Volume> recorded =
                recorded(side.file).filter(known -> id(known).equals(id(volume)));
        if (recorded.isEmpty()
                || !backing(recorded.get()).path().equals(backing(volume).path())) {
            return false;
        }
        Optional<DrbdStatus> now = side.status(volume, call);
        if (now.isPresent()) {
            return !now.get().isDetached();
        }
        return backing(volume).signatures(exec, call).contains("drbd")
                && side.disk.isSame(backing(volume).path(), volume, call);
    }

    private static Optional<Volume> recorded(RecordFile file) throws HostException {
        return file.record()
                .map(MirrorRecord::volume)
                .filter(volume -> volume.managedDrbd().isPresent());
    }

    private static String id(Volume volume) {
        return volume.managedDrbd().orElseThrow().id();
    }

    /** See {@code Mirror.checkBacking}. */
    void check(DrbdVolume side, Volume volume, boolean wipe, Call call) throws HostException {
        Backing backing = backing(volume);
        requireCapacity(volume);
        if (isIntact(side, volume, call)) {
            side.tunnel.requirePossible(volume);
            return;
        }
        requireMemory(volume);
        Optional<DrbdStatus> now = checkNames(side, volume, call);
        for (RecordFile other : RecordFile.all(files.data().resolveSibling("mirror"))) {
            String used = other.need().volume().backing().getOrDefault(files.self(), "");
            if (!used.isEmpty() && isSame(Path.of(used), backing.path())) {
                throw new HostException(
                        backing.path() + " is the backing storage of volume " + other.group + "/" + other.volume);
            }
        }
        Optional<Volume> former = recorded(side.file);
        boolean sameDisk = former.isPresent() && isSame(backing(former.get()).path(), backing.path());
        // Skip the in-use check if our own resource is using the disk, directly or through its layer. That is possible
        // even if the volume's record is gone.
        boolean ownHolder = side.layer(former.filter(any -> sameDisk).orElse(volume))
                        .covers()
                || (now.isPresent()
                        && (sameDisk || isSame(Path.of(side.admin(volume, call, "sh-ll-dev")), backing.path())));
        if (!ownHolder) {
            backing.needUnused();
        }
        String found = wipe ? "" : backing.signatures(exec, call);
        if (!wipe && found.isEmpty()) {
            found = new DiskSamples(backing).data(call).orElse("");
        }
        // Accept a disk that holds only the DRBD metadata from an interrupted creation of this volume.
        boolean unfinished =
                sameDisk && found.equals("drbd") && side.file.need().claim().isNone();
        if (!found.isEmpty() && !unfinished) {
            throw new HostException(backing.path() + " is not empty (" + found + "); to erase it, add --wipe");
        }
    }

    @Override
    public void checkConvertible(String group, Volume volume, Call call) throws HostException {
        requireCapacity(volume);
        Path device = backing(volume).path();
        requireMemory(volume);
        int sector = sectorBytes(device, call);
        if (sector != 512) {
            throw new HostException(device + " has sectors of " + sector
                    + " bytes; expected 512, for which the built-in mirror's file system was made");
        }
        DrbdVolume side = sides.apply(group, volume.name());
        synchronized (side) {
            if (side.file.record().isPresent()) {
                throw new HostException("this appliance still has an earlier DRBD volume named " + volume.name());
            }
            checkNames(side, volume, call);
        }
    }

    /**
     * Throws if the resource's name, minor, port or disk belongs to another resource. Returns the status of this
     * volume's resource.
     */
    Optional<DrbdStatus> checkNames(DrbdVolume side, Volume volume, Call call) throws HostException {
        files.requireNotForeign(volume);
        side.tunnel.requirePossible(volume);
        boolean ours = files.owns(volume);
        Optional<DrbdStatus> now = side.status(volume, call);
        String resource = DrbdVolume.resource(volume);
        if (now.filter(DrbdStatus::isPrimary).isPresent() && isRecorded(side, volume)) {
            if (!now.get().isDetached() || !now.get().peerHasEveryWrite()) {
                throw new HostException("volume " + volume.name() + " is served here, so its disk can be replaced only"
                        + " after it has failed, and while the replica is connected");
            }
        } else if (now.isPresent() && (!ours || now.get().isPrimary())) {
            throw new HostException("DRBD resource " + resource + " already exists; choose another volume name");
        }
        DrbdUsage others = DrbdUsage.read(exec, ours ? resource : "", call);
        if (others.resources().contains(resource)) {
            throw new HostException("DRBD resource " + resource + " already exists; choose another volume name");
        }
        if (now.isEmpty()) {
            others.minors().addAll(DrbdUsage.activeMinors());
            others.ports().addAll(DrbdUsage.listeningPorts());
        }
        int minor = volume.managedDrbd().orElseThrow().minor();
        if (others.minors().contains(minor) || others.ports().contains(volume.port())) {
            throw new HostException("DRBD minor " + minor + " or TCP port " + volume.port() + " is already in use");
        }
        Path device = backing(volume).path();
        for (String disk : others.disks()) {
            if (isSame(Path.of(disk), device)) {
                throw new HostException(
                        device + " is configured as the disk of another DRBD resource; see: drbdadm dump");
            }
        }
        return now;
    }

    private static boolean isRecorded(DrbdVolume side, Volume volume) throws HostException {
        return recorded(side.file).filter(known -> id(known).equals(id(volume))).isPresent();
    }

    private static boolean isServed(DrbdVolume side) {
        return side.reported.filter(DrbdStatus::isPrimary).isPresent();
    }

    private static boolean isSame(Path first, Path second) throws HostException {
        try {
            return Files.exists(first) && Files.isSameFile(first, second);
        } catch (IOException e) {
            throw new HostException("cannot compare " + first + " with " + second + ": " + e.getMessage(), e);
        }
    }

    void wipe(DrbdVolume side, Volume volume, Call call) throws HostException {
        if (!isIntact(side, volume, call)) {
            check(side, volume, true, call);
            if (isServed(side)) {
                removeLayer(side, volume, call);
            } else {
                removeFormer(side, volume, call);
            }
            backing(volume).wipeSignatures(exec, call);
            new DiskSamples(backing(volume)).eraseFrom(0, call);
        }
    }

    /**
     * Writes the resource's files and metadata, unless this appliance already has an intact replica.
     *
     * @param source whether this replica is the source of the first synchronization
     */
    void create(DrbdVolume side, Volume volume, boolean source, Call call) throws HostException {
        if (isIntact(side, volume, call)) {
            return;
        }
        check(side, volume, false, call);
        if (isServed(side)) {
            removeLayer(side, volume, call);
            side.file.save(side.file.need().of(volume));
            side.disk.learnDevice(volume, call);
            side.addLayer(volume, call);
            side.admin(volume, call, "create-md", "--force");
            side.admin(volume, call, "attach");
            return;
        }
        removeFormer(side, volume, call);
        // The record comes first, so that the clean-up after a failure knows what to remove.
        side.file.save(MirrorRecord.fresh(side.file.group, volume));
        side.disk.learnDevice(volume, call);
        side.writeMetadata(volume, source, call);
    }

    /** Removes the recorded volume's layer. Without a record, any leftover layer is named after {@code volume}. */
    private static void removeLayer(DrbdVolume side, Volume volume, Call call) throws HostException {
        Volume former = recorded(side.file).orElse(volume);
        side.older(former).forget(call);
        side.layer(former).remove(call);
    }

    /** Stops an earlier resource of this name. Its disk is left unchanged. */
    private void removeFormer(DrbdVolume side, Volume volume, Call call) throws HostException {
        Optional<Volume> former = recorded(side.file);
        stop(side, volume, call);
        files.unpublish(volume);
        side.tunnel.remove(former.orElse(volume), call);
        if (former.isPresent() && !id(former.get()).equals(id(volume))) {
            files.forgetSecret(side.file.group, former.get());
        }
        for (Marker marker : Marker.values()) {
            side.marker(marker).clear();
        }
        side.errors.forget();
        side.nodeId.forget();
        side.file.forget();
        side.keeping.clear();
        side.disk.forget();
    }

    private void stop(DrbdVolume side, Volume volume, Call call) throws HostException {
        if (files.owns(volume) && side.status(volume, call).isPresent()) {
            exec.need(call, "drbdsetup", "down", DrbdVolume.resource(volume));
        }
        removeLayer(side, volume, call);
    }

    /** Removes the resource, its files and its metadata. The file system stays on the device. */
    void destroy(DrbdVolume side, Volume volume, Call call) throws HostException {
        if (isRecorded(side, volume)) {
            // Erase metadata only on a disk that is known to belong to this resource: it is attached, or its identity
            // was recorded before the metadata was written.
            boolean attached = (files.owns(volume)
                            && side.status(volume, call)
                                    .filter(now -> !now.isDetached())
                                    .isPresent())
                    || (side.keeping.isSet() && side.disk.isSame(backing(volume).path(), volume, call));
            stop(side, volume, call);
            if (attached) {
                eraseMetadata(backing(side.file.need().volume()), call);
            }
            side.protection.forget();
            removeFormer(side, volume, call);
        }
        files.forgetSecret(side.file.group, volume);
    }

    private void eraseMetadata(Backing backing, Call call) throws HostException {
        exec.need(
                call, "wipefs", "--all", "--types", "drbd", "--", backing.path().toString());
        if (backing.signatures(exec, call).isEmpty()) {
            // The rest of the metadata would keep a disk that never received a file system from counting as blank.
            new DiskSamples(backing).eraseFrom(ManagedDrbd.capacity(backing.bytes()), call);
        }
    }
}
