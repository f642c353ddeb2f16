package sfo.ops.volume.drbd.provisioning;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.Growth;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.drbd.kernel.DrbdUsage;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Provisioning;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemExtent;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Gathers what the rules of {@link Provisioning} must know, and has them run. Call with the volume locked, except to grow
 * it and to get its secret.
 */
public record DrbdProvisioning(
        Exec exec,
        Drbdadm drbdadm,
        DrbdFiles files,
        VolumeLock lock,
        RecordFile file,
        DrbdDisk local,
        DrbdObserver observer,
        DrbdTunnel tunnel,
        DrbdHost host)
        implements DeviceGrowth {
    private static final Pattern MEMORY = Pattern.compile("MemTotal: +(\\d+) kB");

    /** Internal metadata has one bit for each 4 KiB of the device, and a fixed part. */
    private static final long BYTES_PER_BITMAP_BYTE = 32_768;

    private static final long FIXED_METADATA = 40 << 10;

    /** See {@code DrbdProvider.survey}. */
    public static ManagedDrbd.Survey survey(Exec exec, DrbdFiles files, String device, Call call) throws HostException {
        if (!Drbdadm.lacks().isEmpty()) {
            throw new HostException("the DRBD module or drbd-utils is missing; for details, run: sfo plugin list");
        }
        DrbdUsage usage = DrbdUsage.read(exec, "", true, call);
        usage.ports().addAll(DrbdUsage.udpPorts());
        return new ManagedDrbd.Survey(
                files.addresses().get().getOrDefault(files.self(), ""),
                DrbdLayer.size(Path.of(device)),
                List.copyOf(usage.minors()),
                List.copyOf(usage.ports()),
                FileSystemExtent.of(Path.of(device)).orElse(0),
                files.encrypts(),
                sectorBytes(exec, Path.of(device), call),
                DrbdTunnel.lack());
    }

    private static int sectorBytes(Exec exec, Path device, Call call) throws HostException {
        return Integer.parseInt(
                exec.need(call, "blockdev", "--getss", device.toString()).strip());
    }

    /** Generates the secret, unless the resource has been created with one. */
    public ManagedDrbd.Secret secret(Volume volume) throws HostException {
        if (!observer.known(volume).isRecorded()) {
            files.generateSecret(file.group, volume);
        }
        return files.secret(file.group, volume);
    }

    private void requireCapacity(Volume volume) throws HostException {
        Path device = local.managed(volume).path();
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
    private static void requireMemory(Volume volume) throws HostException {
        long bitmapMebibytes = volume.bytes() >> 35;
        Matcher total = MEMORY.matcher(StateFiles.read(Path.of("/proc/meminfo")).orElse(""));
        if (total.find() && 2 * bitmapMebibytes > Long.parseLong(total.group(1)) >> 10) {
            throw new HostException("DRBD needs " + bitmapMebibytes + " MiB for the bitmap of volume " + volume.name()
                    + ", more than half of this appliance's memory; add memory, or use a smaller volume");
        }
    }

    /** Whether this appliance has a replica of this exact resource, on the same disk. */
    private boolean isIntact(Volume volume, Call call) throws HostException {
        Optional<Volume> recorded = local.recorded().filter(known -> DrbdFacts.isSameResource(known, volume));
        Backing disk = local.managed(volume);
        if (recorded.isEmpty() || !local.managed(recorded.get()).path().equals(disk.path())) {
            return false;
        }
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        return now.isPresent()
                ? !now.get().isDetached()
                : disk.signatures(exec, call).contains("drbd") && local.isSame(disk.path(), volume, call);
    }

    /** See {@code Mirror.checkBacking}. */
    public void checkBacking(Volume volume, boolean wipe, Call call) throws HostException {
        if (volume.managedDrbd().isEmpty()) {
            return;
        }
        Backing backing = local.managed(volume);
        Path disk = backing.path();
        requireCapacity(volume);
        if (isIntact(volume, call)) {
            tunnel.requirePossible(volume);
            return;
        }
        requireMemory(volume);
        boolean up = checkNames(volume, call);
        for (RecordFile other : RecordFile.all(files.data().resolveSibling("mirror"))) {
            String used = other.need().volume().backing().getOrDefault(files.self(), "");
            if (!used.isEmpty() && isSame(Path.of(used), disk)) {
                throw new HostException(disk + " is the backing storage of volume " + other.name());
            }
        }
        Optional<Volume> former = local.recorded();
        boolean sameDisk =
                former.isPresent() && isSame(local.managed(former.get()).path(), disk);
        // Skip the in-use check if our own resource is using the disk, directly or through its layer. That is possible
        // even if the volume's record is gone.
        boolean ownHolder = local.layer(sameDisk ? former.get() : volume).covers()
                || (up && (sameDisk || isSame(Path.of(drbdadm.query(volume, call, "sh-ll-dev")), disk)));
        if (!ownHolder) {
            backing.needUnused();
        }
        if (!wipe) {
            String signatures = backing.signatures(exec, call);
            String found =
                    signatures.isEmpty() ? new DiskSamples(backing).data(call).orElse("") : signatures;
            host.applyKnown(volume, Provisioning.checkEmpty(disk.toString(), found, sameDisk), call);
        }
    }

    public void checkConvertible(Volume volume, Call call) throws HostException {
        requireCapacity(volume);
        Path device = local.managed(volume).path();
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

    /** Returns whether the resource is up. */
    private boolean checkNames(Volume volume, Call call) throws HostException {
        files.requireNotForeign(volume);
        tunnel.requirePossible(volume);
        boolean ours = files.owns(volume);
        boolean up = drbdadm.status(volume, call).isPresent();
        String resource = Drbdadm.resource(volume);
        DrbdUsage others = DrbdUsage.read(exec, ours ? resource : "", !up, call);
        int minor = volume.managedDrbd().orElseThrow().minor();
        boolean numberTaken = others.minors().contains(minor) || others.ports().contains(volume.port());
        Path device = local.managed(volume).path();
        Optional<String> takenDisk = Optional.empty();
        for (String disk : others.disks()) {
            if (isSame(Path.of(disk), device)) {
                takenDisk = Optional.of(device.toString());
            }
        }
        boolean nameTaken = others.resources().contains(resource);
        host.applyKnown(volume, Provisioning.checkNames(ours, nameTaken, numberTaken, takenDisk), call);
        return up;
    }

    private static boolean isSame(Path first, Path second) throws HostException {
        return Io.TERSE.get(
                "cannot compare " + first + " with " + second,
                () -> Files.exists(first) && Files.isSameFile(first, second));
    }

    public void wipe(Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent() && !isIntact(volume, call)) {
            checkBacking(volume, true, call);
            host.applyKnown(volume, Provisioning.WIPE, call);
        }
    }

    /** Writes a managed resource's files and metadata, unless its replica here is intact. Then registers the volume. */
    public void create(Volume volume, boolean source, Call call) throws HostException {
        if (volume.managedDrbd().isPresent() && !isIntact(volume, call)) {
            checkBacking(volume, false, call);
            host.applyKnown(volume, Provisioning.create(MirrorRecord.fresh(file.group, volume), source), call);
        }
        register(volume, source, call);
    }

    /** Records the volume, and connects it. */
    public void register(Volume volume, boolean source, Call call) throws HostException {
        host.applyKnown(volume, Provisioning.START, call);
        DrbdStatus now = drbdadm.reported().orElseThrow();
        boolean alone = !source
                && file.record().isEmpty()
                && !now.isConnected()
                && !now.isDetached()
                && drbdadm.wroteAlone(volume, call) != Evidence.NO;
        Evidence diverged = alone ? drbdadm.hasDiverged(volume, now, call) : Evidence.NO;
        host.applyKnown(volume, Provisioning.register(MirrorRecord.fresh(file.group, volume), alone, diverged), call);
    }

    public void destroy(Volume volume, Call call) throws HostException {
        boolean served = file.record().isPresent() && drbdadm.is(volume, DrbdStatus::isPrimary, call);
        boolean removes = !served && observer.known(volume).isRecorded();
        boolean ours = removes && files.owns(volume);
        boolean identified = removes
                && local.keeping().isSet()
                && local.isSame(local.managed(volume).path(), volume, call);
        host.applyKnown(volume, Provisioning.destroy(ours, identified), call);
    }

    /** See {@code DrbdMirror.takeOver}. */
    public void takeOver(MirrorRecord record, Call call) throws HostException {
        files.secret(record.group(), record.volume());
        requireCapacity(record.volume());
        host.applyKnown(record.volume(), Provisioning.takeOver(record, false), call);
    }

    /** The device that an interrupted {@link #keep} has left, which is already in use and has DRBD's signature. */
    public Optional<ExistingData> resumed(Path device, Call call) throws HostException {
        Optional<Volume> interrupted =
                interrupted().filter(it -> local.backing(it).equals(Optional.of(device)));
        if (interrupted.isEmpty()) {
            return Optional.empty();
        }
        local.requireSame(interrupted.get(), call);
        return Optional.of(
                new ExistingData(DrbdLayer.size(device), interrupted.get().fileSystem(), Optional.empty()));
    }

    private Optional<Volume> interrupted() throws HostException {
        return file.record().filter(_ -> local.keeping().isSet()).map(MirrorRecord::volume);
    }

    /**
     * Takes an existing file system as the primary. DRBD's metadata goes into free space after the file system.
     *
     * @param devices inspects a block device that belongs to no DRBD resource
     */
    public void keep(Volume volume, Claim claim, ExistingVolumes devices, Call call) throws HostException {
        abandon(call);
        Path device = local.backing(volume).orElseThrow();
        ExistingData found = devices.inspect(file.group, volume.name(), device, claim, call);
        if (found.fileSystem() != volume.fileSystem()
                || FileSystemExtent.of(device).orElse(Long.MAX_VALUE) > volume.bytes()) {
            throw new HostException(device + " has changed since it was inspected; repeat the command");
        }
        checkNames(volume, call);
        MirrorRecord record = MirrorRecord.fresh(file.group, volume).in(Sync.SOLO, RecordStamps.now());
        host.applyKnown(volume, Provisioning.takeOver(record, true), call);
    }

    public void abandon(Call call) throws HostException {
        Optional<Volume> interrupted = interrupted();
        if (interrupted.isPresent()) {
            destroy(interrupted.get(), call);
        }
    }

    @Override
    public void check(String group, Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            requireCapacity(volume);
            requireMemory(volume);
            if (drbdadm.was(DrbdStatus::isVerifying)) {
                throw new HostException("DRBD cannot grow volume " + volume.name()
                        + " while it verifies the disks; for the progress, run: drbdadm status "
                        + Drbdadm.resource(volume));
            }
            return;
        }
        Path disk = Path.of(drbdadm.query(volume, call, "sh-ll-dev"));
        boolean internal = drbdadm.query(volume, call, "sh-md-idx").equals("internal");
        long metadata = internal ? volume.bytes() / (BYTES_PER_BITMAP_BYTE - 1) + FIXED_METADATA : 0;
        try {
            new Backing(disk, volume.withBytes(volume.bytes() + metadata)).needLargeEnough();
        } catch (HostException e) {
            throw new HostException(
                    e.getMessage() + (internal ? " with DRBD's metadata" : "") + "; enlarge the device first", e);
        }
    }

    @Override
    public void prepare(String group, Volume volume, long prepared, Call call) throws HostException {
        if (files.isManaged(volume)) {
            lock.run(() -> {
                host.applyKnown(volume, Rule.always(Command.FIT_LAYER), call);
                host.applyCurrent(volume, Provisioning.zeroNewRange(prepared), call);
            });
        }
    }

    @Override
    public void resize(String group, Volume volume, Growth.Replica replica, Call call) throws HostException {
        drbdadm.status(volume, call);
        var peer = new DrbdHost.Peer("", Optional.empty(), Optional.empty(), replica::confirm);
        host.apply(observer.known(volume), Provisioning.RESIZE, peer, call);
    }
}
