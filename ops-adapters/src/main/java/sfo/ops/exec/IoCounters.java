package sfo.ops.exec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The kernel's counts of bytes read and written, for {@link sfo.ops.api.Call#whileProgressing}. */
public final class IoCounters {
    private IoCounters() {}

    /** The completed transfers of a block device. Returns 0 for any other path. */
    public static long ofDevice(Path device) {
        try {
            Path real = device.toRealPath();
            if (!real.startsWith("/dev")) {
                return 0;
            }
            String[] fields = Files.readString(Path.of("/sys/class/block/" + real.getFileName() + "/stat"))
                    .strip()
                    .split(" +", -1);
            return 512 * (Long.parseUnsignedLong(fields[2]) + Long.parseUnsignedLong(fields[6]));
        } catch (IOException noDevice) {
            return 0;
        }
    }

    /** The transfers between a process and storage; pipes and sockets do not count. Returns 0 once it has ended. */
    public static long ofProcess(long pid) {
        return sum(pid, "read_bytes: ", "write_bytes: ");
    }

    /** What a process has read from any source, including a pipe. */
    static long consumedBy(Process process) {
        return sum(process.pid(), "rchar: ");
    }

    private static long sum(long pid, String... fields) {
        return ProcFs.read(Path.of("/proc/" + pid + "/io"))
                .lines()
                .filter(line -> Stream.of(fields).anyMatch(line::startsWith))
                .mapToLong(line -> Long.parseUnsignedLong(line.substring(line.indexOf(' ') + 1)))
                .sum();
    }

    static long ofTree(Process process) {
        return tree(process).map(IoCounters::ofProcess).sum();
    }

    /** The most that one process of a tree has read. A sum would count again what they pass to each other. */
    static long mostConsumedInTree(Process process) {
        return tree(process).map(pid -> sum(pid, "rchar: ")).max().orElse(0);
    }

    private static LongStream tree(Process process) {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .mapToLong(ProcessHandle::pid);
    }
}
