package sfo.ops.iscsi;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.LunFiles;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.RestoreMark;
import sfo.ops.path.Held;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource.IscsiServer;

/** Allocates LUN files on mounted volumes. Creation is atomic: a file has a temporary name until it is on disk. */
public final class AllocatedFiles implements LunFiles {
    private static final Logger LOG = LoggerFactory.getLogger(AllocatedFiles.class);
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rw-------");

    private final Exec exec;
    private final BiFunction<String, String, Path> mountPoints;
    private final Map<Path, LunSpace> spaces = new ConcurrentHashMap<>();

    /** @param mountPoints returns the mount point for a group and volume */
    public AllocatedFiles(Exec exec, BiFunction<String, String, Path> mountPoints) {
        this.exec = exec;
        this.mountPoints = mountPoints;
    }

    private LunSpace space(String group, String volume) {
        return spaces.computeIfAbsent(
                mountPoints.apply(group, volume),
                mount -> new LunSpace(new LunDirectory(new Zfs(exec, List.of()), mount, group + "." + volume)));
    }

    @Override
    public boolean make(String group, Lun lun, Call call) throws HostException {
        Path mount = mountPoints.apply(group, lun.volume());
        Path file = mount.resolve(lun.path());
        Path folder = Objects.requireNonNullElse(file.getParent(), mount);
        Path fresh = folder.resolve("." + file.getFileName() + ".new");
        try {
            if (!isMounted(mount)) {
                throw new HostException("nothing is mounted at " + mount + "; run: sfo volume show " + group);
            }
            RestoreMark.requireWhole(mount);
            Held.resolve(mount, lun.path());
            if (Files.exists(file)) {
                need(file, lun);
                if (bytes(file) > lun.bytes()) {
                    throw wrongSize(file, lun);
                }
                try (Held held = Held.open(mount, lun.path())) {
                    Files.setPosixFilePermissions(held.path(), OWNER_ONLY);
                }
                return false;
            }
            LunSpace space = space(group, lun.volume());
            if (folder.startsWith(space.directory().path())) {
                space.directory().create(call);
            }
            Files.createDirectories(
                    folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            Files.deleteIfExists(fresh);
            // Check first: fallocate would use up all free space before it fails, and clients' writes would fail too.
            long free = unreserved(folder, call);
            if (free < lun.bytes()) {
                throw new HostException("not enough space for a LUN of " + (lun.bytes() >> 20) + " MiB: volume "
                        + lun.volume() + " has " + (free >> 20) + " MiB free; free up space or specify a smaller size");
            }
            reserve(group, lun, lun.bytes(), call);
            Files.createFile(fresh, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
            if (LunDirectory.isBtrfs(Files.getFileStore(folder))) {
                try (LunInode inode = LunInode.reading(fresh)) {
                    inode.disableCopyOnWrite();
                }
            }
            if (canAllocate(folder)) {
                exec.need(call, "fallocate", "--length", Long.toString(lun.bytes()), fresh.toString());
            } else {
                exec.need(call, "truncate", "--size", Long.toString(lun.bytes()), fresh.toString());
            }
            try (FileChannel channel = FileChannel.open(fresh, StandardOpenOption.WRITE)) {
                channel.force(true);
            }
            Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
            Durable.sync(folder);
            Durable.sync(mount);
            return true;
        } catch (IOException e) {
            throw new HostException("cannot create " + file + ": " + e, e);
        } finally {
            delete(mount, fresh);
        }
    }

    @Override
    public void grow(String group, Lun lun, Call call) throws HostException {
        Path file = mountPoints.apply(group, lun.volume()).resolve(lun.path());
        try (Held held = Held.open(mountPoints.apply(group, lun.volume()), lun.path());
                FileChannel channel =
                        FileChannel.open(held.path(), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long size = channel.size();
            long more = lun.bytes() - size;
            long free = unreserved(Objects.requireNonNull(file.getParent()), call);
            if (free < more) {
                throw new HostException("the LUN needs " + (more >> 20) + " MiB more, but volume " + lun.volume()
                        + " has " + (free >> 20)
                        + " MiB free; free up space, or enlarge the volume with sfo volume grow");
            }
            if (more > 0) {
                reserve(group, lun, more, call);
                // The size changes in one step, after all space has been allocated.
                if (canAllocate(file)) {
                    exec.need(
                            call,
                            "fallocate",
                            "--keep-size",
                            "--offset",
                            Long.toString(size),
                            "--length",
                            Long.toString(more),
                            held.path().toString());
                }
                channel.write(ByteBuffer.allocate(1), lun.bytes() - 1);
            }
            channel.force(true);
        } catch (IOException e) {
            throw new HostException("cannot grow " + file + ": " + e, e);
        }
    }

    @Override
    public void needRoom(String group, List<Lun> luns, Call call) throws HostException {
        Map<String, Long> needed = new HashMap<>();
        for (Lun lun : luns) {
            Path mount = mountPoints.apply(group, lun.volume());
            Path file = mount.resolve(lun.path());
            Path folder = Objects.requireNonNullElse(file.getParent(), mount);
            Io.TYPED.run("cannot read the free space of " + folder, () -> {
                Held.resolve(mount, lun.path());
                long more = needed.merge(
                        lun.volume(), Math.max(0, lun.bytes() - (Files.exists(file) ? bytes(file) : 0)), Long::sum);
                long free = Files.isDirectory(folder)
                        ? unreserved(folder, call)
                        : Files.getFileStore(mount).getUsableSpace();
                if (free < more) {
                    throw new HostException("not enough space: the LUNs need " + (more >> 20) + " MiB more, but volume "
                            + lun.volume() + " has " + (free >> 20)
                            + " MiB free; free up space, or enlarge the volume with sfo volume grow");
                }
            });
        }
    }

    private void reserve(String group, Lun lun, long added, Call call) throws HostException, IOException {
        LunSpace space = space(group, lun.volume());
        if (space.directory()
                .mount()
                .resolve(lun.path())
                .startsWith(space.directory().path())) {
            try {
                space.reserve(added, call);
            } catch (HostException e) {
                throw new HostException(
                        "cannot reserve " + (added >> 20) + " MiB and room for overwriting on volume " + lun.volume()
                                + ": " + e.getMessage() + "; free up space or specify a smaller size",
                        e);
            }
        }
    }

    /** Reserves the space that the LUNs on these volumes lack. Errors are only logged, because the status reports the result. */
    public void repair(String group, Collection<String> volumes, List<IscsiTarget> targets, Call call) {
        for (String volume : volumes) {
            List<Lun> luns = targets.stream()
                    .flatMap(target -> target.luns().stream())
                    .filter(lun -> lun.volume().equals(volume))
                    .toList();
            try {
                space(group, volume).repair(luns, call);
            } catch (HostException | IOException e) {
                LOG.debug("Cannot reserve space for the LUNs on volume {}/{}", group, volume, e);
            }
        }
    }

    @Override
    public List<Reason> keepReserved(GroupDefinition group, Call call) {
        repair(group.name(), group.volumes().stream().map(Volume::name).toList(), group.targets(), call);
        List<Reason> found = new ArrayList<>();
        for (Volume volume : group.volumes()) {
            try {
                found.addAll(space(group.name(), volume.name()).findings(group, volume, call));
            } catch (HostException | IOException e) {
                if (group.targets().stream()
                        .flatMap(target -> target.luns().stream())
                        .anyMatch(lun -> lun.volume().equals(volume.name()))) {
                    found.add(ReasonCode.VOLUME_UNCHECKED.warns(
                            "cannot inspect the space of the LUNs on volume " + volume.name() + ": " + e.getMessage(),
                            "remove the cause; the agent tries again by itself"));
                }
            }
        }
        return found;
    }

    /** False on ZFS, which writes every change to a new block. */
    private static boolean canAllocate(Path path) throws IOException {
        return !LunDirectory.isZfs(Files.getFileStore(path));
    }

    /** The free space, minus the holes in the LUN files in {@code directory}, which initiators may still write. */
    private long unreserved(Path directory, Call call) throws HostException, IOException {
        long holes = exec.need(
                        call, "find", directory.toString(), "-maxdepth", "1", "-type", "f", "-printf", "%s %b\\n")
                .lines()
                .map(line -> line.split(" ", 2))
                .mapToLong(file -> Math.max(0, Long.parseLong(file[0]) - 512 * Long.parseLong(file[1])))
                .sum();
        return Math.max(0, Files.getFileStore(directory).getUsableSpace() - holes);
    }

    @Override
    public void keepSecret(String group, IscsiTarget target, Optional<Path> secret) throws HostException {
        String user = target.chapUser().orElseThrow();
        List<Path> mounts = target.luns().stream()
                .map(lun -> mountPoints.apply(group, lun.volume()))
                .distinct()
                .toList();
        ChapSecrets.keep(
                user, secret.isPresent() ? ChapSecrets.given(secret.get()) : ChapSecrets.of(user, mounts), mounts);
    }

    @Override
    public void remove(String group, Lun lun, Call call) throws HostException {
        Path mount = mountPoints.apply(group, lun.volume());
        delete(mount, LioReservations.file(mount, lun));
        delete(mount, mount.resolve(lun.path()));
    }

    private static void delete(Path mount, Path file) throws HostException {
        try (Held parent =
                Held.open(mount, mount.relativize(file.resolveSibling("")).toString())) {
            Durable.delete(parent.path().resolve(file.getFileName()));
        } catch (NoSuchFileException | Held.Redirected notThere) {
            // What a client's link leads to is not the LUN's file.
        } catch (IOException e) {
            throw new HostException("cannot remove " + file + ": " + e, e);
        }
    }

    public static boolean isMounted(Path folder) throws IOException {
        return Files.isDirectory(folder)
                && !Files.getAttribute(folder, "unix:dev").equals(Files.getAttribute(folder.resolve(".."), "unix:dev"));
    }

    /** @throws HostException if a LUN's file is missing or smaller than the LUN */
    static void need(IscsiServer server) throws HostException {
        for (IscsiTarget target : server.targets()) {
            for (Lun lun : target.luns()) {
                need(ServedTarget.file(target, lun, server.mounts()), lun);
            }
        }
    }

    private static void need(Path file, Lun lun) throws HostException {
        long bytes = bytes(file);
        if (bytes < 0) {
            throw new HostException("LUN " + lun.number() + ": " + file
                    + " does not exist and will not be replaced by an empty LUN; if the file was moved, move it back");
        }
        if (bytes < lun.bytes()) {
            throw wrongSize(file, lun);
        }
    }

    private static HostException wrongSize(Path file, Lun lun) throws HostException {
        return new HostException("LUN " + lun.number() + ": " + file + " has " + bytes(file) + " bytes, expected "
                + lun.bytes() + "; move the file away or specify its actual size");
    }

    /** The file's size, or -1 if it does not exist. */
    static long bytes(Path file) throws HostException {
        return Io.TYPED.get("cannot read " + file, () -> Files.isRegularFile(file) ? Files.size(file) : -1);
    }
}
