package sfo.ops.volume.shared;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * Volumes on a disk that all members share. Nothing is mirrored, so no member is ever out of date. This class records
 * whether this appliance may mount the volume, and under which claim. A disk that supports reservations accepts writes
 * only from the active appliance. With any other disk, the other members are confirmed to be off before a failover.
 */
public final class SharedDisk implements Mirror, Adapter<PrimaryVolume> {
    private final Path data;
    private final String address;
    private final Exec exec;
    private final Reservations reservations;
    private final IscsiSessions sessions;
    private final Map<String, RecordFile> records = new ConcurrentHashMap<>();
    private final List<BiConsumer<String, String>> listeners = new CopyOnWriteArrayList<>();

    /**
     * @param data the directory for mirror records
     * @param address this appliance's address, for display
     */
    public SharedDisk(Path data, String address, Exec exec) {
        this(data, address, exec, new Reservations(exec), new IscsiSessions(exec, data.resolve(".sessions")));
    }

    SharedDisk(Path data, String address, Exec exec, Reservations reservations, IscsiSessions sessions) {
        this.data = data;
        this.address = address;
        this.exec = exec;
        this.reservations = reservations;
        this.sessions = sessions;
    }

    public static List<Lack> reservationLacks() {
        return Reservations.lacks();
    }

    public static List<Lack> sessionLacks() {
        return IscsiSessions.lacks();
    }

    private RecordFile file(String group, String volume) {
        return records.computeIfAbsent(group + "/" + volume, key -> new RecordFile(group, volume, data.resolve(group)));
    }

    private SharedDiskIdentity identity(String group, Volume volume) {
        return new SharedDiskIdentity(
                exec, reservations.blocks(), DiskIdFile.of(data, group, volume.name()), group, volume);
    }

    /**
     * Whether the volume must already have a file system. That is the case on a standby, and for a volume that was used
     * in an earlier boot. A volume that is being created has no file system yet.
     */
    private static boolean isFormatted(MirrorRecord record) {
        return record.role() == Role.SECONDARY || (record.sync() != Sync.NEW && !record.ofThisBoot());
    }

    private Optional<String> wrongDisk(MirrorRecord record, Call call) throws HostException {
        return Files.exists(device(record.volume()))
                ? identity(record.group(), record.volume()).mismatch(isFormatted(record), call)
                : Optional.empty();
    }

    private static Path name(Volume volume) {
        return Path.of(volume.shared().orElseThrow());
    }

    /** The volume's device node, with symbolic links resolved. */
    public static Path device(Volume volume) {
        Path named = name(volume);
        try {
            return named.toRealPath();
        } catch (IOException notThere) {
            return named;
        }
    }

    private void save(RecordFile file, MirrorRecord next) throws HostException {
        file.save(next);
        listeners.forEach(
                listener -> listener.accept(next.group(), next.volume().name()));
    }

    private static boolean isPrimary(MirrorRecord record) {
        return record.role() == Role.PRIMARY && record.ofThisBoot();
    }

    // --- promotion and demotion

    @Override
    public Adapter<PrimaryVolume> primary() {
        return this;
    }

