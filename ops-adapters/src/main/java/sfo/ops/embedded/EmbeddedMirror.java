package sfo.ops.embedded;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.embedded.Volumes.Before;
import sfo.ops.embedded.Volumes.Entry;
import sfo.ops.embedded.Volumes.Running;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.ops.faults.Faults;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.plan.Resource;

/** Mirrors one directory to another, always synchronously. A target's host is the appliance's name. */
final class EmbeddedMirror implements Mirror {
    private final EmbeddedHost host;
    private final Volumes volumes;
    private final MirrorWatch watch;
    private final Secondary secondary;

    EmbeddedMirror(EmbeddedHost host, Volumes volumes) {
        this.host = host;
        this.volumes = volumes;
        this.watch = new MirrorWatch(host, volumes);
        this.secondary = new Secondary(host, volumes);
    }

    /** Treats the volume as one chunk, whose checksum covers all file names and contents. */
    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        if (first > 0) {
            return List.of();
        }
        Path root = volumes.data(new VolumeId(group, volume.name()));
        return host.act(() -> {
            CRC32 sum = new CRC32();
            try (Stream<Path> walk = Files.walk(root)) {
                for (Path file : walk.sorted().toList()) {
                    sum.update(root.relativize(file).toString().getBytes(StandardCharsets.UTF_8));
                    if (Files.isRegularFile(file)) {
                        sum.update(Files.readAllBytes(file));
                    }
                }
            }
            return List.of(sum.getValue());
        });
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return host.faults().around(new PrimaryAdapter(host, volumes));
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        return host.faults().around(new MirroredAdapter(host, volumes, this));
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        return host.act(() -> {
            if (volumes.entry(id).isEmpty()) {
                return new MirrorState(
                        group,
                        volume.name(),
                        Role.IDLE,
                        Claim.NONE,
                        Sync.NEW,
                        Optional.empty(),
                        0,
                        "",
                        "not created on " + host.appliance());
            }
            Entry entry = volumes.settle(id);
            Running running = volumes.running(id);
            String kept = entry.kept().isEmpty() ? "" : "split-brain copy in " + entry.kept();
            Hold hold = volumes.holds().state(id, running.role(), entry.sync());
            return new MirrorState(
                            group,
                            volume.name(),
                            running.role(),
                            entry.claim(),
                            entry.sync(),
                            entry.since(),
                            0,
                            hold == Hold.WAITING ? volumes.holds().link(id).orElse("") : running.export(),
                            kept)
                    .withHold(hold);
        });
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {
        host.change(() -> volumes.holds().arm(new VolumeId(group, volume.name()), hold));
    }

