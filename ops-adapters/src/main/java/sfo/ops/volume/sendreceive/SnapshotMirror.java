package sfo.ops.volume.sendreceive;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.volume.CountedProgress;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.MirroredAdapter;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.plan.Resource;

/**
 * The mirror for volumes that are stored in each appliance's own btrfs or ZFS pool and are replicated by periodic
 * snapshots. A replica is always consistent and always slightly behind. Only a switchover, which sends a final
 * snapshot, leaves both copies identical.
 */
public final class SnapshotMirror implements Mirror, CountedProgress, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotMirror.class);
    /** How long a replica waits for an overdue snapshot. */
    private static final Duration LATE = Duration.ofSeconds(10);

    private final Path data;
    private final StorageNetwork network;
    private final Supplier<SSLContext> keys;
    private final Duration every;
    private final Exec exec;
    private final Zfs zfs;
    private final Map<String, SnapshotReplica> sides = new ConcurrentHashMap<>();
    private final List<BiConsumer<String, String>> listeners = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService watcher = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("snapshot-watch").factory());

    /**
     * @param data the directory of the durable records
     * @param keys the TLS context for mutual authentication
     * @param every the replication interval
     */
    public SnapshotMirror(Path data, StorageNetwork network, Supplier<SSLContext> keys, Duration every, Exec exec) {
        this(data, network, keys, every, exec, new Zfs(exec, List.of()));
    }

    SnapshotMirror(Path data, StorageNetwork network, Supplier<SSLContext> keys, Duration every, Exec exec, Zfs zfs) {
        this.data = data;
        this.network = network;
        this.keys = keys;
        this.every = every;
        this.exec = exec;
        this.zfs = zfs;
        var _ = watcher.scheduleWithFixedDelay(() -> sides.forEach(this::look), 1, 1, TimeUnit.SECONDS);
    }

    /** The missing prerequisites of btrfs and ZFS volumes, by plugin. */
    public Map<String, List<Lack>> lacks() {
        return new TreeMap<>(Map.of(Volume.BTRFS_PLUGIN, Subvolume.lacks(), Volume.ZFS_PLUGIN, zfs.lacks(Map.of())));
    }

    SnapshotReplica side(String group, String volume) {
        return sides.computeIfAbsent(
                group + "/" + volume, key -> new SnapshotReplica(new RecordFile(group, volume, data.resolve(group))));
    }

    /** The volume's local storage. */
    SnapshotStore of(String group, Volume volume) {
        Optional<String> dataset = volume.dataset();
        if (dataset.isPresent()) {
            Path point = data.resolve(group).resolve(volume.name());
            return new ZfsDataset(exec, zfs, group + "/" + volume.name(), dataset.get(), point);
        }
        return new Subvolume(
                exec,
                group,
                Path.of(volume.subvolume().orElseThrow()),
                new SubvolumeIdentity(data.resolve(group).resolve(volume.name() + ".subvolume")));
    }

    /** The directory that holds the volume while it is primary. */
    public Path path(String group, Volume volume) {
        return of(group, volume).path();
    }

    private void look(String name, SnapshotReplica side) {
        boolean changed = false;
        @Nullable SnapshotSender sender;
        @Nullable SnapshotReceiver receiver;
        synchronized (side) {
            sender = side.sender;
            receiver = side.receiver;
            try {
                changed = side.file.record().isPresent() && side.examine(patience());
            } catch (HostException | RuntimeException e) {
                LOG.debug("Cannot inspect {}: {}", name, e.getMessage()); // The next poll tries again.
            }
        }
        if (sender != null) {
            sender.closeIfSilent();
        }
        if (receiver != null) {
            receiver.closeIfSilent();
        }
        if (changed) {
            tell(name);
        }
    }

    private Duration patience() {
        return every.multipliedBy(2).plus(LATE);
    }

    private void tell(String name) {
        String[] names = name.split("/", 2);
        listeners.forEach(listener -> listener.accept(names[0], names[1]));
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return new SnapshotPrimary(this);
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        return new MirroredAdapter(this, this::mirrorsTo, List::of, false);
    }

    private Optional<Target> mirrorsTo(String group, Volume volume, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        synchronized (side) {
            return side.file
                    .record()
                    .filter(record -> side.sender != null && record.sync() == Sync.REPLICATING)
                    .flatMap(MirrorRecord::target);
        }
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        synchronized (side) {
            if (side.file.record().isEmpty()) {
                return Unrecorded.state(group, volume);
            }
            side.examine(patience());
            return side.state(of(group, volume), patience(), call);
        }
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        Optional<MirrorRecord> record;
        synchronized (side) {
            record = side.file.record();
        }
        return record.isEmpty()
                ? List.of()
                : new SnapshotFindings(zfs, group, volume)
                        .ofReplicated(of(group, volume), SnapshotReplica.isPrimary(record.get()), call);
    }

    /** Findings for a block-level volume that holds a ZFS pool; none for any other volume. */
    public List<Reason> poolFindings(String group, Volume volume, Call call) {
        return new SnapshotFindings(zfs, group, volume).ofPool(call);
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        create(group, volume, false, call);
    }

    @Override
    public void adopt(String group, Volume volume, Call call) throws HostException {
        create(group, volume, true, call);
    }

    @Override
    public void checkRecoverable(String group, Volume volume, Call call) throws HostException {
        SnapshotStore here = of(group, volume);
        String missing = here.look(call).missing();
        if (!missing.isEmpty()) {
            throw new HostException("volume " + volume.name() + ": " + missing);
        }
        here.requireOwn(call);
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        synchronized (side) {
            checkRecoverable(group, volume, call);
            if (side.file.record().isEmpty()) {
                MirrorRecord fresh = MirrorRecord.fresh(group, volume);
                side.file.save(
                        of(group, volume).exists(call)
                                ? fresh.in(Sync.SOLO, fresh.since())
                                : fresh.as(Role.SECONDARY, Sync.LOST, fresh.since()));
            }
        }
    }

    private void create(String group, Volume volume, boolean adopts, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            SnapshotStore here = of(group, volume);
            // A record in state NEW may be left from a creation that another member refused, so check the backing
            // again. This retry may name a different backing, or foreign storage may have appeared at the original
            // location.
            Optional<MirrorRecord> refused = record.filter(SnapshotReplica::isNew);
            Optional<Volume> elsewhere = refused.map(MirrorRecord::volume)
                    .filter(was -> !was.common().equals(volume.common()));
            if (elsewhere.isPresent()) {
                of(group, elsewhere.get()).unprepare(call);
            }
            if (record.isEmpty() || refused.isPresent()) {
                refuseShared(group, volume);
            }
            // A standby whose pool was replaced starts again with an empty replica.
            boolean lost =
                    record.filter(known -> !SnapshotReplica.isPrimary(known)).isPresent()
                            && !here.look(call).missing().isEmpty();
            if (record.isEmpty() || elsewhere.isPresent() || lost || (refused.isPresent() && here.isTaken(call))) {
                if (!adopts || !here.adopt(call)) {
                    here.prepare(call);
                }
                side.file.save(MirrorRecord.fresh(group, volume));
            }
        }
    }

    /**
     * Rejects a backing that another volume's record names, even if that volume's creation was refused. Only the
     * records show which volume owns a subvolume.
     */
    private void refuseShared(String group, Volume volume) throws HostException {
        for (RecordFile file : RecordFile.all(data)) {
            String other = file.group + "/" + file.volume;
            if (!other.equals(group + "/" + volume.name())
                    && file.record()
                            .map(MirrorRecord::volume)
                            .flatMap(Volume::common)
                            .equals(volume.common())) {
                throw new HostException(volume.common().orElse("") + " is already used by volume " + other
                        + ", possibly left over from a creation that another appliance refused; expected an unused location. If "
                        + other + " is not in the volume list (sfo volume show), run: rm "
                        + data.resolve(other + ".json"));
            }
        }
    }

    /**
     * The file system already exists, so this only creates the standard directories. An adopted subvolume is left as it
     * is.
     */
    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        Io.TERSE.run("cannot create the directories of volume " + volume.name(), () -> {
            SnapshotStore here = of(group, volume);
            if (!here.isAdopted()) {
                FileSystems.folders(here.path());
            }
        });
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        stopReceiving(side);
        synchronized (side) {
            if (side.file.record().filter(SnapshotReplica::isPrimary).isPresent()) {
                throw new HostException("volume " + volume.name() + " of group " + group
                        + " is primary on this appliance; release it first (sfo group destroy " + group + ")");
            }
            if (side.file.record().isPresent()) {
                of(group, volume).deleteAll(call);
                side.file.forget();
            }
        }
    }

    // --- Replica

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        synchronized (side) {
            MirrorRecord record = side.file.need();
            if (SnapshotReplica.isPrimary(record)) {
                throw new HostException("volume " + volume.name() + " is primary on this appliance under claim "
                        + record.claim().tag()
                        + " and cannot receive snapshots from another primary; release it first");
            }
            Claims.refuseStale(record, claim);
            if (side.receiver != null && record.claim().equals(claim)) {
                return side.receiver.target;
            }
        }
        stopReceiving(side);
        synchronized (side) {
            SnapshotStore here = of(group, volume);
            MirrorRecord record = side.file.need();
            here.requireOwn(call);
            here.leave(record.claim().tag(), call);
            here.removeUnfinished(call);
            String session = RecordStamps.newSession();
            Target target = new Target(
                    volume.name(),
                    network.address(),
                    volume.port(),
                    String.join("/", group, volume.name(), claim.tag(), session));
            MirrorRecord next =
                    record.of(volume).under(claim).after(Optional.empty()).linked(session, "", Optional.empty());
            side.file.save(
                    equal
                            ? next.as(Role.SECONDARY, Sync.REPLICATING, RecordStamps.now())
                            : next.was(
                                    Role.SECONDARY,
                                    here.last(call).isPresent() ? Sync.LOST : Sync.NEW,
                                    record.sync() == Sync.REPLICATING ? side.file.lastAlive(record) : record.since(),
                                    record.boot()));
            side.receiver = new SnapshotReceiver(target, claim.appliance(), here, keys, new Arrivals(side, here));
            return target;
        }
    }

    /** Stores a receiver's results, on the receiver's thread. */
    private final class Arrivals implements SnapshotReceiver.Arrival {
        private final SnapshotReplica side;
        private final SnapshotStore store;

        Arrivals(SnapshotReplica side, SnapshotStore store) {
            this.side = side;
            this.store = store;
        }

        @Override
        public void upTo(SnapshotReceiver by, Instant when) throws HostException {
            synchronized (side) {
                requireOpen(by);
                side.equal(Role.SECONDARY, when);
            }
            tell(side.file.group + "/" + side.file.volume);
        }

        @Override
        public void backTo(SnapshotReceiver by, Optional<String> common, Call call) throws HostException {
            synchronized (side) {
                requireOpen(by);
                MirrorRecord record = side.file.need();
                if (common.isEmpty()) {
                    side.file.save(record.as(Role.SECONDARY, Sync.NEW, record.since()));
                }
                store.backTo(common, record.claim().tag(), call);
            }
        }

        private void requireOpen(SnapshotReceiver by) throws HostException {
            if (side.receiver != by) {
                throw new HostException("the export " + by.target.export() + " is closed");
            }
        }
    }

    /** An older replica needs no record, because each transfer starts from the last snapshot that both sides have. */
    @Override
    public void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        if (ahead) {
            SnapshotReplica side = side(group, volume.name());
            stopReceiving(side);
            synchronized (side) {
                MirrorRecord record = side.file.need();
                side.file.save(record.linked("", "", Optional.empty()).as(Role.IDLE, Sync.SOLO, record.since()));
            }
        }
    }

    @Override
    public Optional<VolumeProgress> replicated(String group, String volume) {
        return side(group, volume).progress;
    }

    @Override
    public VolumeProgress readProgress(String group, Volume volume, Call call) throws HostException {
        checkRecoverable(group, volume, call);
        return of(group, volume).progress(call);
    }

    /** Aborts any transfer in progress. */
    void stopReceiving(SnapshotReplica side) {
        @Nullable SnapshotReceiver receiver;
        synchronized (side) {
            receiver = side.receiver;
            side.receiver = null;
        }
        if (receiver != null) {
            receiver.close();
        }
    }

    /** Nothing to record: the last complete snapshot stays valid during a transfer. */
    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) {}

    /** Nothing to record: the receiver records each snapshot as it arrives. */
    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) {}

    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        stopReceiving(side);
        synchronized (side) {
            side.examine(patience());
        }
    }

    // --- Primary

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        SnapshotReplica side = side(group, volume.name());
        @Nullable SnapshotSender before;
        synchronized (side) {
            MirrorRecord record = side.file.need();
            Claims.refuseStale(record, claim);
            if (!SnapshotReplica.isPrimary(record)) {
                throw new HostException("volume " + volume.name()
                        + " is not primary on this appliance, so it cannot be replicated from here");
            }
            before = side.sender;
            if (before != null && before.target.equals(target)) {
                return;
            }
        }
        if (before != null) {
            before.stop();
        }
        SnapshotSender sender = new SnapshotSender(
                target, of(group, volume), keys, every, network.resyncLimit(), new Heard(group, volume, side));
        if (equal) {
            sender.needEqual(call);
        }
        synchronized (side) {
            MirrorRecord record = side.file.need();
            String session = target.export().substring(target.export().lastIndexOf('/') + 1);
            MirrorRecord next = record.of(volume).under(claim).linked(session, "", Optional.of(target));
            side.file.save(
                    equal
                            ? next.as(Role.PRIMARY, Sync.REPLICATING, RecordStamps.now())
                            : next.as(Role.PRIMARY, Sync.SYNCING, record.since()));
            side.sender = sender;
        }
        sender.start();
    }

    /** Receives a sender's results, on the sender's thread. */
    final class Heard {
        private final String name;
        private final SnapshotReplica side;

        Heard(String group, Volume volume, SnapshotReplica side) {
            this.name = group + "/" + volume.name();
            this.side = side;
        }

        /** The replica has all writes up to {@code when}. */
        void delivered(SnapshotSender by, Instant when, VolumeProgress progress) throws HostException {
            synchronized (side) {
                if (side.sender != by) {
                    return;
                }
                side.equal(Role.PRIMARY, when);
                side.progress = Optional.of(progress);
            }
            tell(name);
        }

        void failed(SnapshotSender by, String why) {
            synchronized (side) {
                if (side.sender != by) {
                    return;
                }
                if (!why.equals(side.trouble)) {
                    LOG.warn("{}: {}", name, why);
                }
                side.sender = null; // The next poll records the state.
                side.trouble = why;
            }
            tell(name);
        }
    }

    /** Sends the final snapshot and stops replication. Returns whether the replica has every write. */
    boolean finish(SnapshotReplica side, Call call) {
        @Nullable SnapshotSender sender;
        synchronized (side) {
            sender = side.sender;
        }
        if (sender == null) {
            return false;
        }
        try {
            sender.finish(call);
            return true;
        } catch (HostException e) {
            LOG.warn("{}", e.getMessage());
            sender.stop();
            return false;
        }
    }

    @Override
    public void serves(String group, Volume volume, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        synchronized (side) {
            side.file.save(side.file.need().served());
        }
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        SnapshotReplica side = side(group, volume.name());
        finish(side, call);
        synchronized (side) {
            side.sender = null;
            side.examine(patience());
        }
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        throw new HostException(
                "volume " + volume.name() + " is replicated by snapshots; its file system keeps its own checksums");
    }

    @Override
    public void watch(BiConsumer<String, String> listener) {
        listeners.add(listener);
    }

    /** Stops replication when the agent ends. The volumes stay in service. */
    @Override
    public void close() {
        watcher.shutdownNow();
        sides.values().forEach(side -> {
            stopReceiving(side);
            synchronized (side) {
                if (side.sender != null) {
                    side.sender.stop();
                }
            }
        });
    }
}
