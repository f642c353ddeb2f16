package sfo.ops.volume.qemu;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.jna.Library;
import com.sun.jna.Native;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import sfo.config.load.Settings;
import sfo.ops.ThisRun;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.ops.volume.Authority;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolImport;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Two appliances in network namespaces on a switch, each with its own mirror; and the acts that tests are made of. */
public final class MirrorRig {
    public static final String GROUP = "g1";
    public static final int PORT = 10810;
    /** XFS takes no less than 300 MiB. */
    static final long BYTES = 320L << 20;
    /** Of everything that tests of mirrors make on this machine. */
    static final String RUN = "mq";

    private static final AtomicInteger MADE = new AtomicInteger();

    /** The part of libc that puts a thread into a namespace. */
    interface C extends Library {
        int open(String path, int flags);

        int setns(int fd, int type);

        int close(int fd);
    }

    private static final int CLONE_NEWNET = 0x40000000;
    private static final C LIBC = Native.load("c", C.class);

    public final Exec exec;
    private final int number = MADE.incrementAndGet();
    private final String networkSwitch = namespace("sw");
    public final Path folder;
    final Authority authority;
    public final Appliance a;
    public final Appliance b;
    /** A broken link is noticed sooner than by agents at work, who look each second. */
    private Duration tick = Duration.ofMillis(100);

    private long resyncLimit;

    private boolean isCut;
    private final List<Callable<?>> last = new ArrayList<>();

    public MirrorRig() throws Exception {
        this(Map.of());
    }

    /** @param backing per appliance, what its volumes lie on */
    MirrorRig(Map<String, String> backing) throws Exception {
        this(new Exec(), backing);
    }

    MirrorRig(Exec exec, Map<String, String> backing) throws Exception {
        this.exec = exec;
        for (Lack lack : Tools.lacks(
                Map.of(
                        "qemu-storage-daemon",
                        "qemu-system-common",
                        "nft",
                        "nftables",
                        "mkfs.xfs",
                        "xfsprogs",
                        "openssl",
                        "openssl"),
                true)) {
            assumeTrue(false, "skipped: this host lacks " + lack.what() + " (" + lack.mend() + ")");
        }
        ThisRun.clearDead(RUN);
        folder = ThisRun.folder(RUN);
        network();
        authority = new Authority(exec, folder.resolve("keys"));
        a = new Appliance("a", "10.79.0.1", backing);
        b = new Appliance("b", "10.79.0.2", backing);
    }

    public static Call call() {
        return Call.within(Duration.ofSeconds(30));
    }

    public static Claim claim(long generation, String appliance) {
        return new Claim(
                generation,
                appliance,
                UUID.nameUUIDFromBytes((generation + appliance).getBytes(StandardCharsets.UTF_8))
                        .toString());
    }

    private void network() throws HostException {
        networkGone();
        for (String name : List.of(networkSwitch, namespace("a"), namespace("b"))) {
            ip("netns", "add", name);
            ip("-n", name, "link", "set", "lo", "up");
        }
        ip("-n", networkSwitch, "link", "add", "br0", "type", "bridge");
        ip("-n", networkSwitch, "link", "set", "br0", "up");
        for (String side : List.of("a", "b")) {
            ip(
                    "-n",
                    networkSwitch,
                    "link",
                    "add",
                    "p" + side,
                    "type",
                    "veth",
                    "peer",
                    "name",
                    "eth0",
                    "netns",
                    namespace(side));
            ip("-n", networkSwitch, "link", "set", "p" + side, "master", "br0", "up");
            ip("-n", namespace(side), "addr", "add", side.equals("a") ? "10.79.0.1/24" : "10.79.0.2/24", "dev", "eth0");
            ip("-n", namespace(side), "link", "set", "eth0", "up");
        }
    }

    private void networkGone() throws HostException {
        for (String name : List.of(networkSwitch, namespace("a"), namespace("b"))) {
            ThisRun.removeNamespace(name);
        }
    }

