package sfo.ops.volume.sendreceive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.config.load.Settings;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.api.HostException;
import sfo.ops.volume.CertificateAuthority;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolVolume;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.snapshot.SnapServices;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;
import sfo.testing.Ports;

/**
 * Tests snapshot replication between two appliances, each with its own real pool. Appliance a serves the volume, and b
 * receives its snapshots.
 */
@HostTest
@Execution(ExecutionMode.SAME_THREAD)
abstract class SnapshotMirrorContract extends CommandsContract<PrimaryVolume> {
    static final Claim FIRST = claim(1, "a");
    static final Claim SECOND = claim(2, "b");
    static final Claim THIRD = claim(3, "a");
    private static final Pattern NO_ROOM = Pattern.compile("No space left|out of space");
    private static final Facts REPLICA = Facts.of("role", "replica");

    /** Shared by a class's tests, for fixtures that are slow to create. */
    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path home;

    private static final Map<String, SSLContext> KEYS = new HashMap<>();

    /** The current test's directory. */
    Path folder;

    Appliance a;
    Appliance b;
    private int port;
    /** The replication interval. It is longer on the testbed, where one round takes seconds. */
    private Duration every = Duration.ofMillis(Boolean.getBoolean("sfo.testbed") ? 4000 : 300);

    /** An appliance's pool, with methods to inspect and change it as an operator would. */
    interface Pool {
        /** The backing for a volume of this name. */
        String backing(String name);

        /** The snapshots of volume tank, oldest first. Incomplete ones end with {@link SnapshotStore#UNFINISHED}. */
        List<String> snapshots() throws Exception;

        /** Whether the last complete snapshot has this file, with the same content as {@code like}. */
        boolean has(String file, Path like) throws Exception;

        /** Whether part of a large snapshot has arrived. */
        boolean hasSome() throws Exception;

        /** A readable path to the split-brain copy of that name. */
        Path kept(String name) throws Exception;

        /** The names of everything in the pool except volumes and their snapshots. */
        List<String> others() throws Exception;

        /** Fills the pool until this much is free. */
        void fill(int mebibytes) throws Exception;

        /** Undoes {@link #fill}. */
        void free() throws Exception;

        /** Replaces volume tank with foreign storage, and returns the path of a file in it. */
        Path replace() throws Exception;

        /** Makes the pool unavailable, as after a boot that did not find it. */
        void leave() throws Exception;
    }

    @BeforeAll
    static void keys() throws Exception {
        CertificateAuthority authority = new CertificateAuthority(home.resolve("keys"));
        for (String appliance : List.of("a", "b")) {
            authority.keys(appliance);
            KEYS.put(appliance, authority.context(appliance));
        }
    }

    /** Skips the test if this host cannot create the pool. */
    abstract void assumePossible() throws Exception;

    abstract Pool pool(String appliance) throws Exception;

    /** Removes all pools, including a partially created one. */
    abstract void endPools() throws Exception;

    abstract Volume.FileSystem type();

    /** The ZFS commands for this pool's appliance. */
    Zfs zfs(Pool pool) {
        return new Zfs(exec, List.of());
    }

    @BeforeEach
    void aServesAndBHasItsFirstSnapshot() throws Exception {
        folder = Files.createTempDirectory(home, "test");
        require();
        assumePossible();
        port = Ports.reserve();
        a = new Appliance("a", "127.0.0.2");
        b = new Appliance("b", "127.0.0.3");
        a.promote(FIRST);
        a.mirror.format(GROUP, a.volume, call());
        a.write("first", 1);
        link(a, b, FIRST);
    }

    @AfterEach
    void away() throws Exception {
        for (Appliance each : Stream.of(a, b).filter(one -> one != null).toList()) {
            each.mirror.close();
            Mounts.unmount(exec, each.point(), call());
        }
        endPools();
    }

    /** One appliance, with the actions of its agent and operator. */
    final class Appliance {
        final String name;
        final String address;
        final Pool pool;
        final Volume volume;
        final SSLContext keys;
        final FileSystemMount mounts = new FileSystemMount(exec, (group, on) -> path(on));
        SnapshotMirror mirror;
        long limit;

