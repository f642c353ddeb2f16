package sfo.ops.health;

import java.nio.file.Path;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.health.ProbeProcess.Reply;
import sfo.ops.health.ProbeProcess.Request;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;

/** Reads a volume's progress from its disk, whether or not it is mounted; see {@code progress.h}. */
record DiskProgress(Volume.FileSystem type, Path disk) {
    /** Whether the index is the stamp in the probe's file, and not the file system's own count of transactions. */
    boolean isStamped() {
        return type == Volume.FileSystem.EXT4 || type == Volume.FileSystem.XFS;
    }

    Reply ask(ProbeProcess process, long offset) throws HostException {
        return process.ask(request(), offset, disk);
    }

    /** Reads with a process of its own, which is killed at the call's deadline. */
    VolumeProgress read(Exec exec, long offset, Call call) throws HostException {
        String line =
                exec.need(call, List.of(Bundled.VOLUME_PROBE.path()), request().text(offset, disk));
        Reply reply = Reply.of(line.strip());
        if (!reply.ok()) {
            throw new HostException("cannot read " + disk + ": " + reply.error());
        }
        return parse(reply, offset);
    }

    static VolumeProgress parse(Reply reply, long offset) {
        String[] fields = reply.result().split(" ", -1);
        return fields.length == 2
                ? new VolumeProgress(fields[0], Long.parseUnsignedLong(fields[1]), offset)
                : VolumeProgress.NONE;
    }

    private Request request() {
        return switch (type) {
            case EXT4 -> Request.READ_EXT4;
            case XFS -> Request.READ_XFS;
            case BTRFS -> Request.READ_BTRFS;
            case ZFS -> Request.READ_ZFS;
        };
    }
}
