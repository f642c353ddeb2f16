package sfo.ops.volume.qemu;

import static sfo.ops.Samples.GROUP;
import static sfo.ops.Sandbox.EXEC;
import static sfo.ops.Sandbox.addNamespace;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.ip;
import static sfo.ops.Sandbox.require;
import static sfo.ops.Sandbox.run;
import static sfo.ops.Sandbox.unchecked;
import static sfo.ops.Sandbox.until;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import sfo.config.load.Settings;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.ops.volume.CertificateAuthority;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolImport;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.guard.DeviceLock;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.repair.Replica;
import sfo.ops.volume.repair.VolumeRepair;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.Internals;

/** Two appliances in network namespaces, each with the built-in mirror. The test acts in place of their agents. */
public final class MirrorPair {
    /** The size of an ext4 volume, unless a test needs more. */
    static final long SMALL = 64L << 20;

    /** A volume size that suits XFS, which needs 300 MiB. */
    static final long LARGE = 320L << 20;

    public final Appliance a;
    public final Appliance b;
    final CertificateAuthority authority;
    private final Sandbox sandbox;
    private final Namespace bridge;
    private Duration tick = Duration.ofMillis(100);
    private long resyncLimit;

    interface Action {
        void run() throws HostException;
    }

    public MirrorPair(Sandbox sandbox) {
        this(sandbox, EXEC);
    }

    /** @param exec runs the commands of both mirrors */
    MirrorPair(Sandbox sandbox, Exec exec) {
        require(StorageDaemon.TOOL, "nft", "mkfs.xfs", "openssl");
        this.sandbox = sandbox;
        bridge = addNamespace(sandbox.id + "sw");
        ip(bridge, "link add br0 up type bridge");
        authority = new CertificateAuthority(sandbox.dir.resolve("keys"));
        a = new Appliance("a", "10.79.0.1", exec);
        b = new Appliance("b", "10.79.0.2", exec);
        // Unmount before stopping any daemon, because an unmount may wait for the replica.
        List.of(a, b).forEach(each -> sandbox.atEnd(() -> Mounts.unmount(exec, each.point(), call())));
    }

    public static Volume volume(FileSystem type) {
        return volume(type, Mode.SYNCHRONOUS, LinkLoss.SOLO);
    }

    static Volume volume(FileSystem type, Mode mode, LinkLoss loss) {
        return new Volume(
                "v1", type == FileSystem.EXT4 ? SMALL : LARGE, type, mode, loss, Samples.MIRROR_PORT, Map.of());
    }

    /** Uses the default polling interval. Without this call, the mirrors poll their daemons ten times a second. */
    void useDefaultTick() {
        tick = QemuObserver.TICK;
        a.restartAgent();
        b.restartAgent();
    }

    /** @param bytesPerSecond 0 for no limit */
    void limitResyncs(long bytesPerSecond) {
        resyncLimit = bytesPerSecond;
        a.restartAgent();
        b.restartAgent();
    }

    /** The first offset at which the replicas differ, or -1. */
    long mismatch() throws IOException {
        return Files.mismatch(image("a"), image("b"));
    }

    Path image(String appliance) {
        return image(appliance, "v1");
    }

    Path image(String appliance, String volume) {
        return sandbox.dir.resolve(appliance + "/data/volumes/" + GROUP + "/" + volume + ".img");
    }

    /** The switch silently drops all packets. */
    void cut() {
        cutAfter(0);
    }

    void cutAfter(int bytes) {
        sandbox.atEnd(this::heal);
        run(
                Sandbox.in(bridge),
                "nft",
                "table bridge cut { chain f { type filter hook forward priority 0; quota over " + bytes
                        + " bytes drop; }; }");
    }

    void heal() {
        run(Sandbox.in(bridge), "nft", "flush ruleset");
    }

    /** Creates the volume on both appliances, mounts it on a, and mirrors it to b. */
    void serve(Volume volume, Claim claim) throws HostException {
        b.mirror.create(GROUP, volume, call());
        a.format(volume, claim);
        a.mount(volume, claim);
        mirror(a, b, volume, claim);
    }

    /** Writes to {@code data/records} on a. */
    RecordWriter startWriter() throws IOException {
        return RecordWriter.appendingTo(sandbox, a.point().resolve("data/records"));
    }