        Appliance(String name, String address) throws Exception {
            this.name = name;
            this.address = address;
            this.pool = pool(name);
            this.volume = new Volume(
                    "tank",
                    0,
                    type(),
                    Volume.Mode.ASYNCHRONOUS,
                    Volume.LinkLoss.SOLO,
                    port,
                    Map.of(name, pool.backing("tank")));
            keys = Objects.requireNonNull(KEYS.get(name));
            mirror = agent();
            mirror.create(GROUP, volume, call());
        }

        private Path records() {
            return folder.resolve(name).resolve("records");
        }

        private SnapshotMirror agent() {
            // The TLS paths are placeholders, because snapshot replication does not read these files.
            StorageNetwork network =
                    new StorageNetwork(address, new Settings.Tls(folder, folder, folder), limit, false);
            return new SnapshotMirror(records(), network, () -> keys, every, exec, zfs(pool));
        }

        void restartAgent() {
            mirror.close();
            mirror = agent();
        }

        /** Restarts the agent with its record marked as belonging to an earlier boot. */
        void cutPower() throws Exception {
            mirror.close();
            RecordFile file = new RecordFile(GROUP, "tank", records().resolve(GROUP));
            MirrorRecord last = file.need();
            file.save(last.was(last.role(), last.sync(), last.since(), "an earlier boot"));
            mirror = agent();
        }

        PrimaryVolume primary(Claim claim) {
            return new PrimaryVolume(GROUP, volume, name, claim);
        }

        void promote(Claim claim) throws HostException {
            mirror.primary().apply(primary(claim), call());
        }

        void serve(Claim claim) throws HostException {
            promote(claim);
            mirror.serves(GROUP, volume, call());
        }

        void release(Claim claim) throws HostException {
            mirror.primary().revert(primary(claim), REPLICA.with("served", "yes"), call());
        }

        MirrorState state() throws HostException {
            return mirror.state(GROUP, volume, call());
        }

        void await(Role role, Sync sync) {
            Awaitility.await(name + " " + role + " " + sync)
                    .atMost(Duration.ofSeconds(30))
                    // Poll rarely on the testbed, where the commands of each poll would starve a transfer.
                    .pollInterval(Duration.ofMillis(Boolean.getBoolean("sfo.testbed") ? 2000 : 100))
                    .until(() -> state().role() == role && state().sync() == sync);
        }

        private Path path(Volume on) {
            return mirror.of(GROUP, on).path();
        }

        /** The volume's directory while it is writable. */
        Path tank() {
            return path(volume);
        }

        Path point() {
            return folder.resolve(name).resolve("mounted");
        }

        void write(String file, int mebibytes) throws IOException {
            writeRandom(tank().resolve(file), mebibytes);
        }

        String lastWhole() throws Exception {
            return pool.snapshots().stream()
                    .filter(snapshot -> !snapshot.endsWith(SnapshotStore.UNFINISHED))
                    .reduce((earlier, later) -> later)
                    .orElseThrow();
        }
    }

    void connect(Appliance from, Appliance to, Claim claim) throws HostException {
        Target target = to.mirror.openTarget(GROUP, to.volume, claim, false, call());
        from.mirror.connect(GROUP, from.volume, claim, target, false, Mirror.OtherSide.EQUAL, call());
    }

    void link(Appliance from, Appliance to, Claim claim) throws HostException {
        connect(from, to, claim);
        from.await(Role.PRIMARY, Sync.REPLICATING);
        to.await(Role.SECONDARY, Sync.REPLICATING);
        assertThat(to.state().link()).isEqualTo(from.state().link()).isNotEmpty();
    }

    /** Waits until b's last snapshot has a's version of the file. */
    void awaitSame(String file) {
        until(file, () -> b.pool.has(file, a.tank().resolve(file)));
    }

    // --- The adapter contract, on the replica

    @Override
    protected Adapter<PrimaryVolume> adapter() {
        return b.mirror.primary();
    }

    @Override
    protected PrimaryVolume resource() {
        return b.primary(SECOND);
    }

    @Override
    protected void halfApply() throws Exception {
        b.mirror.of(GROUP, b.volume).open(call());
    }

    @Override
    protected void takeAway() throws Exception {
        b.mirror.of(GROUP, b.volume).close("nothing", call());
    }

    // --- Scenarios

