package sfo.ops.share.durability;

import static sfo.ops.Samples.nfs;
import static sfo.ops.Samples.smb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.zip.CRC32C;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.ops.share.ServerHost;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.ServerSettings;
import sfo.testing.SimulatedDisk;

/** Real servers on a disk that counts flushes, and forgets unflushed writes. */
abstract class ServedDisk extends Sandbox {
    /**
     * Mount options against flushes that no client has caused, which would hide a missing flush and disturb the counts.
     * They come from periodic commits, and from ext4 when it initializes its inode tables in the background.
     */
    private static final Map<String, String> QUIET =
            Map.of("ext4", ",commit=300,noinit_itable", "btrfs", ",commit=300", "xfs", "");

    final ServerHost host = new ServerHost(this, "smbd", "smbcacls", "ganesha.nfsd", "nfs-cat", "tgtd", "qemu-io");
    final SimulatedDisk disk = simulatedDisk(320L << 20);

    /** Further options of share s and export n. */
    final Map<String, String> shareOptions = new TreeMap<>();

    /** The prefix that runs a command against the ZFS daemon of the appliance that recovers the pool. */
    private List<String> survivorsZfs = List.of();

    @SuppressWarnings("ArrayRecordComponent")
    record Recovered(SortedMap<String, Map<String, String>> tree, byte[] lun) {}

    /** Serves a file system on the disk as SMB shares s and guest, NFS export n and one LUN. */
    void serve(String fileSystem, ServerSettings settings) throws Exception {
        Map<String, String> options = new TreeMap<>(Map.of("force user", "root"));
        options.putAll(shareOptions);
        if (fileSystem.equals("zfs")) {
            List<String> zfs = ZfsDaemon.start(this, "a").within();
            survivorsZfs = ZfsDaemon.start(this, "b").within();
            run(zfs, "zpool", "create", "-m", "/vol", "-R", dir, "tank", disk.attachFile(argv -> argv));
        } else {
            var device = disk.attachDevice(argv -> argv);
            mkfs(fileSystem, device);
            sh("mount -o noatime$1 $0 vol", device, QUIET.get(fileSystem));
            atEnd(() -> run("umount", "--lazy", host.volume));
            // These modules need extended attributes, so they are not loaded on zfs-fuse.
            options.put("vfs objects", "acl_xattr streams_xattr");
        }
        atEnd(host::killServers);
        IscsiTarget target = host.target("vm", 1, 1);
        sh("mkdir -m 777 copy vol/data; sync vol/luns/vm-1");

        host.serveSmb(settings, List.of(Samples.guestShare("s", 1, "", options), smb("guest", 2, "")), "guest", "s");
        Map<String, String> exportOptions = new TreeMap<>(shareOptions);
        exportOptions.put("Squash", "No_Root_Squash");
        host.serveMixedNfs(settings, nfs("n", 3, "").withOptions(exportOptions));
        new IscsiServerAdapter(host.servers("a")).apply(host.iscsiServer(target), call());
        host.open();
    }

    /**
     * Copies the disk as a power cut would leave it now, and recovers the copy as the next active appliance would. The
     * servers keep running.
     */
    Recovered afterPowerCut(String fileSystem) throws Exception {
        Path volume = dir.resolve("recovered/vol");
        disk.copyFlushed(dir.resolve("copy/image"));
        if (fileSystem.equals("btrfs")) {
            giveNewId(dir.resolve("copy/image"));
        }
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

    /**
     * Does what {@code btrfstune -m} does, which refuses a file system with a log to replay. Not every kernel mounts a btrfs
     * beside another with the same ID. The offsets are those of {@code struct btrfs_super_block}.
     */
    private static void giveNewId(Path image) throws IOException {
        try (FileChannel file = FileChannel.open(image, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer block = ByteBuffer.allocate(4096).order(ByteOrder.LITTLE_ENDIAN);
            file.read(block, 64 << 10);
            block.put(0x23b, block, 0x20, 16);
            block.putLong(0x20, UUID.randomUUID().getLeastSignificantBits());
            block.putLong(0xbc, block.getLong(0xbc) | 1 << 10);
            CRC32C sum = new CRC32C();
            sum.update(block.array(), 0x20, 4096 - 0x20);
            file.write(block.putInt(0, (int) sum.getValue()).rewind(), 64 << 10);
        }
    }
}
