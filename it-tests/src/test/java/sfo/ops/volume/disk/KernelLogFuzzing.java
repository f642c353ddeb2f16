package sfo.ops.volume.disk;

import java.io.IOException;
import sfo.ops.volume.drbd.kernel.DrbdEvents;

/** Lets the fuzzer reach the readers of the kernel's log. */
public final class KernelLogFuzzing {
    private KernelLogFuzzing() {}

    public static void read(String log) throws IOException {
        DrbdEvents.showsSplitBrain(log, "g1-tank", "7");
        var _ = BlockErrorLog.parse(log).orElseThrow(IOException::new);
    }
}