    @Test
    void replicatesWritesAndKeepsOnlyAFewSnapshots() throws Exception {
        for (int i = 0; i < 4; i++) {
            a.write("f" + i, 1);
            awaitSame("f" + i);
        }
        awaitSame("first");
        assertThat(b.tank()).doesNotExist();

        awaitNextRound(); // This round may replicate access times.
        awaitNextRound();
        List<String> still = b.pool.snapshots();
        awaitNextRound();
        assertThat(b.pool.snapshots())
                .as("nothing was written")
                .isEqualTo(still)
                .hasSizeLessThanOrEqualTo(3);
    }

    /** Waits for a complete replication round that starts after this call. */
    private void awaitNextRound() throws HostException {
        Instant now = Instant.now();
        until("the next round", () -> b.state().since().orElseThrow().isAfter(now));
    }

    @Test
    void ignoresAnInterruptedTransferAndCompletesTheNext() throws Exception {
        a.limit = 2 << 20;
        a.restartAgent();
        a.await(Role.PRIMARY, Sync.SOLO);
        a.write("long", 12);
        String whole = b.lastWhole();
        connect(a, b, FIRST);
        until("some of it is there", b.pool::hasSome);
        assertThat(a.state().sync()).isEqualTo(Sync.SYNCING);
        b.restartAgent();
        a.await(Role.PRIMARY, Sync.SOLO);
        assertThat(b.state().sync()).isEqualTo(Sync.LOST);
        assertThat(b.pool.has("first", a.tank().resolve("first"))).isTrue();
        assertThat(b.lastWhole()).isEqualTo(whole);

        a.limit = 0;
        a.restartAgent();
        link(a, b, FIRST);
        awaitSame("long");
        assertThat(b.pool.snapshots()).noneMatch(name -> name.endsWith(".unfinished"));
    }

    @Test
    void failoverServesTheLastSnapshotAndTheFormerPrimarySavesLaterWrites() throws Exception {
        every = Duration.ofHours(1);
        a.restartAgent();
        a.await(Role.PRIMARY, Sync.SOLO);
        link(a, b, FIRST);
        a.write("late", 1);
        a.cutPower();
        assertThat(a.state().sync()).as("it did not know that it was alone").isEqualTo(Sync.LOST);

        b.serve(SECOND);
        assertThat(b.tank().resolve("first")).hasSameBinaryContentAs(a.tank().resolve("first"));
        assertThat(b.tank().resolve("late")).doesNotExist();
        b.write("of-b", 1);

        link(b, a, SECOND);
        assertThat(a.pool.has("of-b", b.tank().resolve("of-b"))).isTrue();
        String name = "tank.kept-" + FIRST.tag();
        assertThat(a.state().detail()).contains("split-brain copy saved in ", name);
        Path kept = a.pool.kept(name);
        assertThat(kept.resolve("late")).exists();
        assertThatThrownBy(() -> Files.createFile(kept.resolve("more"))).hasMessageContaining("Read-only");
        assertThatThrownBy(() -> a.mirror.openTarget(GROUP, a.volume, FIRST, false, call()))
                .hasMessageContaining("lower claim 1-a");
        assertThatThrownBy(() -> a.promote(FIRST)).hasMessageContaining("lower claim 1-a");

        b.write("last-of-b", 1);
        b.release(SECOND);
        assertThat(b.state().sync()).isEqualTo(Sync.CLEAN);
        Target back = b.mirror.openTarget(GROUP, b.volume, THIRD, true, call());
        assertThat(b.tank()).as("it has nothing that is not on both sides").doesNotExist();
        a.promote(THIRD);
        MirroredVolume mirrored = new MirroredVolume(GROUP, a.volume, THIRD, back);
        a.mirror.mirrored().apply(mirrored, call());
        assertThat(holds(a.mirror.mirrored(), mirrored)).isTrue();
        assertThat(b.pool.has("last-of-b", a.tank().resolve("last-of-b"))).isTrue();
        assertThat(b.state().sync()).isEqualTo(Sync.REPLICATING);
        assertThat(b.pool.others()).isEmpty();
    }

    private SnapshotVolume services(Appliance on) {
        return on.volume
                .dataset()
                .<SnapshotVolume>map(dataset -> new PoolVolume(exec, zfs(on.pool), dataset, on.tank()))
                .orElseGet(() -> new BtrfsVolume(exec, on.tank()));
    }

