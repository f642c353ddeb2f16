package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.LoopDevice;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.Volume;

/** Mounts read-only views of snapshots. */
public final class SnapshotMounts {
    /** The name of the view that {@link #confine} mounts. */
    public static final String LIVE = ".live";

    /**
     * The name prefix of the clones that are mounted instead of snapshots, because zfs-fuse cannot mount a snapshot.
     * The prefix follows the pool's name.
     */
    private static final String CLONE = "/sfo-mount-";

    private static final String READ_ONLY = "ro,nosuid,nodev";

    /** The suffix of the directory that closes one of the agent's own views to local accounts. */
    private static final String PRIVATE = ".private";

    private final Exec exec;
    private final Zfs zfs;

    public SnapshotMounts(Exec exec, Zfs zfs) {
        this.exec = exec;
        this.zfs = zfs;
    }

    /**
     * The mount point of a snapshot view, beside the volume's mount point. A view does not count as a user of the
     * volume.
     */
    public static Path point(Path volume, String name) {
        return Path.of(volume + "@" + name);
    }

    static boolean isView(Path volume, Path point) {
        return point.toString().startsWith(volume + "@");
    }

    static boolean isClone(String dataset) {
        return dataset.contains(CLONE);
    }

    /**
     * Where to mount a snapshot. Its files have the modes of that time, so the agent's own views, whose names begin with
     * a dot, are mounted in a closed directory. Their mount point becomes a symbolic link.
     */
    private static Path place(Path point) throws HostException {
        if (!String.valueOf(point.getFileName()).contains("@.")) {
            return point;
        }
        Path place = privatePlace(point);
        RunFiles.folder(Path.of(point + PRIVATE), "rwx------");
        CreatedDirectories.make(place);
        Io.TYPED.run("cannot create " + point, () -> {
            Files.deleteIfExists(point);
            Files.createSymbolicLink(point, place);
        });
        return place;
    }

    private static Path privatePlace(Path point) {
        return Path.of(point + PRIVATE, "view");
    }

    public void bind(Path directory, Path point, Call call) throws HostException {
        mount(directory, "bind," + READ_ONLY, place(point), call);
    }

    /**
     * Mounts a writable view of a volume and its child datasets. The kernel does not follow symbolic links in this
     * view.
     */
    public void confine(Path volume, Path point, Call call) throws HostException {
        List<Path> parts = new ArrayList<>(List.of(volume));
        parts.addAll(childDatasets(volume).keySet());
        for (Path part : parts) {
            Path target = point.resolve(volume.relativize(part));
            mount(part, "bind,private,noatime,nodev,nosymfollow", target, call);
            if (!exec.need(call, "findmnt", "-no", "VFS-OPTIONS", "--mountpoint", target.toString())
                    .contains("nosymfollow")) {
                throw new HostException(
                        "a restore needs the mount option nosymfollow; use Linux 5.10 and util-linux 2.38, or later");
            }
        }
    }

    /** The datasets that are mounted inside a volume, parents first. */
    public static Map<Path, String> childDatasets(Path volume) throws HostException {
        Path real = Mounts.real(volume);
        Optional<Mounts.Mount> top =
                Mounts.at(volume).filter(mount -> mount.type().endsWith("zfs"));
        Map<Path, String> children = new TreeMap<>();
        for (Mounts.Mount mount : Mounts.within(real)) {
            if (top.isPresent()
                    && mount.source().startsWith(top.get().source() + "/")
                    && !mount.source().contains("@")) {
                children.put(volume.resolve(real.relativize(mount.point())), mount.source());
            }
        }
        return children;
    }

    /**
     * Mounts an image, after replaying its file system's log. The log has entries if copying the image outlasted the
     * freeze.
     */
    public void image(Path file, Volume.FileSystem type, Path point, Call call) throws HostException {
        String options = (type == Volume.FileSystem.XFS ? "nouuid," : "") + READ_ONLY;
        if (LoopDevices.over(Mounts.real(file)).isEmpty()) {
            try (LoopDevice writable = LoopDevice.over(file)) {
                mount(writable.path(), options, place(point), call);
            } catch (IOException e) {
                throw new HostException("cannot open " + file + ": " + e.getMessage(), e);
            }
            unmount(point, call);
        }
        mount(file, "loop,norecovery," + options, place(point), call);
    }

    private void mount(Path source, String options, Path point, Call call) throws HostException {
        CreatedDirectories.make(point);
        exec.need(call, "mount", "-o", options, source.toString(), point.toString());
    }