    /** Runs a resync to its end, and tells the replica that it is up to date. */
    public void mirror(Appliance from, Appliance to, Volume volume, Claim claim) throws HostException {
        begin(from, to, volume, claim);
        from.await(volume, Sync.REPLICATING);
        to.targetSynced(volume, claim, from.state(volume).link());
    }

    /** Starts a resync. */
    void begin(Appliance from, Appliance to, Volume volume, Claim claim) throws HostException {
        Target target = to.openTarget(volume, claim, false);
        from.connect(volume, claim, target, false, to.asReplica(volume, claim, target, () -> {}));
    }

    /** One appliance. Its methods call the mirror inside its network namespace. */
    public final class Appliance {
        final String name;
        final String address;
        final Path runtime;
        final Namespace namespace;
        final Settings.Tls keys;
        final FileSystemMount mount;
        public QemuMirror mirror;
        private final Path home;
        private final Exec exec;
        private Zfs zfs;
        private @Nullable ZfsDaemon zfsDaemon;

        private Appliance(String name, String address, Exec exec) {
            this.name = name;
            this.address = address;
            this.exec = exec;
            home = sandbox.dir.resolve(name);
            runtime = home.resolve("run");
            keys = authority.keys(name);
            namespace = addNamespace(sandbox.id + name);
            ip(bridge, "link add p" + name + " up master br0 type veth peer name eth0 netns " + namespace);
            ip(namespace, "addr add " + address + "/24 dev eth0", "link set eth0 up");
            zfs = new Zfs(exec, List.of());
            mirror = newMirror();
            mount = new FileSystemMount(exec, (group, volume) -> mirror.disk(group, volume.name()));
            sandbox.atEnd(this::endDaemons);
        }

        private QemuMirror newMirror() {
            // Do not use a kernel NBD device, because it would outlive a simulated power cut.
            StorageNetwork network = new StorageNetwork(address, keys, resyncLimit, false);
            return unchecked(
                    () -> get(() -> new QemuMirror(name, home.resolve("data"), runtime, network, exec, zfs, tick)));
        }

        <T> T get(Callable<T> work) throws HostException {
            return namespace.call(work, call(120));
        }

        void act(Action action) throws HostException {
            get(() -> {
                action.run();
                return true;
            });
        }

        public PoolImport withZfs() throws Exception {
            return withZfs(name);
        }

        /** Starts a separate ZFS daemon for this appliance. Its pools record the given host name. */
        public PoolImport withZfs(String hostName) throws Exception {
            zfsDaemon = ZfsDaemon.start(sandbox, hostName);
            zfs = new Zfs(exec, zfsDaemon.within());
            restartAgent();
            return new PoolImport(zfs, (group, volume) -> mirror.disk(group, volume.name()));
        }

        public Zfs zfs() {
            return zfs;
        }

        public ZfsDaemon zfsDaemon() {
            return Objects.requireNonNull(zfsDaemon);
        }

        void restartAgent() {
            mirror.close();
            mirror = newMirror();
        }

        /** Kills the daemons, and marks the volume's record as written during an earlier boot. */
        void cutPower(Volume volume) throws HostException {
            mirror.close();
            kill(volume);
            RecordFile file = new RecordFile(GROUP, volume.name(), home.resolve("data/mirror/" + GROUP));
            MirrorRecord last = file.need();
            file.save(last.was(last.role(), last.sync(), last.since(), "an earlier boot"));
            mirror = newMirror();
        }

        /** Creates, promotes and formats the volume. */
        public void format(Volume volume, Claim claim) throws HostException {
            mirror.create(GROUP, volume, call());
            promote(volume, claim);
            // Allow extra time: mkfs queries every mounted loop device, so it blocks while other tests hold writes.
            mirror.format(GROUP, volume, call(150));
        }

        public void promote(Volume volume, Claim claim) throws HostException {
            act(() -> mirror.primary().apply(new PrimaryVolume(GROUP, volume, name, claim), call()));
        }

        public void demote(Volume volume, Claim claim) throws HostException {
            PrimaryVolume primary = new PrimaryVolume(GROUP, volume, name, claim);
            act(() -> mirror.primary().revert(primary, Facts.of("role", "replica"), call()));
        }

        Target openTarget(Volume volume, Claim claim, boolean equal) throws HostException {
            return get(() -> mirror.openTarget(GROUP, volume, claim, equal, call()));
        }