    /** Takes a snapshot as the named service would, then writes to the volume as the service does for its history. */
    private String autoSnap(Appliance on, String service, AutoService.Kind kind, int day) throws Exception {
        Path record = on.tank().resolve(SnapServices.kindFile(service));
        Files.createDirectories(record.getParent());
        Files.writeString(record, kind.name());
        String name = service + "-2026-03-0" + day + "T030000.000Z";
        services(on).take(name, call());
        on.write("after-" + day, 1);
        return name;
    }

    private List<String> versions(Appliance on) throws HostException {
        return on.mirror.of(GROUP, on.volume).versions().names(call());
    }

    @Test
    void snapshotsOfAutoSnapFollowTheVolumeAndExpireOnBothSides() throws Exception {
        String first = autoSnap(a, "nightly", AutoService.Kind.SNAP, 1);
        String ofSync = autoSnap(a, "offsite", AutoService.Kind.SYNC, 2);
        String second = autoSnap(a, "nightly", AutoService.Kind.SNAP, 3);
        awaitSame("after-3");
        assertThat(versions(b)).containsExactly(first, second);

        services(a).remove(first, call());
        services(a).remove(ofSync, call());
        a.release(FIRST);
        Target toA = a.mirror.openTarget(GROUP, a.volume, SECOND, true, call());
        b.serve(SECOND);
        b.mirror.mirrored().apply(new MirroredVolume(GROUP, b.volume, SECOND, toA), call());
        until(() -> services(b).names(call()).contains(second));
        assertThat(versions(b)).containsExactly(second);
        services(b)
                .folder(second)
                .ifPresent(old ->
                        assertThat(old.toFile().list()).contains("after-2").doesNotContain("after-3"));

        String third = autoSnap(b, "nightly", AutoService.Kind.SNAP, 4);
        services(b).remove(second, call());
        b.release(SECOND);
        b.mirror.openTarget(GROUP, b.volume, THIRD, true, call());
        a.promote(THIRD);
        until(() -> services(a).names(call()).contains(third));
        assertThat(versions(a)).containsExactly(third);
        assertThat(a.pool.others()).as("split-brain copies").isEmpty();
        assertThat(b.pool.others()).isEmpty();

        a.release(THIRD);
        a.mirror.destroy(GROUP, a.volume, call());
        b.mirror.destroy(GROUP, b.volume, call());
        assertThat(a.tank()).doesNotExist();
    }

    /** Leaves b with an auto-snap snapshot, but without the replication snapshot that follows it. */
    private String cutOffAfterAutoSnap() throws Exception {
        a.limit = 2 << 20;
        a.restartAgent();
        a.await(Role.PRIMARY, Sync.SOLO);
        a.write("early", 1);
        String version = autoSnap(a, "nightly", AutoService.Kind.SNAP, 1);
        a.write("long", 12);
        connect(a, b, FIRST);
        until(() -> versions(b).contains(version));
        a.limit = 0;
        a.restartAgent();
        a.await(Role.PRIMARY, Sync.SOLO);
        return version;
    }

    @Test
    void replicationContinuesAfterItWasCutOffBehindASnapshotOfAutoSnap() throws Exception {
        String version = cutOffAfterAutoSnap();
        link(a, b, FIRST);
        awaitSame("long");
        assertThat(versions(b)).containsExactly(version);
    }

    @Test
    void aFailoverBehindASnapshotOfAutoSnapServesTheLastReplicationSnapshot() throws Exception {
        assertThat(cutOffAfterAutoSnap()).isIn(versions(a));
        b.promote(SECOND);
        assertThat(b.tank().toFile().list()).contains("first").doesNotContain("early", "long");
    }

    @Test
    void aSnapshotOfAutoSnapThatDoesNotFitOnTheReplicaDoesNotStopReplication() throws Exception {
        a.restartAgent();
        a.await(Role.PRIMARY, Sync.SOLO);
        String small = autoSnap(a, "nightly", AutoService.Kind.SNAP, 1);
        a.write("large", 30);
        String large = autoSnap(a, "nightly", AutoService.Kind.SNAP, 2);
        Files.delete(a.tank().resolve("large"));
        b.pool.fill(16);

        link(a, b, FIRST);
        b.pool.free();
        awaitSame("after-2");
        assertThat(versions(b)).doesNotContain(large);
        assertThat(versions(a)).containsExactly(small, large);
    }