    @Override
    public Class<PrimaryVolume> kind() {
        return PrimaryVolume.class;
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        RecordFile file = file(resource.group(), resource.volume().name());
        synchronized (file) {
            Optional<MirrorRecord> record = file.record();
            if (record.isEmpty()) {
                return Facts.NOTHING;
            }
            if (!isPrimary(record.get())) {
                return Facts.of("role", "replica");
            }
            Facts primary =
                    Facts.of("role", "primary", "claim", Json.text(record.get().claim()));
            // Accept both keys, because the disk is reserved with the new key before the record is updated.
            return takenFrom(record.get(), List.of(key(record.get()), key(resource)), call)
                    .map(taken -> primary.with("taken", taken))
                    .orElse(primary);
        }
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary")
                && facts.get("claim").equals(Json.text(resource.claim()))
                && facts.get("taken").isEmpty();
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        RecordFile file = file(resource.group(), resource.volume().name());
        synchronized (file) {
            MirrorRecord record = file.need();
            Claims.refuseStale(record, resource.claim());
            MirrorRecord next = record.of(resource.volume()).under(resource.claim());
            sessions.begin(name(resource.volume()), call);
            Path device = device(resource.volume());
            identity(resource.group(), resource.volume()).require(isFormatted(record), call);
            if (isPrimary(record)) {
                take(device, key(next), List.of(key(next), key(record)), false, call);
            } else {
                new StandbyLock(exec, file).release(call);
                new Backing(device, resource.volume()).needFree();
                take(device, key(next), List.of(), resource.guarded(), call);
                next = next.linked(RecordStamps.newSession(), "", Optional.empty())
                        .as(Role.PRIMARY, Sync.REPLICATING, RecordStamps.now());
            }
            save(file, next);
        }
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        RecordFile file = file(resource.group(), resource.volume().name());
        synchronized (file) {
            Optional<MirrorRecord> record = file.record();
            if (record.isEmpty()) {
                return;
            }
            if (record.get().role() != Role.PRIMARY) {
                release(resource.volume(), List.of(key(resource)), call);
                sessions.end(name(resource.volume()), call);
            } else if (before.get("role").equals("primary")
                    && !before.get("served").equals("yes")) {
                MirrorRecord again = record.get().under(Json.read(before.get("claim"), Claim.class));
                if (before.get("taken").isEmpty() && wrongDisk(again, call).isEmpty()) {
                    List<ReservationKey> own = List.of(key(again), key(resource), key(record.get()));
                    take(device(again.volume()), key(again), own, false, call);
                }
                save(file, again);
            } else {
                // Wait for the device to become free only if it is the volume's own disk. After a reboot the path may
                // name another disk, which the host is free to use.
                if (record.get().ofThisBoot() || wrongDisk(record.get(), call).isEmpty()) {
                    awaitFree(resource.volume(), call);
                }
                release(resource.volume(), List.of(key(resource), key(record.get())), call);
                sessions.end(name(resource.volume()), call);
                save(file, record.get().as(Role.IDLE, Sync.CLEAN, RecordStamps.now()));
            }
        }
    }

    /**
     * Waits until the device is unused, because a peer may mount it right after the release. A container may still hold
     * a copy of the mount.
     */
    private static void awaitFree(Volume volume, Call call) throws HostException {
        Path device = device(volume);
        long patience = System.nanoTime() + Mounts.BUSY_RETRY.toNanos();
        while (Files.exists(device)) {
            try {
                new Backing(device, volume).needFree();
                return;
            } catch (HostException e) {
                if (System.nanoTime() > patience || call.left().isZero()) {
                    throw e;
                }
                Poll.every(Duration.ofMillis(50)).pause();
            }
        }
    }

    // --- reservations

    private static ReservationKey key(PrimaryVolume resource) {
        return ReservationKey.of(resource.group(), resource.volume().name(), resource.claim());
    }

    private static ReservationKey key(MirrorRecord record) {
        return ReservationKey.of(record.group(), record.volume().name(), record.claim());
    }

    /** @param guarded whether the disk must support reservations */
    private void take(Path device, ReservationKey key, List<ReservationKey> own, boolean guarded, Call call)
            throws HostException {
        Optional<String> lacking = reservations.lacking(device, call);
        if (lacking.isEmpty()) {
            reservations.take(device, key, own, call);
        } else if (guarded) {
            throw new HostException(device
                    + " can no longer block writes from the previously active appliance, which may still be running: "
                    + lacking.get() + "; to see what a failover now requires, run: sfo check");
        }
    }

    /** Releases the disk if it responds. Otherwise the keys remain, and the next claim preempts them. */
    private void release(Volume volume, List<ReservationKey> own, Call call) {
        Path device = device(volume);
        try {
            if (Files.exists(device) && reservations.lacking(device, call).isEmpty()) {
                for (ReservationKey key : own) {
                    reservations.release(device, key, call);
                }
            }
        } catch (HostException e) {
            call.progress()
                    .accept(device + " stays reserved until the next claim takes over the reservation: "
                            + e.getMessage());
        }
    }

    /**
     * Removes this host's keys. They would otherwise block a later volume on this disk, whose claims start at
     * generation 1.
     */
    private void leave(RecordFile file, MirrorRecord record, Call call) {
        try {
            withSession(file, record.volume(), call, device -> {
                if (Files.exists(device) && reservations.lacking(device, call).isEmpty()) {
                    reservations.leave(device, key(record), call);
                    reservations.leave(device, key(record).released(), call);
                }
                return device;
            });
        } catch (HostException e) {
            call.progress().accept(device(record.volume()) + " may stay reserved: " + e.getMessage());
        }
    }

