package sfo.agent.startup;

import com.sun.jna.LastErrorException;
import org.slf4j.LoggerFactory;
import sfo.ops.libc.Libc;

/** Keeps the agent in memory. Waiting for a busy disk to return its code or heap could take longer than a lease. */
public final class ResidentMemory {
    private static final int MCL_CURRENT = 1;
    private static final int MCL_FUTURE = 2;
    /** Locks a page only once it is used, so that reserved address space costs nothing. */
    private static final int MCL_ONFAULT = 4;

    private ResidentMemory() {}

    public static void lock() {
        try {
            Libc.mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
        } catch (LastErrorException e) {
            LoggerFactory.getLogger(ResidentMemory.class)
                    .info(
                            "The agent may stall when memory runs out, because it needs CAP_IPC_LOCK: {}",
                            e.getMessage());
        }
    }
}
