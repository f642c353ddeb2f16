package sfo.ops.linux;

import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.ops.volume.fs.CreatedDirectories;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.control.ImageSpace;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;

/** Measures this appliance's space for snapshot images, whether it is active, a standby or a spare. */
record ImageSpaces(QemuMirror builtIn, DrbdMirror drbd, BiFunction<String, String, Path> mountPoints) {
    private static final Set<Volume.FileSystem> WITHOUT_SNAPSHOTS =
            Set.of(Volume.FileSystem.EXT4, Volume.FileSystem.XFS);
    private static final Set<String> WITH_CLONES = Set.of("btrfs", "xfs");

    List<ImageSpace> of(GroupDefinition group, Call call) throws HostException {
        List<ImageSpace> found = new ArrayList<>();
        for (Volume volume : group.volumes()) {
            if (volume.hasManagedMirror() && WITHOUT_SNAPSHOTS.contains(volume.fileSystem())) {
                found.add(of(group.name(), volume, call));
            } else if (!WITHOUT_SNAPSHOTS.contains(volume.fileSystem())) {
                within(volume, mountPoints.apply(group.name(), volume.name())).ifPresent(found::add);
            }
        }
        return found;
    }

    private ImageSpace of(String group, Volume volume, Call call) throws HostException {
        boolean onDrbd = volume.managedDrbd().isPresent();
        Path directory = onDrbd ? drbd.imageDirectory(group) : builtIn.keptFolder(group, volume);
        Optional<Snapshots> images =
                onDrbd ? drbd.snapshots(group, volume.name()) : builtIn.snapshots(group, volume.name());
        return Io.TERSE.get("cannot measure the free space in " + directory, () -> {
            Path existing = CreatedDirectories.nearest(directory);
            FileStore store = Files.getFileStore(existing);
            return new ImageSpace(
                    volume.name(),
                    directory.toString(),
                    (long) Files.getAttribute(existing, "unix:dev"),
                    Math.max(0, store.getUsableSpace() - SplitBrainCopy.ROOM_LEFT),
                    !onDrbd && !builtIn.backing(group, volume).isDevice() && WITH_CLONES.contains(store.type()),
                    images.isPresent() ? images.get().names(call) : List.of());
        });
    }

    /** Empty unless the volume is mounted here. */
    private static Optional<ImageSpace> within(Volume volume, Path root) throws HostException {
        if (Mounts.at(root).isEmpty()) {
            return Optional.empty();
        }
        return Io.TERSE.get("cannot measure the free space in " + root, () -> {
            FileStore store = Files.getFileStore(root);
            return Optional.of(new ImageSpace(
                    volume.name(),
                    root.toString(),
                    (long) Files.getAttribute(root, "unix:dev"),
                    store.getUsableSpace(),
                    true,
                    List.of(),
                    store.getTotalSpace() - store.getUnallocatedSpace()));
        });
    }
}