    /** Several at once leave one another alone. */
    private String namespace(String appliance) {
        return ThisRun.name(RUN, number + appliance);
    }

    private void ip(String... words) throws HostException {
        List<String> argv = new ArrayList<>(List.of("ip"));
        argv.addAll(List.of(words));
        exec.need(call(), argv, "");
    }

    /** From now on the agents look as often as they do at work. */
    void lookAsAtWork() throws Exception {
        tick = QemuMirror.TICK;
        a.restartAgent();
        b.restartAgent();
    }

    /** From now on the agents hold resyncs to so many bytes a second; 0: no limit. */
    void limitResyncs(long bytes) throws Exception {
        resyncLimit = bytes;
        a.restartAgent();
        b.restartAgent();
    }

    /** Random bytes, durable when this returns. */
    public static void write(Path file, int mebibytes) throws IOException {
        byte[] block = new byte[1 << 20];
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            for (int i = 0; i < mebibytes; i++) {
                ThreadLocalRandom.current().nextBytes(block);
                out.write(block);
            }
            out.getFD().sync();
        }
    }

    /** Where the contents of the two sides differ first; -1 if they are equal. */
    long mismatch() throws IOException {
        try (FileChannel one = FileChannel.open(image("a"));
                FileChannel other = FileChannel.open(image("b"))) {
            return one.map(FileChannel.MapMode.READ_ONLY, 0, one.size())
                    .mismatch(other.map(FileChannel.MapMode.READ_ONLY, 0, other.size()));
        }
    }

    Path image(String appliance) {
        return image(appliance, "v1");
    }

    Path image(String appliance, String volume) {
        return folder.resolve(appliance).resolve("data/volumes").resolve(GROUP).resolve(volume + ".img");
    }

    /** Packets between the two vanish on the switch, silently. */
    void cut() throws HostException {
        cutAfter(0);
    }

    /** The same once so many bytes went from one to the other. */
    void cutAfter(int bytes) throws HostException {
        isCut = true;
        exec.need(
                call(),
                List.of("ip", "netns", "exec", networkSwitch, "nft", "-f", "-"),
                "table bridge cut { chain f { type filter hook forward priority 0; quota over " + bytes
                        + " bytes drop; }; }");
    }

    void heal() throws HostException {
        isCut = false;
        exec.need(call(), List.of("ip", "netns", "exec", networkSwitch, "nft", "delete", "table", "bridge", "cut"), "");
    }

    public void end() throws Exception {
        if (isCut) {
            heal();
        }
        for (Callable<?> each : last) {
            each.call();
        }
        a.end();
        b.end();
        ZfsDaemon.unshare(exec, folder);
        networkGone();
        exec.need(call(), "rm", "-rf", folder.toString());
    }

    /** To be done before everything is taken down. */
    public void atEnd(Callable<?> each) {
        last.add(0, each);
    }

    /** One of the two: what an agent there would do. */
    public final class Appliance {
        final String name;
        final String address;
        final Path data;
        final Path run;
        private final ExecutorService inside;
        private final Map<String, String> backing;
        final Settings.Tls keys;
        public QemuMirror mirror;
        FileSystemMount mount;
        /** Until {@link #withZfs}, the machine's own. */
        private Zfs zfs = new Zfs(exec, List.of());

        private @Nullable ZfsDaemon daemon;

        Appliance(String name, String address, Map<String, String> backing) throws Exception {
            this.name = name;
            this.address = address;
            this.data = folder.resolve(name).resolve("data");
            this.run = folder.resolve(name).resolve("run");
            this.backing = backing;
            this.keys = authority.keys(name);
            this.inside = Executors.newCachedThreadPool(work -> new Thread(() -> {
                enter();
                work.run();
            }));
            mirror = in(this::agent);
            mount = new FileSystemMount(exec, (group, volume) -> mirror.disk(group, volume.name()));
        }

        private void enter() {
            int fd = LIBC.open("/run/netns/" + namespace(name), 0);
            if (fd < 0 || LIBC.setns(fd, CLONE_NEWNET) != 0) {
                throw new IllegalStateException("cannot enter the namespace of " + name);
            }
            LIBC.close(fd);
        }

        private QemuMirror agent() {
            // a power cut here is the end of daemons, and a kernel's device would live on
            StorageNetwork network = new StorageNetwork(address, keys, resyncLimit, false);
            return new QemuMirror(name, data, run, network, exec, zfs, tick);
        }

        <T> T in(Callable<T> work) throws Exception {
            try {
                return inside.submit(work).get(60, TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                if (e.getCause() instanceof HostException host) {
                    throw host;
                }
                throw e;
            } catch (TimeoutException e) {
                throw new IllegalStateException(name + " hangs", e);
            }
        }

        /** Its own ZFS, from now on: the daemon of another host would have the same pools. */
        public PoolImport withZfs() throws Exception {
            return withZfs(name);
        }

        /** @param host the name that it has, which pools remember */
        public PoolImport withZfs(String host) throws Exception {
            startZfs(host);
            return new PoolImport(zfs, (group, volume) -> mirror.disk(group, volume.name()));
        }

        /** @param disk the device of every volume that it imports, in place of the mirror's */
        PoolImport withZfs(Path disk) throws Exception {
            startZfs(name);
            return new PoolImport(zfs, (group, volume) -> disk);
        }

        private void startZfs(String host) throws Exception {
            daemon = new ZfsDaemon(exec, host, folder);
            zfs = new Zfs(exec, daemon.within());
            restartAgent();
        }

        public Zfs zfs() {
            return zfs;
        }

        /** The words before a command of its ZFS. */
        public List<String> within() {
            return Objects.requireNonNull(daemon).within();
        }

        /** SIGKILL, with all that it had not written yet. */
        public void killZfs() throws Exception {
            if (daemon != null) {
                daemon.kill();
                daemon = null;
            }
        }

        /** A new agent, after the old one was killed. */
        void restartAgent() throws Exception {
            mirror.close();
            mirror = in(this::agent);
        }

        /** Its daemons are gone, and its next agent is one of another boot. */
        void cutPower(Volume volume) throws Exception {
            mirror.close();
            kill(volume);
            RecordFile file =
                    new RecordFile(GROUP, volume.name(), data.resolve("mirror").resolve(GROUP));
            MirrorRecord last = file.need();
            file.save(last.was(last.role(), last.sync(), last.since(), "an earlier boot"));
            mirror = in(this::agent);
        }

        public Volume volume(Volume.FileSystem type) {
            return volume(type, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.SOLO);
        }

        Volume volume(Volume.FileSystem type, Volume.Mode mode, Volume.LinkLoss loss) {
            return MirrorRig.volume(type, mode, loss, backing);
        }

        public void promote(Volume volume, Claim claim) throws Exception {
            in(() -> {
                mirror.primary().apply(new Resource.PrimaryVolume(GROUP, volume, name, claim), call());
                return 0;
            });
        }

        public void demote(Volume volume, Claim claim) throws Exception {
            in(() -> {
                mirror.primary()
                        .revert(
                                new Resource.PrimaryVolume(GROUP, volume, name, claim),
                                Facts.of("role", "replica"),
                                call());
                return 0;
            });
        }

        Path point() {
            return folder.resolve(name).resolve("mnt");
        }

        Resource.MountedVolume mounted(Volume volume, Claim claim) {
            return new Resource.MountedVolume(GROUP, volume, point().toString(), claim);
        }

        void mount(Volume volume, Claim claim) throws HostException {
            mount.apply(mounted(volume, claim), call());
        }

        void unmount(Volume volume, Claim claim) throws HostException {
            mount.revert(mounted(volume, claim), Facts.of("mounted", "no", "folder", folder.toString()), call());
        }

        MirrorState state(Volume volume) {
            try {
                return in(() -> mirror.state(GROUP, volume, call()));
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }

        void await(Volume volume, MirrorState.Sync sync) {
            Awaitility.await(name + " " + sync)
                    .pollInterval(Duration.ofMillis(20))
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> state(volume).sync() == sync);
        }

        /** SIGKILL of all processes of the volume: what is in their memory is gone. */
        public void kill(Volume volume) throws IOException {
            QemuVolume side = mirror.side(GROUP, volume.name());
            side.lock.lock();
            try {
                side.protection.changes.stopWatching(); // It would flush the disk.
                side.protection.device.release(call());
                killDaemons(volume);
            } catch (HostException e) {
                throw new IOException(e);
            } finally {
                side.lock.unlock();
            }
        }

        /** The backing's lock and watcher survive this. */
        void killDaemons(Volume volume) {
            QemuVolume side = mirror.side(GROUP, volume.name());
            List<StorageDaemon> daemons = List.of(side.front.daemon, side.coreDaemon);
            for (StorageDaemon daemon : daemons) {
                daemon.pid().ifPresent(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
            }
            Awaitility.await()
                    .pollInterval(Duration.ofMillis(5))
                    .atMost(Duration.ofSeconds(10))
                    .until(() -> daemons.stream().noneMatch(StorageDaemon::running));
        }

        private void end() throws Exception {
            killZfs();
            Mounts.unmount(exec, point(), call());
            for (String volume : List.of("v1", "log", "tables")) {
                Path own = run.resolve("mirror").resolve(GROUP + "." + volume);
                for (String daemon : List.of("front", "core")) {
                    new StorageDaemon(exec, own, daemon, e -> {}).end(call());
                }
                Mounts.clearDead(exec, own.resolve("disk"), call());
                mirror.with(GROUP, volume, side -> side.protection.end(call()));
            }
            mirror.close();
            inside.shutdownNow();
        }
    }

    static Volume volume(Volume.FileSystem type, Volume.Mode mode, Volume.LinkLoss loss, Map<String, String> backing) {
        return new Volume("v1", BYTES, type, mode, loss, PORT, backing);
    }

    /** {@code from} mirrors to {@code to}, until the secondary has been told that it has everything. */
    public void mirror(Appliance from, Appliance to, Volume volume, Claim claim) throws Exception {
        begin(from, to, volume, claim);
        from.await(volume, MirrorState.Sync.REPLICATING);
        to.in(() -> {
            to.mirror.targetSynced(GROUP, volume, claim, from.state(volume).link(), call());
            return 0;
        });
    }

    void begin(Appliance from, Appliance to, Volume volume, Claim claim) throws Exception {
        Target target = to.in(() -> to.mirror.openTarget(GROUP, volume, claim, false, call()));
        from.in(() -> {
            from.mirror.connect(GROUP, volume, claim, target, false, other(to, volume, claim, target), call());
            return 0;
        });
    }

    static Mirror.OtherSide other(Appliance to, Volume volume, Claim claim, Target target) {
        return new Mirror.OtherSide() {
            @Override
            public void begins() throws HostException {
                ask(() -> {
                    to.mirror.targetBegins(GROUP, volume, claim, target, call());
                    return List.of();
                });
            }

            @Override
            public List<Long> sums(long first, int count) throws HostException {
                return ask(() -> to.mirror.sums(GROUP, volume, first, count, call()));
            }

            private List<Long> ask(Callable<List<Long>> question) throws HostException {
                try {
                    return to.in(question);
                } catch (HostException e) {
                    throw e;
                } catch (Exception e) {
                    throw new IllegalStateException(e);
                }
            }
        };
    }

    /** Both have the volume; {@code a} is its primary, formatted, mounted, and mirrors to {@code b}. */
    void serving(Volume volume, Claim claim) throws Exception {
        for (Appliance each : List.of(a, b)) {
            each.mirror.create(GROUP, volume, call());
        }
        a.promote(volume, claim);
        a.mirror.format(GROUP, volume, call());
        a.mount(volume, claim);
        mirror(a, b, volume, claim);
    }
}