    @Test
    void aFullReplicaReportsTheErrorAndKeepsItsSnapshots() throws Exception {
        b.pool.fill(6);
        a.write("large", 12);
        a.await(Role.PRIMARY, Sync.SOLO);
        until("its reason", () -> NO_ROOM.matcher(b.state().detail()).find());
        assertThat(b.pool.snapshots())
                .as("the room of what was cut off is free again")
                .noneMatch(name -> name.endsWith(".unfinished"));
        // Free the space first, because inspecting a snapshot needs space too.
        b.pool.free();
        assertThat(b.pool.has("first", a.tank().resolve("first"))).isTrue();
        link(a, b, FIRST);
        awaitSame("large");
        assertThat(b.state().detail()).startsWith("replicated by snapshots");
    }

    @Test
    void refusesASenderThatDoesNotOwnTheClaim() throws Exception {
        a.mirror.disconnect(GROUP, a.volume, call());
        Target target = b.mirror.openTarget(GROUP, b.volume, claim(2, "c"), false, call());
        try (SnapshotLink link = SnapshotLink.to(target, a.keys)) {
            assertThatThrownBy(link::hear).hasMessageContaining("only c may send snapshots");
        }
    }

    @Test
    void refusesASenderWithTheWrongExportName() throws Exception {
        Target target = b.mirror.openTarget(GROUP, b.volume, FIRST, false, call());
        Target guessed = new Target(target.volume(), target.host(), target.port(), target.export() + "0");
        a.mirror.connect(GROUP, a.volume, FIRST, guessed, false, Mirror.OtherSide.EQUAL, call());
        a.await(Role.PRIMARY, Sync.SOLO);
        assertThat(a.state().detail()).contains("refused the request: export " + guessed.export() + " does not exist");
    }

    @Test
    void revertingAFormerPrimarysPromotionRestoresItsState() throws Exception {
        a.cutPower();
        MirrorState before = a.state();
        Facts found = a.mirror.primary().inspect(a.primary(THIRD), call());
        a.promote(THIRD);
        assertThat(a.state().role()).isEqualTo(Role.PRIMARY);
        a.mirror.primary().revert(a.primary(THIRD), found, call());
        assertThat(a.state()).usingRecursiveComparison().ignoringFields("link").isEqualTo(before);
        assertThat(a.tank().resolve("first")).exists();
    }

    @Test
    void refusesLeftoverSnapshotsOfAnEarlierVolume() throws Exception {
        b.mirror.close();
        Files.delete(b.records().resolve(GROUP).resolve("tank.json"));
        b.mirror = b.agent();
        assertThatThrownBy(() -> b.mirror.create(GROUP, b.volume, call()))
                .hasMessageContaining("an earlier volume")
                .hasMessageContaining("no longer needed");
    }

    @Test
    void aReleaseWhoseLastSnapshotDoesNotArriveLeavesBothSidesUnequal() throws Exception {
        b.mirror.closeTarget(GROUP, b.volume, false, call());
        a.write("late", 1);
        a.release(FIRST);
        assertThat(a.state().sync()).isEqualTo(Sync.SOLO);
        assertThat(b.state().sync()).isEqualTo(Sync.LOST);
        a.serve(THIRD);
        assertThat(a.tank().resolve("late")).exists();
    }

    @Test
    void refusesAHandoverToAReplicaWithoutTheLastSnapshot() throws Exception {
        b.mirror.closeTarget(GROUP, b.volume, false, call());
        a.write("late", 1);
        a.release(FIRST);
        Target target = a.mirror.openTarget(GROUP, a.volume, SECOND, false, call());
        b.promote(SECOND);
        b.write("other", 1);
        b.mirror.of(GROUP, b.volume).take(List.of(), call());
        b.mirror.of(GROUP, b.volume).finish(unfinished(b), call());
        assertThatThrownBy(() -> b.mirror.mirrored().apply(new MirroredVolume(GROUP, b.volume, SECOND, target), call()))
                .hasMessageContaining("must match after a switchover");
    }

    /** Gives b a snapshot with this file, as if a had sent it and were then restored from a backup. */
    private String putReplicaAhead(String file) throws Exception {
        b.mirror.closeTarget(GROUP, b.volume, false, call());
        a.write("ends-the-link", 1);
        a.await(Role.PRIMARY, Sync.SOLO);
        SnapshotStore replica = b.mirror.of(GROUP, b.volume);
        replica.open(call());
        b.write(file, 1);
        String ahead = replica.take(List.of(), call());
        replica.finish(ahead, call());
        replica.close("nothing", call());
        return ahead;
    }

