package sfo.agent.startup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Identifies one boot of an appliance by the kernel's boot id and the start time of pid 1. The start time is needed
 * because appliances in namespaces share a kernel. All agent processes of the same boot have the same identity.
 */
public final class BootIdentity {
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final Path PID_1 = Path.of("/proc/1/stat");
    /** The fallback without /proc. It errs on the safe side by treating every agent start as a reboot. */
    private static final String OF_THIS_JVM = "jvm-" + UUID.randomUUID();

    private static final int START_TIME = 22;

    private BootIdentity() {}

    public static String read() {
        try {
            return Files.readString(BOOT_ID).strip() + "-" + startTime(Files.readString(PID_1));
        } catch (IOException e) {
            return OF_THIS_JVM;
        }
    }

    /**
     * Extracts field 22 of stat, see proc(5). Field 2 is in parentheses and may itself contain spaces and parentheses.
     */
    static String startTime(String stat) {
        String[] fromThird = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return fromThird[START_TIME - 3];
    }
}