    /** Held writes have failed here, so a primary whose writes would be discarded stays blocked. */
    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        host.change(() -> {
            Entry entry = volumes.settle(id);
            if (volumes.holds().link(id).equals(Optional.of(link))) {
                if (entry.sync() == Sync.BLOCKED && entry.onLinkLoss() != LinkLoss.BLOCK && !discardable) {
                    volumes.record(id, entry.with(Sync.SOLO, entry.since()));
                }
                volumes.holds().release(id);
            }
        });
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        if (volume.common().isPresent()) {
            throw new HostException(
                    "an embedded appliance has no " + volume.common().get()
                            + ": its volumes are directories; expected none of --drbd, --shared and --btrfs");
        }
        host.change(() -> {
            Files.createDirectories(volumes.data(id));
            if (volumes.entry(id).isEmpty()) {
                volumes.record(
                        id,
                        new Entry(
                                Role.IDLE,
                                Claim.NONE,
                                Sync.NEW,
                                Optional.of(Instant.now()),
                                false,
                                Optional.empty(),
                                volume.onLinkLoss(),
                                ""));
            }
        });
    }

    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        host.change(() -> {
            List<String> there = Disk.names(volumes.data(id));
            Path mark = volumes.data(id).resolve(FileSystems.MARK);
            if (!there.isEmpty()) {
                throw new IOException(id + " is not empty: " + String.join(", ", there)
                        + "; destroy it and create it again if that data is not needed");
            }
            if (!Files.exists(mark)) {
                byte[] kind = volume.fileSystem().name().getBytes(StandardCharsets.UTF_8);
                volumes.write(id, FileSystems.MARK, 0, kind, false);
            }
        });
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        host.change(() -> {
            if (volumes.running(id).role() == Role.PRIMARY) {
                throw new IOException(id + " is primary on " + host.appliance() + ": release it first");
            }
            volumes.runs(id, Running.NOTHING);
            Disk.deleteTree(volumes.folder(id));
        });
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        // The name identifies the link, so it must differ from that of a former standby under the same claim.
        String export = group + "/" + volume.name() + "/" + claim.tag() + "@" + host.appliance();
        Target target = new Target(volume.name(), host.appliance(), volume.port(), export);
        change("open-target", call, () -> secondary.open(id, claim, equal, target));
        return target;
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        change("target-begins", call, () -> secondary.begins(id, claim, target));
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        change("target-synced", call, () -> secondary.synced(id, claim, link));
    }

    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        change("close-target", call, () -> secondary.close(id, inOrder));
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        host.faults().around("connect", Faults.APPLY, call, () -> {
            boolean reached = host.act(() -> host.world().locked(() -> reaches(id, claim, target)));
            if (!reached) {
                return true; // The mirror is already connected.
            }
            if (!equal) {
                other.begins();
            }
            host.change(() -> connect(id, claim, target, equal));
            watch.resume();
            return true;
        });
    }

    /** Makes a change at which a test can inject the fault of this name. */
    private void change(String fault, Call call, EmbeddedHost.Change change) throws HostException {
        host.faults().around(fault, Faults.APPLY, call, () -> {
            host.change(change);
            return true;
        });
    }

    /** Validates the target. Returns false if the mirror is already connected. */
    private boolean reaches(VolumeId id, Claim claim, Target target) throws IOException {
        Entry entry = volumes.settle(id);
        Running running = volumes.running(id);
        if (running.role() != Role.PRIMARY || !entry.claim().equals(claim)) {
            throw new IOException(id + " is not primary on " + host.appliance() + " under claim " + claim.tag()
                    + " (it is " + running.role() + ", claim " + entry.claim().tag() + ")");
        }
        if (running.export().equals(target.export()) && volumes.connected(id, running)) {
            return false;
        }
        World world = host.world();
        if (!world.linked(host.appliance(), target.host())) {
            throw new IOException(host.appliance() + " cannot reach the export of " + id + " on " + target.host()
                    + ": the peer is powered off, or a cable is disconnected");
        }
        Volumes theirs = new Volumes(world, target.host());
        Running there = theirs.running(id);
        if (there.role() != Role.SECONDARY
                || !there.export().equals(target.export())
                || !there.claim().equals(claim)) {
            throw new IOException(target.host() + " has no export \"" + target.export() + "\" (it has \""
                    + there.export() + "\"): a newer claim exists, or the export was closed");
        }
        return true;
    }

    private void connect(VolumeId id, Claim claim, Target target, boolean equal) throws IOException {
        if (!reaches(id, claim, target)) {
            return;
        }
        World world = host.world();
        Volumes theirs = new Volumes(world, target.host());
        if (!equal && theirs.need(id).sync() != Sync.INCONSISTENT) {
            throw new IOException(target.host() + " has not recorded that " + id + " is about to be overwritten");
        }
        Entry entry = volumes.need(id);
        // Write the record first. If the steps below are interrupted, the mirror has no connection and becomes SOLO.
        volumes.record(
                id, equal ? entry.with(Sync.REPLICATING) : entry.withoutBefore().with(Sync.SYNCING));
        volumes.holds().onConnected(id, target.export());
        long boot = world.power(host.appliance()).boot();
        theirs.runs(id, new Running(Role.SECONDARY, claim, target.export(), host.appliance(), boot, Optional.empty()));
        long peerBoot = world.power(target.host()).boot();
        volumes.runs(id, new Running(Role.PRIMARY, claim, target.export(), target.host(), peerBoot, Optional.empty()));
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        VolumeId id = new VolumeId(group, volume.name());
        change("disconnect", call, () -> endInOrder(id, host, volumes));
    }

    /** Ends the mirror cleanly: tells the secondary that it has every write, and leaves the primary alone. */
    static void endInOrder(VolumeId id, EmbeddedHost host, Volumes volumes) throws IOException {
        Entry entry = volumes.settle(id);
        Running running = volumes.running(id);
        if (running.role() != Role.PRIMARY || running.peer().isEmpty()) {
            return;
        }
        if (entry.sync() == Sync.REPLICATING) {
            Volumes theirs = new Volumes(host.world(), running.peer());
            Running there = theirs.running(id);
            theirs.runs(
                    id, new Running(there.role(), there.claim(), there.export(), "", 0, Optional.of(Instant.now())));
        }
        volumes.record(id, entry.with(volumes.keepsHold(id, entry) ? Sync.BLOCKED : Sync.SOLO));
        volumes.runs(id, running.disconnected());
    }

    /** The volume's state before its promotion. Repeating the promotion preserves it. */
    static Optional<Before> before(Entry entry) {
        return entry.side() == Role.PRIMARY
                ? entry.before()
                : Optional.of(new Before(entry.side(), entry.sync(), entry.since()));
    }

    @Override
    public void watch(BiConsumer<String, String> listener) {
        watch.add(listener);
    }

    void close() {
        watch.close();
    }
}