    /**
     * Mounts the named snapshot of a volume's dataset, and of each child dataset that has a snapshot of that name.
     * Returns the directory that {@code view} leads to.
     */
    public Path dataset(String dataset, Path volume, String name, Path view, Call call) throws HostException {
        Path point = place(view);
        String pool = dataset.split("/", 2)[0];
        String altRoot =
                zfs.need(call, "zpool", "list", "-H", "-o", "altroot", pool).strip();
        List<String> snapshots = zfs.snapshots(dataset, call);
        Map<Path, String> parts = new TreeMap<>(childDatasets(volume));
        parts.put(volume, dataset);
        for (Map.Entry<Path, String> part : parts.entrySet()) {
            String snapshot = part.getValue() + "@" + name;
            Path target = point.resolve(volume.relativize(part.getKey()));
            if (target.equals(point)
                    || (snapshots.contains(snapshot) && Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS))) {
                String place =
                        target.startsWith(altRoot) ? "/" + Path.of(altRoot).relativize(target) : target.toString();
                String clone = pool + CLONE + UUID.randomUUID();
                List<String> command = new ArrayList<>(List.of("zfs", "clone", "-o", "mountpoint=" + place));
                Stream.of("readonly=on", "canmount=noauto", "setuid=off", "devices=off")
                        .forEach(option -> command.addAll(List.of("-o", option)));
                // Copy these properties from the dataset. The clone would otherwise inherit the pool's settings, which
                // may hide ACLs and streams.
                for (String property : List.of("acltype", "xattr")) {
                    zfs.ifKnown(property, part.getValue(), call)
                            .ifPresent(value -> command.addAll(List.of("-o", property + "=" + value)));
                }
                command.addAll(List.of(snapshot, clone));
                zfs.need(call, command.toArray(String[]::new));
                if (Mounts.at(target).isEmpty()) {
                    zfs.mount(clone, call);
                }
                if (Mounts.at(target).isEmpty()) {
                    throw new HostException(
                            "ZFS did not mount " + snapshot + " at " + target + "; see: zfs list " + clone);
                }
            }
        }
        return point;
    }

    /** Destroys the unmounted clones that a crash has left. They would keep their snapshots from being destroyed. */
    public void removeStaleClones(String dataset, Call call) throws HostException {
        removeStaleClones(dataset, origin -> true, call);
    }

    /**
     * Destroys the unmounted clones of the snapshots that match {@code origins}. Other clones are left alone, because
     * another job may be about to mount them.
     */
    public void removeStaleClones(String dataset, Predicate<String> origins, Call call) throws HostException {
        for (String[] row : zfs.table(
                3,
                call,
                "zfs",
                "list",
                "-H",
                "-r",
                "-t",
                "filesystem",
                "-o",
                "name,origin,mounted",
                dataset.split("/", 2)[0])) {
            if (isClone(row[0])
                    && origins.test(row[1])
                    && row[1].matches(Pattern.quote(dataset) + "[/@].*")
                    && row[2].equals("no")) {
                zfs.needFree(call, "zfs", "destroy", "-r", row[0]);
            }
        }
    }

    /** Removes a view, if there is one. Fails if it is in use. */
    public void unmount(Path point, Call call) throws HostException {
        List<Mounts.Mount> mounts =
                new ArrayList<>(Mounts.within(Mounts.real(Files.isSymbolicLink(point) ? privatePlace(point) : point)));
        mounts.sort(Comparator.comparing(Mounts.Mount::point).reversed());
        for (Mounts.Mount mount : mounts) {
            Mounts.unmount(exec, mount.point(), call);
        }
        Io.TYPED.run("cannot remove " + point, () -> {
            // Deleting the mount point also detaches the copies of the mount in other namespaces.
            Files.deleteIfExists(privatePlace(point));
            Files.deleteIfExists(Path.of(point + PRIVATE));
            Files.deleteIfExists(point);
        });
        for (Mounts.Mount mount : mounts) {
            if (mount.type().endsWith("zfs") && isClone(mount.source())) {
                zfs.needFree(call, "zfs", "destroy", "-r", mount.source());
            }
        }
    }

    /** Removes all views of a volume, and kills the processes that use them. */
    public void evict(Path volume, Call call) throws HostException {
        Path real = Mounts.real(volume);
        List<Path> points = Mounts.listed(real + "@").stream()
                .map(Mounts.Mount::point)
                .filter(point -> isView(real, point))
                .sorted(Comparator.reverseOrder())
                .toList();
        for (Path point : points) {
            // Do not kill the users of the live view. Only the agent uses that view, but it shares the volume's file
            // system, so the volume's other users would be killed.
            if (!point.startsWith(point(real, LIVE))) {
                BusyMounts.evict(exec, point, call);
            }
        }
        for (Path point : points) {
            if (point.getNameCount() == real.getNameCount()) {
                unmount(point, call);
            } else if (point.toString().endsWith(PRIVATE + "/view")
                    && point.getNameCount() == real.getNameCount() + 1) {
                unmount(Path.of(point.toString().substring(0, point.toString().lastIndexOf(PRIVATE))), call);
            }
        }
    }
}
