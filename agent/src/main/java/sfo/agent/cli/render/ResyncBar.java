package sfo.agent.cli.render;

import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.ResyncProgress;

/** Renders the progress of a resync in ASCII, for any terminal and for logs. */
final class ResyncBar {
    private static final int CELLS = 20;

    private ResyncBar() {}

    /** {@code [########------------] 42%, 112M/s, 1m left}. Rounds down, so that 100% means finished. */
    static String text(ResyncProgress resync) {
        int percent = (int) (resync.fraction() * 100);
        int filled = percent * CELLS / 100;
        return "[" + "#".repeat(filled) + "-".repeat(CELLS - filled) + "] " + percent + "%, "
                + resync.timeLeft()
                        .map(left ->
                                ByteSizes.format(resync.bytesPerSecond()) + "/s, " + Render.duration(left) + " left")
                        .orElse("time left unknown");
    }

    /** Formats the progress, such as {@code copying 4.2G of 10G}. */
    static String amount(ResyncProgress resync) {
        return resync.totalBytes() == 0
                ? resync.phase()
                : resync.phase() + " " + ByteSizes.format(resync.doneBytes()) + " of "
                        + ByteSizes.format(resync.totalBytes());
    }
}
