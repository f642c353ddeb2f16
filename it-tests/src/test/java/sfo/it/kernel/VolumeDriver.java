package sfo.it.kernel;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import sfo.config.load.Settings;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.ops.volume.fs.PoolImport;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.ops.volume.shared.SharedDisk;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * Runs on a machine, calls a volume's adapters as the agent does, and prints the volume's state after each action.
 * Arguments: the directory of records, the appliance, the claim's generation, the backing, and the actions. The backings
 * {@link #NBD} and {@link #FUSE} select the built-in mirror with that front end.
 */
final class VolumeDriver {
    static final String MOUNT = "/srv/tank";
    static final String NBD = "nbd";
    static final String FUSE = "fuse";
    static final int REFUSED = 3;
    /** More than a machine's memory. */
    private static final long BUILTIN_SIZE = 2L << 30;

    /** Whether the volume is a ZFS pool. True if the machine has ZFS. */
    private static final boolean POOL = Files.exists(Path.of("/dev/zfs"));

    private static final Path RUN = Path.of("/run/sfo");

    /** The session's position in the name of a built-in mirror's export. */
    private static final int SESSION = 3;

    private static final String GROUP = "g1";
    static final Duration LIMIT = Duration.ofMinutes(3);

    private final String address;
    private final String peer;
    private final Volume volume;
    private final Mirror mirror;
    private final Adapter<MountedVolume> mounts;
    private final Semaphore changes = new Semaphore(0);
    private final PrimaryVolume primary;
    private final MountedVolume mounted;

    private VolumeDriver(Path records, String appliance, Claim claim, String backing) {
        Exec exec = new Exec();
        boolean builtin = backing.equals(NBD) || backing.equals(FUSE);
        address = address(appliance);
        peer = builtin ? address(appliance.equals("a") ? "b" : "a") : "peer";
        volume = new Volume(
                "tank",
                builtin ? BUILTIN_SIZE : (POOL ? 200 : 60) << 20,
                POOL ? Volume.FileSystem.ZFS : Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7900,
                builtin ? Map.of() : Map.of("a", backing, "b", backing));
        if (builtin) {
            Path keys = records.resolve("../../../keys").normalize();
            Settings.Tls tls = new Settings.Tls(
                    keys.resolve(appliance + ".key"), keys.resolve(appliance + ".crt"), keys.resolve("ca.crt"));
            StorageNetwork network = new StorageNetwork(address, tls, 0, backing.equals(NBD));
            QemuMirror qemu = new QemuMirror(appliance, records, RUN, network, exec);
            mirror = qemu;
            mounts = new FileSystemMount(exec, (group, on) -> qemu.disk(group, on.name()));
        } else if (volume.shared().isPresent()) {
            mirror = new SharedDisk(records, appliance, exec);
            mounts = new FileSystemMount(exec, (group, on) -> SharedDisk.device(on));
        } else {
            DrbdMirror drbd = new DrbdMirror(
                    new DrbdFiles("a", Map::of, 0, false, records, records, records, Path.of("/proc/drbd")),
                    appliance,
                    exec);
            mirror = drbd;
            mounts = new FileSystemMount(
                    exec, (group, on) -> drbd.disk(group, on.name()).orElseThrow());
        }
        mirror.watch((group, name) -> changes.release());
        primary = new PrimaryVolume(GROUP, volume, appliance, claim);
        mounted = new MountedVolume(GROUP, volume, MOUNT, claim);
    }

    private static String address(String appliance) {
        return appliance.equals("a") ? "10.78.0.11" : "10.78.0.12";
    }

    public static void main(String[] arguments) throws HostException {
        Claim claim =
                new Claim(Long.parseLong(arguments[2]), arguments[2].equals("2") ? "b" : "a", "claim-" + arguments[2]);
        VolumeDriver driver = new VolumeDriver(Path.of(arguments[0]), arguments[1], claim, arguments[3]);
        for (String action : List.of(arguments).subList(4, arguments.length)) {
            try {
                driver.perform(action, claim, Call.within(LIMIT));
            } catch (HostException e) {
                System.out.println(action + " is refused: " + e.getMessage());
                System.exit(REFUSED);
            }
            MirrorState state = driver.mirror.state(GROUP, driver.volume, Call.within(LIMIT));
            System.out.println(action + ": " + state.role() + " " + state.sync() + " " + state.detail());
        }
        System.exit(0);
    }

    private void perform(String action, Claim claim, Call call) throws HostException {
        String[] arguments = action.split(" ", -1);
        switch (arguments[0]) {
            case "state" -> {}
            case "stay" -> new Semaphore(0).acquireUninterruptibly();
            case "guard" ->
                System.out.println("unguarded: "
                        + mirror.reach(GROUP, volume, call).unguarded().orElse("no"));
            case "create" -> mirror.create(GROUP, volume, call);
            case "adopt" -> mirror.adopt(GROUP, volume, call);
            case "destroy" -> mirror.destroy(GROUP, volume, call);
            case "findings" -> System.out.println("found " + mirror.findings(GROUP, volume, call));
            case "format" -> mirror.format(GROUP, volume, call);
            case "serve" -> {
                mirror.primary().apply(primary, call);
                mounts.apply(mounted, call);
                mirror.serves(GROUP, volume, call);
            }
            case "import", "export" -> {
                PoolImport pools = new PoolImport(new Exec(), (group, on) -> SharedDisk.device(on));
                ImportedPool pool = new ImportedPool(GROUP, volume, MOUNT, claim);
                if (action.equals("import")) {
                    pools.apply(pool, call);
                } else {
                    pools.revert(pool, Facts.of("mounted", "no", "folder", "/srv"), call);
                }
            }
            case "promote" -> mirror.primary().apply(primary, call);
            case "release" -> {
                mounts.revert(mounted, Facts.of("mounted", "no", "folder", "/srv"), call);
                mirror.primary().revert(primary, Facts.of("role", "replica", "served", "yes"), call);
            }
            case "open" ->
                System.out.println("target "
                        + mirror.openTarget(GROUP, volume, claim, arguments.length > 1, call)
                                .export());
            case "connect" -> mirror.connect(GROUP, volume, claim, target(arguments[1]), false, () -> {}, call);
            case "kill" -> {
                try {
                    String pid = Files.readString(RUN.resolve("mirror/" + GROUP + "." + volume.name() + "/core.pid"));
                    ProcessHandle.of(Long.parseLong(pid.strip())).orElseThrow().destroyForcibly();
                } catch (IOException e) {
                    throw new HostException("no core daemon to kill: " + e.getMessage(), e);
                }
            }
            case "synced" -> {
                Target target = new Target(volume.name(), address, volume.port(), arguments[1]);
                mirror.targetBegins(GROUP, volume, claim, target, call);
                mirror.targetSynced(GROUP, volume, claim, arguments[1].split("/", -1)[SESSION], call);
            }
            case "distrust" -> {
                mirror.disconnect(GROUP, volume, call);
                mirror.distrust(GROUP, volume, call);
            }
            case "mirror" ->
                mirror.mirrored().apply(new MirroredVolume(GROUP, volume, claim, target(arguments[1])), call);
            case "await" -> {
                // No polling: the adapter must announce the change.
                while (!mirror.state(GROUP, volume, call).sync().name().equals(arguments[1])) {
                    awaitChange(call);
                    call.check("waiting for " + arguments[1]);
                }
            }
            default -> throw new IllegalArgumentException(action);
        }
    }

    private void awaitChange(Call call) {
        try {
            var _ = changes.tryAcquire(call.left().toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private Target target(String export) {
        return new Target(volume.name(), peer, volume.port(), export);
    }
}
