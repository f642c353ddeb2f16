package sfo.ops.share.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.nfs;
import static sfo.ops.Samples.smb;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.ops.share.ServerHost;
import sfo.ops.share.durability.Clients.Change;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.ServerSettings;
import sfo.testing.HostTest;
import sfo.testing.LongTest;
import sfo.testing.SimulatedDisk;

/**
 * Makes every kind of change in a random order, and recovers from a power cut after each one. A cut only at the end would
 * test only the last change, because a flush commits the earlier ones too. {@code -Dsfo.seed=N} chooses another order.
 */
@Tag("I4")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@HostTest
class AcknowledgedChangesTest extends Sandbox {
    private static final long SEED = Long.getLong("sfo.seed", 1);

    private final ServerHost host =
            new ServerHost(this, "smbd", "smbcacls", "ganesha.nfsd", "nfs-cat", "tgtd", "qemu-io");
    private final SimulatedDisk disk = simulatedDisk(320L << 20);

    /** Runs a command with the ZFS of the appliance that recovers the pool. */
    private List<String> survivorsZfs = List.of();

    @SuppressWarnings("ArrayRecordComponent")
    private record Recovered(SortedMap<String, Map<String, String>> tree, byte[] lun) {}

    @Test
    void everyChangeSurvivesOnExt4() throws Exception {
        assertThat(losses("ext4", ServerSettings.DEFAULT)).as("seed %d", SEED).isEmpty();
    }

    @LongTest
    @ParameterizedTest
    @ValueSource(strings = {"xfs", "btrfs", "zfs"})
    void everyChangeSurvivesOnOtherFileSystems(String fileSystem) throws Exception {
        require(fileSystem.equals("zfs") ? "zfs-fuse" : "mkfs." + fileSystem);
        assertThat(losses(fileSystem, ServerSettings.DEFAULT))
                .as("seed %d", SEED)
                .isEmpty();
    }

    /** The negative control. */
    @LongTest
    @Test
    void relaxedDurabilityLosesChangesOfBothProtocolsButNoWrite() throws Exception {
        assertThat(losses("ext4", ServerSettings.DEFAULT.withRelaxed(true)).keySet())
                .as("seed %d", SEED)
                .anyMatch(change -> change.name().startsWith("SMB"))
                .anyMatch(change -> change.name().startsWith("NFS"))
                .doesNotContain(Change.SMB_CREATE, Change.NFS_WRITE);
    }

    @Test
    void aUserCanChangeADirectoryThatItCannotRead() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        Path dropBox = Files.createDirectory(host.volume.resolve("data/drop"));
        Files.setPosixFilePermissions(dropBox, PosixFilePermissions.fromString("rwx-wx-wx"));

        assertThat(host.smb("guest", "%", "mkdir drop/new")).doesNotContain("NT_STATUS");