    private List<String> filesOfSplitBrainCopies(String... candidates) throws Exception {
        List<String> found = new ArrayList<>();
        for (String copy : b.state().otherCopies().splitBrain()) {
            Path kept = b.pool.kept(copy.substring(copy.lastIndexOf('/') + 1));
            Stream.of(candidates)
                    .filter(file -> Files.exists(kept.resolve(file)))
                    .forEach(found::add);
        }
        return found;
    }

    @Test
    void aReplicaSavesEverySnapshotThatItsPrimaryLacks() throws Exception {
        for (String file : List.of("lost", "lost-again")) {
            String ahead = putReplicaAhead(file);
            assertThat(a.mirror.replicated(GROUP, "tank")).contains(a.mirror.readProgress(GROUP, a.volume, call()));
            assertThat(b.mirror.readProgress(GROUP, b.volume, call()).index())
                    .isGreaterThan(
                            a.mirror.readProgress(GROUP, a.volume, call()).index());
            b.mirror.distrustReplica(GROUP, b.volume, true, call());
            assertThat(b.state().sync()).isEqualTo(Sync.SOLO);
            link(a, b, FIRST);
            assertThat(b.pool.snapshots()).doesNotContain(ahead);
        }
        assertThat(filesOfSplitBrainCopies("lost", "lost-again")).containsExactlyInAnyOrder("lost", "lost-again");
        a.write("more", 1);
        awaitSame("more");
        b.promote(SECOND);
        assertThat(b.tank().resolve("lost")).doesNotExist();
        assertThat(b.tank().resolve("more")).exists();
    }

    @Test
    void aReplicaWithoutACommonSnapshotIsSavedAndCopiedInFull() throws Exception {
        String ahead = putReplicaAhead("lost");
        SnapshotStore replica = b.mirror.of(GROUP, b.volume);
        for (String name : replica.snapshots(call())) {
            if (!name.equals(ahead)) {
                replica.delete(name, call());
            }
        }
        link(a, b, FIRST);
        awaitSame("ends-the-link");
        assertThat(filesOfSplitBrainCopies("lost")).containsExactly("lost");
    }

