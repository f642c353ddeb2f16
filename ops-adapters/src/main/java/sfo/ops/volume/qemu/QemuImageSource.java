package sfo.ops.volume.qemu;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;

/**
 * Clones the backing file if its file system supports reflinks, and otherwise copies the volume through the storage
 * daemon.
 */
record QemuImageSource(Exec exec, CoreDaemon core, FrontEnd front, FileSystemFreeze frozen, Backing backing)
        implements SnapshotImages.Source {
    @Override
    public void copyTo(Backing image, Call call) throws HostException {
        if (!cloned(image.path(), call)) {
            copy(image, call);
        }
    }

    private boolean cloned(Path unfinished, Call call) throws HostException {
        List<String> clone = List.of("cp", "--reflink=always", backing.path().toString(), unfinished.toString());
        return !backing.isDevice()
                && frozen.during(call, () -> exec.run(call, clone, "").ok());
    }

    private void copy(Backing image, Call call) throws HostException {
        Path unfinished = image.path();
        image.make();
        frozen.during(call, () -> {
            if (core.exportsInstant("fuse", call)) {
                throw new ServiceRuns.ViewInUse("the built-in mirror cannot copy volume "
                        + backing.volume().name() + " to an image while a sync is reading it");
            }
            core.holdInstant(backing.volume().bytes(), CoreDaemon.rawImage(image), Optional.empty(), call);
            return image;
        });
        // The daemon also writes to the image, with identical data. Use one request at a time, because QEMU 7.2 may
        // abort on overlapping ones.
        List<String> argv = new ArrayList<>(List.of("qemu-img", "convert", "-n", "--target-is-zero", "-m", "1"));
        argv.addAll(List.of("-f", "raw", "-O", "raw", "-t", image.isWrittenDirectly() ? "none" : "writeback"));
        argv.addAll(List.of("nbd+unix:///" + CoreDaemon.INSTANT + "?socket=" + front.socket(), unfinished.toString()));
        exec.tell(call, argv.toArray(String[]::new));
        core.dropInstant(call);
    }

    @Override
    public void abandon(Call call) throws HostException {
        if (core.running() && !core.exportsInstant("fuse", call)) {
            core.dropInstant(call);
        }
    }
}
