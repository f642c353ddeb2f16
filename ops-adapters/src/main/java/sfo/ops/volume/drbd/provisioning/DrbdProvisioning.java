package sfo.ops.volume.drbd.provisioning;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.drbd.commands.DrbdLifecycle;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.commands.DrbdOlderCopy;
import sfo.ops.volume.drbd.commands.DrbdProtection;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.drbd.kernel.DrbdUsage;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/**
 * Creates and removes one volume. Call with the volume locked.
 *
 */
public record DrbdProvisioning(
        Exec exec,
        Drbdadm drbdadm,
        DrbdFiles files,
        RecordFile file,

        DrbdDisk local,
        DiskErrors errors,
        DrbdLink link,
        DrbdTunnel tunnel,
        DrbdOlderCopy older,
        DrbdProtection protection,
        DrbdLifecycle lifecycle) {
    private static final Pattern MEMORY = Pattern.compile("MemTotal: +(\\d+) kB");

    private Backing backing(Volume volume) throws HostException {
        String device = volume.managedDrbd().orElseThrow().devices().get(files.self());
        if (device == null) {
            throw new HostException("volume " + volume.name() + " has no backing device on " + files.self());
        }
        return new Backing(Path.of(device), volume);
    }

    void requireCapacity(Volume volume) throws HostException {
        Path device = backing(volume).path();
        long capacity = ManagedDrbd.capacity(DrbdLayer.size(device));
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
    private boolean isIntact(Volume volume, Call call) throws HostException {
        Optional<Volume> recorded = recorded(file).filter(known -> id(known).equals(id(volume)));
        if (recorded.isEmpty()
                || !backing(recorded.get()).path().equals(backing(volume).path())) {
            return false;
        }
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        if (now.isPresent()) {
            return !now.get().isDetached();
        }
        return backing(volume).signatures(exec, call).contains("drbd")
                && local.isSame(backing(volume).path(), volume, call);
    }

    static Optional<Volume> recorded(RecordFile file) throws HostException {
        return file.record()
                .map(MirrorRecord::volume)
                .filter(volume -> volume.managedDrbd().isPresent());
    }

    static String id(Volume volume) {
        return volume.managedDrbd().orElseThrow().id();
    }

    /** See {@code Mirror.checkBacking}. */
    public void check(Volume volume, boolean wipe, Call call) throws HostException {
        Backing backing = backing(volume);
        requireCapacity(volume);
        if (isIntact(volume, call)) {
            tunnel.requirePossible(volume);
            return;
        }
        requireMemory(volume);
        Optional<DrbdStatus> now = checkNames(volume, call);
        for (RecordFile other : RecordFile.all(files.data().resolveSibling("mirror"))) {
            String used = other.need().volume().backing().getOrDefault(files.self(), "");
            if (!used.isEmpty() && isSame(Path.of(used), backing.path())) {
                throw new HostException(
                        backing.path() + " is the backing storage of volume " + other.group + "/" + other.volume);
            }
        }
        Optional<Volume> former = recorded(file);
        boolean sameDisk = former.isPresent() && isSame(backing(former.get()).path(), backing.path());
        // Skip the in-use check if our own resource is using the disk, directly or through its layer. That is possible
        // even if the volume's record is gone.
        boolean ownHolder = local.layer(former.filter(any -> sameDisk).orElse(volume))
                        .covers()
                || (now.isPresent()
                        && (sameDisk || isSame(Path.of(drbdadm.run(volume, call, "sh-ll-dev")), backing.path())));
        if (!ownHolder) {
            backing.needUnused();
        }
        String found = wipe ? "" : backing.signatures(exec, call);
        if (!wipe && found.isEmpty()) {
            found = new DiskSamples(backing).data(call).orElse("");
        }
        // Accept a disk that holds only the DRBD metadata from an interrupted creation of this volume.
        boolean unfinished =
                sameDisk && found.equals("drbd") && file.need().claim().isNone();
        if (!found.isEmpty() && !unfinished) {
            throw new HostException(backing.path() + " is not empty (" + found + "); to erase it, add --wipe");
        }
    }

    public void checkConvertible(Volume volume, Call call) throws HostException {
        requireCapacity(volume);
        Path device = backing(volume).path();
        requireMemory(volume);
        int sector = sectorBytes(exec, device, call);
        if (sector != 512) {
            throw new HostException(device + " has sectors of " + sector
                    + " bytes; expected 512, for which the built-in mirror's file system was made");
        }
        if (file.record().isPresent()) {
            throw new HostException("this appliance still has an earlier DRBD volume named " + volume.name());
        }
        checkNames(volume, call);
    }

    /**
     * Throws if the resource's name, minor, port or disk belongs to another resource. Returns the status of this
     * volume's resource.
     */
    Optional<DrbdStatus> checkNames(Volume volume, Call call) throws HostException {
        files.requireNotForeign(volume);
        tunnel.requirePossible(volume);
        boolean ours = files.owns(volume);
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        String resource = Drbdadm.resource(volume);
        if (now.filter(DrbdStatus::isPrimary).isPresent() && isRecorded(volume)) {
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

    private boolean isRecorded(Volume volume) throws HostException {
        return recorded(file).filter(known -> id(known).equals(id(volume))).isPresent();
    }

    private boolean isServed() {
        return drbdadm.reported().filter(DrbdStatus::isPrimary).isPresent();
    }

    private static boolean isSame(Path first, Path second) throws HostException {
        return Io.TERSE.get(
                "cannot compare " + first + " with " + second,
                () -> Files.exists(first) && Files.isSameFile(first, second));
    }

    public void wipe(Volume volume, Call call) throws HostException {
        if (!isIntact(volume, call)) {
            check(volume, true, call);
            if (isServed()) {
                removeLayer(volume, call);
            } else {
                removeFormer(volume, call);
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
    public void create(Volume volume, boolean source, Call call) throws HostException {
        if (isIntact(volume, call)) {
            return;
        }
        check(volume, false, call);
        if (isServed()) {
            removeLayer(volume, call);
            file.save(file.need().of(volume));
            local.learnDevice(volume, call);
            link.addLayer(volume, call);
            drbdadm.run(volume, call, "create-md", "--force");
            drbdadm.run(volume, call, "attach");
            return;
        }
        removeFormer(volume, call);
        // The record comes first, so that the clean-up after a failure knows what to remove.
        file.save(MirrorRecord.fresh(file.group, volume));
        local.learnDevice(volume, call);
        lifecycle.writeMetadata(volume, source, call);
    }

    /** Removes the recorded volume's layer. Without a record, any leftover layer is named after {@code volume}. */
    private void removeLayer(Volume volume, Call call) throws HostException {
        Volume former = recorded(file).orElse(volume);
        older.forget(former, call);
        local.layer(former).remove(call);
    }

    /** Stops an earlier resource of this name. Its disk is left unchanged. */
    private void removeFormer(Volume volume, Call call) throws HostException {
        Optional<Volume> former = recorded(file);
        stop(volume, call);
        files.unpublish(volume);
        tunnel.remove(former.orElse(volume), call);
        if (former.isPresent() && !id(former.get()).equals(id(volume))) {
            files.forgetSecret(file.group, former.get());
        }
        for (Marker marker : Marker.values()) {
            file.marker(marker).clear();
        }
        errors.forget();
        DrbdFiles.delete(local.nodeIdFile());
        file.forget();
        local.keeping().clear();
        local.forget();
    }

    private void stop(Volume volume, Call call) throws HostException {
        if (files.owns(volume) && drbdadm.status(volume, call).isPresent()) {
            drbdadm.down(volume, call);
        }
        removeLayer(volume, call);
    }

    /** Removes the resource, its files and its metadata. The file system stays on the device. */
    private void destroyManaged(Volume volume, Call call) throws HostException {
        if (isRecorded(volume)) {
            // Erase metadata only on a disk that is known to belong to this resource: it is attached, or its identity
            // was recorded before the metadata was written.
            boolean attached = (files.owns(volume)
                            && drbdadm.status(volume, call)
                                    .filter(now -> !now.isDetached())
                                    .isPresent())
                    || (local.keeping().isSet() && local.isSame(backing(volume).path(), volume, call));
            stop(volume, call);
            if (attached) {
                eraseMetadata(backing(file.need().volume()), call);
            }
            protection.forget();
            removeFormer(volume, call);
        }
        files.forgetSecret(file.group, volume);
    }

    private void eraseMetadata(Backing backing, Call call) throws HostException {
        exec.need(
                call, "wipefs", "--all", "--types", "drbd", "--", backing.path().toString());
        if (backing.signatures(exec, call).isEmpty()) {
            // The rest of the metadata would keep a disk that never received a file system from counting as blank.
            new DiskSamples(backing).eraseFrom(ManagedDrbd.capacity(backing.bytes()), call);
        }
    }

    /** Records the volume, and connects it. */
    public void register(Volume volume, boolean source, Call call) throws HostException {

        boolean ours = file.record().isPresent();
        if (!ours) {
            local.forget();
        }
        DrbdStatus now = lifecycle.up(volume, call);
        boolean alone = !source
                && !ours
                && !now.isConnected()
                && !now.isDetached()
                && drbdadm.wroteAlone(volume, call) != Evidence.NO;
        Optional<String> unfit = DrbdStates.unfit(
                Drbdadm.resource(volume),
                now,
                ours,
                alone,
                alone ? drbdadm.hasDiverged(volume, now, call) : Evidence.NO);
        if (unfit.isPresent()) {
            throw new HostException(unfit.get());
        }
        if (!ours && now.isStandAlone()) {
            if (now.disk() == Disk.DISKLESS) {
                // Refuse a detached resource, because connecting would attach the disk without any checks.
                String resource = Drbdadm.resource(volume);
                throw new HostException(
                        "DRBD resource " + resource + " has no disk attached. Run: drbdadm attach " + resource);
            }
            if (now.isInconsistent()) {
                local.requireBlank(volume, call);
            }
        }
        if (!ours && !now.isDetached()) {
            local.learnDevice(volume, call);
        }
        if (!DrbdFacts.hasSpares(volume)) {
            lifecycle.connect(volume, call);
        }
        if (file.record().isEmpty()) {
            file.save(MirrorRecord.fresh(file.group, volume));
        }
    }

    public void destroy(Volume volume, Call call) throws HostException {
        if (file.record().isPresent()
                && drbdadm.status(volume, call).filter(DrbdStatus::isPrimary).isPresent()) {
            throw new HostException("volume " + volume.name() + " of group " + file.group
                    + " is primary on this appliance; release it first (sfo group destroy " + file.group + ")");
        }
        if (volume.managedDrbd().isPresent()) {
            destroyManaged(volume, call);
        } else {
            // Delete only our records, because an unmanaged resource belongs to the administrator.
            file.forget();
            local.forget();
        }
    }

    /** Records a managed volume whose disk already holds its file system. Its first start then writes DRBD's metadata. */
    void initialize(MirrorRecord record, Call call) throws HostException {
        local.forget();
        local.learn(record.volume(), call);
        local.learnDevice(record.volume(), call);
        file.marker(Marker.UNINITIALIZED).set();
        file.save(record);
    }

    /** See {@code DrbdMirror.takeOver}. */
    public void takeOver(MirrorRecord record, Call call) throws HostException {
        files.secret(record.group(), record.volume());
        requireCapacity(record.volume());
        initialize(record, call);
    }

    /** Creates the file system, unless the device already has one of the volume's type. */
    public void format(Volume volume, Call call) throws HostException {
        Path device = drbdadm.device(volume, call);
        local.requireFormattable(device, volume, call);
        FileSystems.makeIfNone(exec, device, file.group, volume, file.sibling("format"), call);
    }

    static int sectorBytes(Exec exec, Path device, Call call) throws HostException {
        return Integer.parseInt(
                exec.need(call, "blockdev", "--getss", device.toString()).strip());
    }
}