        void closeTarget(Volume volume, boolean clean) throws HostException {
            act(() -> mirror.closeTarget(GROUP, volume, clean, call()));
        }

        void targetSynced(Volume volume, Claim claim, String link) throws HostException {
            act(() -> mirror.targetSynced(GROUP, volume, claim, link, call()));
        }

        void connect(Volume volume, Claim claim, Target target, boolean equal, Mirror.OtherSide replica)
                throws HostException {
            act(() -> mirror.connect(GROUP, volume, claim, target, equal, replica, call()));
        }

        void disconnect(Volume volume) throws HostException {
            act(() -> mirror.disconnect(GROUP, volume, call()));
        }

        /** Answers a primary's requests during a resync. */
        Mirror.OtherSide asReplica(Volume volume, Claim claim, Target target, Runnable beforeChecksums) {
            return new Mirror.OtherSide() {
                @Override
                public void begins() throws HostException {
                    act(() -> mirror.targetBegins(GROUP, volume, claim, target, call()));
                }

                @Override
                public List<Long> sums(long first, int count) throws HostException {
                    beforeChecksums.run();
                    return get(() -> mirror.sums(GROUP, volume, first, count, call()));
                }

                @Override
                public Comparison.Screen screen(Instant behindSince) throws HostException {
                    if (volume.fileSystem() != FileSystem.BTRFS) {
                        return Comparison.Screen.NONE;
                    }
                    Appliance primary = name.equals("a") ? b : a;
                    Replica disk = new Replica() {
                        @Override
                        public String appliance() {
                            return name;
                        }

                        @Override
                        public Optional<byte[]> read(long at, int bytes) throws HostException {
                            return mirror.backing(GROUP, volume).read(at, bytes);
                        }
                    };
                    return new VolumeRepair(
                                    primary.name,
                                    primary.mirror.localCopy(GROUP, volume).orElseThrow(),
                                    disk)
                            .screen(Optional.of(behindSince), Runnable::run);
                }
            };
        }

        VolumeParts side() {
            return new VolumeParts(mirror, GROUP, "v1");
        }

        void signalCore(String signal) {
            run("kill", "-" + signal, side().core.pid().orElseThrow());
        }

        Path point() {
            return home.resolve("mnt");
        }

        MountedVolume mounted(Volume volume, Claim claim) {
            return new MountedVolume(GROUP, volume, point().toString(), claim);
        }

        void mount(Volume volume, Claim claim) throws HostException {
            mount.apply(mounted(volume, claim), call());
        }

        void unmount(Volume volume, Claim claim) throws HostException {
            mount.revert(mounted(volume, claim), Facts.of("mounted", "no", "folder", sandbox.dir.toString()), call());
        }

        MirrorState state(Volume volume) {
            return unchecked(() -> get(() -> mirror.state(GROUP, volume, call())));
        }

        void await(Volume volume, Sync sync) {
            until(name + " is " + sync, () -> state(volume).sync() == sync);
        }

        /** Kills all processes of the volume. */
        public void kill(Volume volume) throws HostException {
            VolumeParts side = new VolumeParts(mirror, GROUP, volume.name());
            side.lock.lock();
            try {
                // Stop the watcher first, because it would flush the disk when the daemon exits.
                side.find(ChangeDetector.class).stopWatching();
                side.find(DeviceLock.class).release(call());
                killDaemons(volume);
            } finally {
                side.lock.unlock();
            }
        }

        /** Kills the storage daemons, but not the backing's lock and watcher. */
        void killDaemons(Volume volume) {
            VolumeParts side = new VolumeParts(mirror, GROUP, volume.name());
            List<StorageDaemon> daemons = List.of(Internals.of(side.front, StorageDaemon.class), side.core);
            for (StorageDaemon daemon : daemons) {
                daemon.pid().ifPresent(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
            }
            until(() -> daemons.stream().noneMatch(StorageDaemon::running));
        }

        private void endDaemons() throws HostException {
            mirror.close();
            for (String volume : List.of("v1", "log", "tables")) {
                for (String daemon : List.of("front", "core")) {
                    new StorageDaemon(exec, runtime.resolve("mirror/" + GROUP + "." + volume), daemon, event -> {})
                            .end(call());
                }
                VolumeParts.locked(mirror, GROUP, volume, side -> side.protection.end(call()));
            }
        }
    }
}
