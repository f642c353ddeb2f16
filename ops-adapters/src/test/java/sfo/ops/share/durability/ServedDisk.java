package sfo.ops.share.durability;

import static sfo.ops.share.GroupHostLab.call;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.ThisRun;
import sfo.ops.exec.Exec;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.ops.server.GroupServers;
import sfo.ops.share.GroupHostLab;
import sfo.ops.share.nfs.NfsServerAdapter;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.ForgetfulDisk;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.IscsiServer;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;

/** A file system on a disk that forgets unflushed writes, served as SMB share s, NFS export n and one LUN. */
final class ServedDisk {
    static final String IQN = IscsiTarget.iqn("g1", "vm");
    static final int LUN_BYTES = 16 << 20;

    final GroupHostLab lab = new GroupHostLab("cut");
    final Path folder = ThisRun.folder("cut");
    final Path volume = folder.resolve("live/tank");

    private final Exec exec = new Exec();
    private final String fileSystem;
    private final List<ZfsDaemon> zfs = new ArrayList<>();
    private final List<ForgetfulDisk> disk = new ArrayList<>();

    /** Reads a mounted volume. */
    interface Reader<T> {
        T read(Path volume) throws IOException;
    }

    ServedDisk(String fileSystem) throws Exception {
        this.fileSystem = fileSystem;
    }

    boolean isZfs() {
        return fileSystem.equals("zfs");
    }

    void serve(ServerSettings settings) throws Exception {
        GroupHostLab.forEveryone(folder);
        format();
        GroupHostLab.forEveryone(Files.createDirectories(volume.resolve("data")));
        try (RandomAccessFile lun = new RandomAccessFile(volume.resolve("lun").toFile(), "rw")) {
            lun.setLength(LUN_BYTES);
            lun.getFD().sync();
        }
        Map<String, String> mounts = GroupHostLab.mounts(volume);
        String state = folder.resolve("state").toString();
        GroupServers servers = new GroupServers(exec, folder.resolve("run"));
        // zfs-fuse has no extended attributes.
        Map<String, String> options = isZfs()
                ? Map.of("force user", "root")
                : Map.of("force user", "root", "vfs objects", "acl_xattr streams_xattr");
        List<Share> smb = List.of(
                new Share("s", Share.Protocol.SMB, "tank", "", false, true, List.of(), 1, options),
                GroupHostLab.share("guest", Share.Protocol.SMB, 2, ""));
        List<Share> nfs = List.of(GroupHostLab.share("n", Share.Protocol.NFS, 3, ""));
        new SmbServerAdapter(exec, servers)
                .apply(
                        new SmbServer(
                                lab.group,
                                smb,
                                mounts,
                                state,
                                Optional.empty(),
                                Optional.of(settings),
                                List.of("guest", "s")),
                        call(60));
        new NfsServerAdapter(exec, servers)
                .apply(
                        new NfsServer(lab.group, nfs, mounts, state, false, Optional.of(settings), List.of("n")),
                        call(60));
        Lun lun = new Lun(1, "tank", "lun", LUN_BYTES, "5e71a1f1");
        IscsiTarget target = new IscsiTarget("vm", IQN, 1, List.of(lun), List.of(), List.of());
        new IscsiServerAdapter(servers).apply(new IscsiServer(lab.group, List.of(target), mounts), call(60));
        lab.open();
    }

    private void format() throws Exception {
        Files.createDirectories(volume.resolveSibling(""));
        Files.createDirectories(folder.resolve("copy"));
        if (isZfs()) {
            zfs.add(new ZfsDaemon(exec, "a", folder));
            zfs.add(new ZfsDaemon(exec, "b", folder));
        }
        disk.add(new ForgetfulDisk(exec, folder.resolve("disk"), 320L << 20));
        if (isZfs()) {
            zpool(
                    0,
                    "create",
                    "-m",
                    "/tank",
                    "-R",
                    folder.resolve("live").toString(),
                    "tank",
                    disk.get(0).file.toString());
        } else {
            exec.need(call(60), "mkfs." + fileSystem, "-q", disk.get(0).device);
            exec.need(call(60), "mount", "--mkdir", "-o", "noatime", disk.get(0).device, volume.toString());
        }
    }

    private void zpool(int host, String... words) throws Exception {
        List<String> command = new ArrayList<>(zfs.get(host).within());
        command.add("zpool");
        command.addAll(List.of(words));
        exec.need(call(60), command, "");
    }

    /** Recovers what a power cut would leave now, as the next active appliance does. The servers go on. */
    <T> T afterPowerCut(Reader<T> reader) throws Exception {
        Path image = folder.resolve("copy/image");
        Path recovered = folder.resolve("recovered/tank");
        disk.get(0).copyFlushed(image);
        if (isZfs()) {
            zpool(
                    1,
                    "import",
                    "-f",
                    "-d",
                    folder.resolve("copy").toString(),
                    "-R",
                    folder.resolve("recovered").toString(),
                    "tank",
                    "copy");
        } else {
            String options = fileSystem.equals("xfs") ? "loop,nouuid" : "loop";
            exec.need(
                    call(60),
                    "mount",
                    "--mkdir",
                    "-t",
                    fileSystem,
                    "-o",
                    options,
                    image.toString(),
                    recovered.toString());
        }
        try {
            return reader.read(recovered);
        } finally {
            if (isZfs()) {
                zpool(1, "export", "-f", "copy");
            } else {
                Mounts.unmount(exec, recovered, call(60));
            }
        }
    }

    void close() throws Exception {
        lab.close();
        for (ZfsDaemon daemon : zfs) {
            daemon.kill();
        }
        Mounts.unmount(exec, volume, call(60));
        for (ForgetfulDisk each : disk) {
            each.cutPower();
        }
        ZfsDaemon.unshare(exec, folder);
        exec.need(call(60), "rm", "-rf", folder.toString());
    }
}