    static String unfinished(Appliance at) throws Exception {
        return at.pool.snapshots().stream()
                .filter(name -> name.endsWith(".unfinished"))
                .map(name -> name.replace(".unfinished", ""))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void mountsTheVolumeAtTheGroupsMountPoint() throws Exception {
        MountedVolume mounted = new MountedVolume(GROUP, a.volume, a.point().toString(), FIRST);
        Facts before = a.mounts.inspect(mounted, call());
        a.mounts.apply(mounted, call());
        a.mounts.apply(mounted, call());
        assertThat(holds(a.mounts, mounted)).isTrue();
        assertThat(a.point().resolve("data")).isDirectory();
        assertThat(a.point().resolve("first")).hasSameBinaryContentAs(a.tank().resolve("first"));
        MountedVolume stale = new MountedVolume(GROUP, a.volume, a.point().toString(), claim(0, "a"));
        assertThatThrownBy(() -> a.mounts.apply(stale, call())).hasMessageContaining("lower claim 0-a");
        a.mounts.revert(mounted, before, call());
        assertThat(a.mounts.inspect(mounted, call())).isEqualTo(before);
        assertThat(a.point()).doesNotExist();
    }

    @Test
    void aRefusedCreationCanBeRetriedWithAnotherBacking() throws Exception {
        b.mirror.destroy(GROUP, b.volume, call());
        b.mirror.create(GROUP, b.volume.on(Map.of("b", b.pool.backing("refused"))), call());
        b.mirror.create(GROUP, b.volume, call());
        link(a, b, FIRST);
        awaitSame("first");
        assertThat(b.pool.others()).isEmpty();
    }

    @Test
    void aRefusedVolumesBackingStaysReserved() throws Exception {
        b.mirror.destroy(GROUP, b.volume, call());
        b.mirror.create(GROUP, b.volume, call());
        assertThatThrownBy(() -> b.mirror.create("other", b.volume, call()))
                .hasMessageContaining("is already used by volume " + GROUP + "/tank")
                .hasMessageContaining("rm ");
        b.mirror.create(GROUP, b.volume.on(Map.of("b", b.pool.backing("elsewhere"))), call());
        b.mirror.create("other", b.volume, call());
        b.mirror.destroy("other", b.volume, call());
    }

    @Test
    void foreignStorageAtANewVolumesPathIsNeitherUsedNorRemoved() throws Exception {
        b.mirror.destroy(GROUP, b.volume, call());
        b.mirror.create(GROUP, b.volume, call());
        Path own = Files.writeString(b.pool.replace(), "of the operator");
        assertThatThrownBy(() -> b.mirror.create(GROUP, b.volume, call())).hasMessageContaining("already exists");
        assertThatThrownBy(() -> b.promote(SECOND)).hasMessageContaining("already exists");
        b.mirror.destroy(GROUP, b.volume, call());
        assertThat(own).hasContent("of the operator");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void reportsUnreplicatedWritesEvenIfThePoolIsMissing(boolean powerCut) throws Exception {
        a.restartAgent();
        a.await(Role.PRIMARY, Sync.SOLO);
        if (powerCut) {
            a.cutPower();
        } else {
            a.release(FIRST);
        }
        a.pool.leave();
        assertThat(a.state().sync()).isEqualTo(Sync.SOLO);
        assertThat(a.state().detail()).containsPattern("pool is not (mounted|imported)");
    }

    @Test
    void destroyRemovesOnlyTheVolumeAndItsSnapshots() throws Exception {
        assertThatThrownBy(() -> a.mirror.destroy(GROUP, a.volume, call()))
                .hasMessageContaining("is primary on this appliance");
        a.pool.fill(10);
        a.release(FIRST);
        List<String> others = a.pool.others();
        for (Appliance each : List.of(a, b)) {
            each.mirror.destroy(GROUP, each.volume, call());
            assertThat(each.tank()).doesNotExist();
        }
        assertThat(a.pool.others()).isEqualTo(others).hasSize(1);
        assertThat(b.pool.others()).isEmpty();
        b.pool.replace();
        assertThatThrownBy(() -> b.mirror.create(GROUP, b.volume, call())).hasMessageContaining("already exists");
    }

    @Test
    void foreignStorageAtTheReplicasPathIsLeftAloneAfterAReboot() throws Exception {
        b.cutPower();
        Path file = Files.writeString(b.pool.replace(), "foreign");
        FileSystems.folders(file.resolveSibling(""));
        assertThatThrownBy(() -> connect(a, b, FIRST)).hasMessageContaining("does not belong");
        assertThatThrownBy(() -> b.promote(SECOND)).hasMessageContaining("does not belong");
        assertThat(b.state().sync()).isEqualTo(Sync.FAILED);
        assertThat(b.mirror.findings(GROUP, b.volume, call()))
                .extracting(Reason::code)
                .containsExactly("REPLICA-FOREIGN");
        b.mirror.primary().revert(b.primary(SECOND), REPLICA, call());
        b.mirror.destroy(GROUP, b.volume, call());
        assertThat(file).hasContent("foreign").isWritable();
    }

    @Test
    void foreignStorageIsNotOverwrittenByTheFirstSnapshot() throws Exception {
        b.mirror.destroy(GROUP, b.volume, call());
        b.mirror.create(GROUP, b.volume, call());
        b.mirror.openTarget(GROUP, b.volume, FIRST, false, call());
        Path file = Files.writeString(b.pool.replace(), "foreign");
        connect(a, b, FIRST);
        a.await(Role.PRIMARY, Sync.SOLO);
        assertThat(a.state().detail()).contains("does not belong");
        assertThat(file).hasContent("foreign");
    }

    @Test
    void reportsAChildThatIsNotReplicated() throws Exception {
        assertThat(a.mirror.findings(GROUP, a.volume, call())).isEmpty();
        if (a.volume.dataset().isPresent()) {
            zfs(a.pool).need(call(), "zfs", "create", a.volume.dataset().get() + "/projects");
        } else {
            run("btrfs", "subvolume", "create", a.tank() + "/projects");
            new BtrfsVolume(exec, a.tank()).take("nightly", call());
        }
        assertThat(a.mirror.findings(GROUP, a.volume, call())).singleElement().satisfies(finding -> {
            assertThat(finding.code()).isEqualTo("CHILD-NOT-REPLICATED");
            assertThat(finding.text()).endsWith("projects").doesNotContain("nightly");
        });
        assertThat(b.mirror.findings(GROUP, b.volume, call())).isEmpty();
    }
}
