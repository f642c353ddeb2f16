package sfo.ops.snapshot;

import java.nio.file.Path;
import java.util.Map;
import sfo.ops.api.HostException;

/** Lets the fuzzer reach the restore log. */
public final class SnapshotFuzzing {
    private SnapshotFuzzing() {}

    public static void restoreLog(Path root) throws HostException {
        RestoreLog log = new RestoreLog(root);
        log.offline(Map.of("share:docs", "docs"));
        RestoreState state = log.unfinished().orElseThrow();
        state.view();
        state.afterFailure();
        if (state.id().contains("/") || state.request().to().contains("/../")) {
            throw new AssertionError("the restore would write elsewhere: " + state);
        }
    }
}