    /**
     * Describes the claim that has preempted this primary, if any.
     *
     * @param own the keys that this host may hold
     * @throws HostException if the query fails, or a registered key does not belong to this volume
     */
    private Optional<String> takenFrom(MirrorRecord record, List<ReservationKey> own, Call call) throws HostException {
        Path device = device(record.volume());
        if (!Files.exists(device) || reservations.lacking(device, call).isPresent()) {
            return Optional.empty();
        }
        reservations.registered(device, key(record), call);
        return isPrimary(record) ? reservations.takenFrom(device, own, call) : Optional.empty();
    }

    private interface Look<T> {
        T at(Path device) throws HostException;
    }

    private interface Session extends AutoCloseable {
        @Override
        void close() throws HostException;
    }

    /** Runs the action in an iSCSI session if the disk needs one. Only a primary keeps the session afterwards. */
    private <T> T withSession(RecordFile file, Volume volume, Call call, Look<T> look) throws HostException {
        boolean primary = file.record().filter(SharedDisk::isPrimary).isPresent();
        Session session = () -> {
            if (!primary) {
                sessions.end(name(volume), call);
            }
        };
        try (session) {
            sessions.begin(name(volume), call);
            return look.at(device(volume));
        }
    }

    // --- the Mirror interface

    /** Plans never have a mirror step for a shared disk. */
    @Override
    public Adapter<MirroredVolume> mirrored() {
        throw new UnsupportedOperationException("a shared disk is not mirrored");
    }

