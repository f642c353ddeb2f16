package sfo.ops.offsite.restore;

import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;

/**
 * Moves files between two datasets of a pool that has no room to hold them twice. The source's data is destroyed as it
 * is copied.
 */
record LargeFiles(Exec exec, Path from, Path to) {
    private static final long MEBIBYTE = 1 << 20;

    /**
     * Moves the data of the large files. Each source remains as a sparse file with the same size and modification time,
     * so that rsync then copies only its attributes.
     */
    void moveContents(Call call) throws HostException {
        long piece = Math.max(1, to.toFile().getUsableSpace() / 4 / MEBIBYTE);
        String found = exec.need(
                call,
                "find",
                from.toString(),
                "-type",
                "f",
                "-links",
                "1",
                "-size",
                "+" + piece + "M",
                "-printf",
                "%s %T@ %P\\0");
        for (String entry : found.split("\0", -1)) {
            String[] fields = entry.split(" ", 3);
            // Skip a name that is not UTF-8, because it cannot be passed to a tool.
            if (fields.length == 3 && entry.indexOf('\uFFFD') < 0) {
                move(fields[2], Long.parseLong(fields[0]), fields[1], piece, call);
            }
        }
    }

    private void move(String path, long bytes, String modified, long piece, Call call) throws HostException {
        String source = from + "/" + path;
        String target = to + "/" + path;
        exec.need(call, "install", "-D", "--mode=600", "/dev/null", target);
        for (long at = bytes / MEBIBYTE / piece * piece; at >= 0; at -= piece) {
            exec.need(call, Bundled.DISK_IO.path(), "move", source, target, String.valueOf(at * MEBIBYTE));
        }
        exec.need(call, "truncate", "--size=" + bytes, source, target);
        exec.need(call, "touch", "--date=@" + modified, source, target);
    }
}