        assertThat(afterPowerCut("ext4").tree).containsKey("drop/new");
    }

    /** Serves a file system on the disk as SMB shares s and guest, NFS export n and one LUN. */
    private void serve(String fileSystem, ServerSettings settings) throws Exception {
        Map<String, String> options = new TreeMap<>(Map.of("force user", "root"));
        if (fileSystem.equals("zfs")) {
            List<String> zfs = ZfsDaemon.start(this, "a").within();
            survivorsZfs = ZfsDaemon.start(this, "b").within();
            run(zfs, "zpool", "create", "-m", "/vol", "-R", dir, "tank", disk.attachFile(argv -> argv));
        } else {
            var device = disk.attachDevice(argv -> argv);
            mkfs(fileSystem, device);
            sh("mount -o noatime $0 vol", device);
            atEnd(() -> run("umount", "--lazy", host.volume));
            // zfs-fuse has no extended attributes.
            options.put("vfs objects", "acl_xattr streams_xattr");
        }
        atEnd(host::killServers);
        IscsiTarget target = host.target("vm", 1, 1);
        sh("mkdir -m 777 copy vol/data; sync vol/luns/vm-1");

        host.serveSmb(settings, List.of(Samples.guestShare("s", 1, "", options), smb("guest", 2, "")), "guest", "s");
        host.serveMixedNfs(settings, nfs("n", 3, ""));
        new IscsiServerAdapter(host.servers("a")).apply(host.iscsiServer(target), call());
        host.open();
    }

    /** Recovers what a power cut would leave now, as the next active appliance does. The servers keep running. */
    private Recovered afterPowerCut(String fileSystem) throws Exception {
        Path volume = dir.resolve("recovered/vol");
        disk.copyFlushed(dir.resolve("copy/image"));
        if (fileSystem.equals("zfs")) {
            run(survivorsZfs, "zpool", "import", "-f", "-d", dir + "/copy", "-R", dir + "/recovered", "tank", "copy");
        } else {
            sh(
                    "mount --mkdir -t $0 -o loop$1 copy/image $2",
                    fileSystem,
                    fileSystem.equals("xfs") ? ",nouuid" : "",
                    volume);
        }
        Recovered recovered =
                new Recovered(Tree.read(volume.resolve("data")), Files.readAllBytes(volume.resolve("luns/vm-1")));
        if (fileSystem.equals("zfs")) {
            run(survivorsZfs, "zpool", "export", "-f", "copy");
        } else {
            Mounts.unmount(EXEC, volume, call());
        }
        return recovered;
    }

    /** What was missing after the power cut that followed each change. */
    private Map<Change, List<String>> losses(String fileSystem, ServerSettings settings) throws Exception {
        serve(fileSystem, settings);
        Random random = new Random(SEED);
        List<Change> changes = new ArrayList<>(List.of(Change.values()));
        changes.removeIf(change -> fileSystem.equals("zfs") && !change.worksOnZfsFuse());
        Collections.shuffle(changes, random);
        Map<Change, List<String>> losses = new EnumMap<>(Change.class);
        try (Clients clients = new Clients(host, random)) {
            for (Change change : changes) {
                clients.prepare();
                clients.make(change);
                Recovered recovered = afterPowerCut(fileSystem);
                SortedMap<String, Map<String, String>> live = Tree.read(host.volume.resolve("data"));
                assertThat(differences(clients.model, live))
                        .as("the model after %s, seed %d", change, SEED)
                        .isEmpty();

                List<String> lost = differences(expected(clients.model, live), recovered.tree);
                if (!Arrays.equals(clients.lun, recovered.lun)) {
                    lost.add("LUN offset " + Arrays.mismatch(clients.lun, recovered.lun));
                }
                if (!lost.isEmpty()) {
                    losses.put(change, lost);
                }
            }
        }
        return losses;
    }

    /**
     * The expected tree: the model plus the values that the servers chose. Timestamps that no client set need not be
     * durable.
     */
    private static SortedMap<String, Map<String, String>> expected(
            SortedMap<String, Map<String, String>> model, SortedMap<String, Map<String, String>> live) {
        SortedMap<String, Map<String, String>> expected = new TreeMap<>();
        model.forEach((path, set) -> {
            Map<String, String> all = new TreeMap<>(live.getOrDefault(path, Map.of()));
            all.remove("modified");
            all.putAll(set);
            expected.put(path, all);
        });
        return expected;
    }

    private static List<String> differences(
            SortedMap<String, Map<String, String>> expected, SortedMap<String, Map<String, String>> found) {
        List<String> differences = new ArrayList<>();
        TreeSet<String> paths = new TreeSet<>(expected.keySet());
        paths.addAll(found.keySet());
        for (String path : paths) {
            Map<String, String> wanted = expected.get(path);
            Map<String, String> actual = found.get(path);
            if (wanted == null || actual == null) {
                differences.add(path + (actual == null ? " is missing" : " is left over"));
            } else {
                wanted.forEach((property, value) -> {
                    if (!value.equals(actual.get(property))) {
                        differences.add(path + ": " + property + " is " + actual.get(property) + ", not " + value);
                    }
                });
            }
        }
        return differences;
    }
}
