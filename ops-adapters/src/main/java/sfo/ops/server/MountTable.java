package sfo.ops.server;

import java.nio.file.Path;
import sfo.ops.exec.ProcFs;

/** Parses {@code /proc/PID/mountinfo} and escapes paths for use in mount tables. */
public final class MountTable {
    private MountTable() {}

    /**
     * Identifies a path by its device and its location within that file system, such as {@code "7:0 /data"}, so that
     * two mount namespaces can be compared. Of stacked mounts, the topmost counts.
     */
    static String at(String mountinfo, Path path) {
        String found = "";
        Path deepest = Path.of("/");
        for (String line : mountinfo.lines().toList()) {
            String[] fields = line.split(" ", -1);
            if (fields.length < 5) {
                continue;
            }
            Path point = Path.of(ProcFs.unescape(fields[4]));
            if (path.startsWith(point) && point.startsWith(deepest)) {
                deepest = point;
                found = fields[2] + " "
                        + Path.of(ProcFs.unescape(fields[3]))
                                .resolve(point.relativize(path))
                                .normalize();
            }
        }
        return found;
    }

    public static String escape(String name) {
        return name.replace("\\", "\\134")
                .replace(" ", "\\040")
                .replace("\t", "\\011")
                .replace("\n", "\\012");
    }
}
