package sfo.ops.health;

import java.nio.file.Path;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.health.ProbeProcess.Reply;
import sfo.ops.health.ProbeProcess.Request;
import sfo.ops.volume.fs.Mounts;

/** The file {@code .sfo/progress}. A restore may delete it or its directory, or put anything in its place. */
record ProbeFile(Exec exec, ProbeProcess process, Path point) {
    private static final Set<String> ABOUT_PATH = Set.of(
            "No such file or directory",
            "Is a directory",
            "Not a directory",
            "Too many levels of symbolic links",
            "No such device or address",
            "Operation not permitted",
            "Permission denied");

    /** Whether the error concerns only the probe file's path, and so says nothing about the volume. */
    static boolean isAboutPath(String cause) {
        return ABOUT_PATH.contains(cause);
    }

    Path path() {
        return point.resolve(".sfo/progress");
    }

    /** Writes and flushes a stamp with an index above {@code least}. The result is the stamp's offset on the disk. */
    Reply write(long least, boolean quietly, Call call) throws HostException {
        Reply reply = process.ask(quietly ? Request.WRITE_QUIETLY : Request.WRITE, least, path());
        if (!isAboutPath(reply.error()) || Mounts.at(point).isEmpty()) {
            return reply;
        }
        // Ignore the exit codes, because the second write shows whether the path was repaired.
        exec.run(call, "mkdir", "--mode=700", point.resolve(".sfo").toString());
        exec.run(call, "rm", "-fd", path().toString());
        return process.ask(Request.WRITE, least, path());
    }

    /** Has the process go on from this index if the agent ends. Returns the error, as {@link #open} does. */
    String keep(long index) throws HostException {
        return process.ask(Request.KEEP, index, path()).error();
    }

    /** Opens the file for writing. Opening does not wake the disk, but it blocks if the file system is frozen. */
    String open() throws HostException {
        return process.ask(Request.OPEN, path()).error();
    }
}