    /** Unlike {@link #state}, this opens an iSCSI session if necessary. */
    @Override
    public Found reach(String group, Volume volume, Call call) throws HostException {
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            try {
                return withSession(
                        file,
                        volume,
                        call,
                        device -> new Found(state(group, volume, call), reservations.lacking(device, call)));
            } catch (HostException e) {
                MirrorRecord record = file.record().orElseGet(() -> MirrorRecord.fresh(group, volume));
                String why = String.valueOf(e.getMessage());
                return new Found(record.state(record.role(), Sync.FAILED, 0, why), Optional.of(why));
            }
        }
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            if (file.record().isEmpty()) {
                return Unrecorded.state(group, volume);
            }
            MirrorRecord record = file.need();
            Path device = device(volume);
            // A missing device is a failure, except for an iSCSI LUN on a standby, because a standby keeps no session
            // open.
            if (!Files.exists(device) && (isPrimary(record) || !volume.isLun())) {
                new StandbyLock(exec, file).release(call);
                return record.state(
                        record.role(),
                        Sync.FAILED,
                        0,
                        device + " does not exist; check its cables, paths and sessions");
            }
            try {
                record = identified(record, call);
            } catch (HostException e) {
                Role role = record.role() == Role.PRIMARY && !isPrimary(record) ? Role.IDLE : record.role();
                return record.state(role, Sync.FAILED, 0, String.valueOf(e.getMessage()));
            }
            if (record.role() == Role.PRIMARY && !record.ofThisBoot()) {
                return record.state(Role.IDLE, Sync.LOST, 0, "was mounted here when the appliance stopped");
            }
            Optional<String> taken;
            try {
                taken = takenFrom(record, List.of(key(record)), call);
            } catch (HostException e) {
                taken = Optional.of(String.valueOf(e.getMessage()));
            }
            MirrorState state = taken.isPresent()
                    ? record.state(record.role(), Sync.FAILED, 0, taken.get())
                    : record.state(record.role(), record.sync(), 0, "not mirrored: one disk shared by all members");
            return record.role() == Role.PRIMARY || record.sync() == Sync.NEW
                    ? state
                    : new StandbyLock(exec, file)
                            .acquire(volume, call)
                            .map(state::explainedToo)
                            .orElse(state);
        }
    }

    /** Verifies the disk, and returns the record with the link name to announce. */
    private MirrorRecord identified(MirrorRecord record, Call call) throws HostException {
        SharedDiskIdentity identity = identity(record.group(), record.volume());
        // Skip the check on a primary, whose disk was verified at its promotion, and on a new standby, which has not
        // yet learned the disk's identity.
        boolean skip = identity.isRecorded() ? isPrimary(record) : record.sync() == Sync.NEW;
        if (!skip && Files.exists(device(record.volume()))) {
            identity.require(isFormatted(record), call);
        }
        return isPrimary(record) ? record.linked(identity.link(record.session()), "", Optional.empty()) : record;
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        Optional<MirrorRecord> record = file(group, volume.name()).record();
        if (record.isEmpty()) {
            return List.of(ReasonCode.MIRROR_MISSING.blocks(
                    "this appliance has no record of volume " + group + "/" + volume.name(),
                    "sfo volume show " + group + "/" + volume.name()));
        }
        return identity(group, volume).findings(record.get());
    }

    /** An existing file system of the volume's type becomes the volume. Nothing is written to the disk. */
    @Override
    public void adopt(String group, Volume volume, Call call) throws HostException {
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            create(group, volume, call);
            withSession(file, volume, call, device -> {
                identity(group, volume).require(false, call);
                return device;
            });
        }
    }

    /** Checks and records the existing device. */
    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            if (file.record().filter(SharedDisk::isPrimary).isPresent()) {
                return;
            }
            withSession(file, volume, call, device -> {
                if (!Files.exists(device)) {
                    throw new HostException(device + " does not exist; expected the disk of volume " + volume.name()
                            + "at this path on every member; see: lsblk");
                }
                new StandbyLock(exec, file).release(call);
                new Backing(device, volume).needFree();
                identity(group, volume).requireUsable(call);
                return device;
            });
            if (file.record().isEmpty()) {
                identity(group, volume).forget();
                save(file, MirrorRecord.fresh(group, volume));
            } else {
                // Update the record, because an earlier attempt may have named another path.
                save(file, file.need().of(volume));
            }
        }
    }

    /** Keeps an existing file system of the volume's type, with its data. */
    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        Path point = data.resolve(group).resolve(volume.name() + ".format");
        SharedDiskIdentity identity = identity(group, volume);
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            identity.require(false, call);
        }
        identity.requireFormattable(call);
        FileSystems.makeIfNone(exec, device(volume), group, volume, point, call);
        synchronized (file) {
            identity.require(true, call);
        }
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            if (file.record().filter(SharedDisk::isPrimary).isPresent()) {
                throw new HostException("volume " + volume.name() + " of group " + group
                        + " is primary on this appliance; release it first (sfo group destroy " + group + ")");
            }
            Optional<MirrorRecord> record = file.record();
            if (record.isPresent()) {
                leave(file, record.get(), call);
            }
            new StandbyLock(exec, file).release(call);
            file.forget(); // The disk's content is left intact.
            identity(group, volume).forget();
        }
    }

    /** Opens no export. The result only confirms that this appliance has released the disk. */
    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            MirrorRecord record = file.need();
            if (isPrimary(record)) {
                throw new HostException("volume " + volume.name() + " is primary on this appliance under claim "
                        + record.claim().tag() + ": release it first");
            }
            Claims.refuseStale(record, claim);
            save(file, record.of(volume).under(claim).as(Role.SECONDARY, Sync.CLEAN, record.since()));
            return new Target(
                    volume.name(), address, volume.port(), String.join("/", group, volume.name(), claim.tag()));
        }
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) {}

    /** Records the disk identity that the active appliance has confirmed. */
    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        RecordFile file = file(group, volume.name());
        synchronized (file) {
            MirrorRecord record = file.need();
            Claims.refuseStale(record, claim);
            if (!isPrimary(record)) {
                identity(group, volume).learn(link);
                save(
                        file,
                        record.of(volume)
                                .under(claim)
                                .linked(link, "", Optional.empty())
                                .as(Role.SECONDARY, Sync.REPLICATING, RecordStamps.now()));
            }
        }
    }

    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) {}

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        throw notMirrored(volume);
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        throw notMirrored(volume);
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        throw notMirrored(volume);
    }

    private static HostException notMirrored(Volume volume) {
        return new HostException("volume " + volume.name() + " is not mirrored: it is on " + device(volume)
                + ", which all members share");
    }

    @Override
    public void watch(BiConsumer<String, String> listener) {
        listeners.add(listener);
    }
}
