package sfo.ops.snapshot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.protocol.json.Json;
import sfo.protocol.model.SnapshotName;

/**
 * Removes the snapshots that restores have saved. Their age is counted in days for which an agent has served the volume,
 * and must agree with the clock, so that a wrong clock removes none.
 */
record UndoExpiry(Catalog catalog) {
    static final int DAYS = 30;

    private static final String FILE = ".sfo/undo-days.json";

    private record Ages(Map<String, Integer> days) {}

    /** Call when the volume has been served for another day. */
    void countDay(Instant now, Cancellation cancellation, Call call) throws IOException, HostException {
        List<String> ids = catalog.ids(call).stream().filter(Catalog::isUndo).toList();
        if (ids.isEmpty()) {
            return;
        }
        Map<String, Integer> before = read();
        Map<String, Integer> days =
                ids.stream().collect(Collectors.toMap(id -> id, id -> before.getOrDefault(id, 0) + 1));
        for (String id : ids) {
            if (days.getOrDefault(id, 0) > DAYS
                    && catalog.takenAt(id, call).plus(Duration.ofDays(DAYS)).isBefore(now)
                    && catalog.use(id).isEmpty()) {
                catalog.remove(id, cancellation, call);
                LoggerFactory.getLogger(UndoExpiry.class)
                        .info(
                                "Snapshot {} of {}/{} has expired",
                                SnapshotName.shown(id),
                                catalog.group(),
                                catalog.volume());
            }
        }
        catalog.place().write(catalog.group(), catalog.volume(), FILE, Json.bytes(new Ages(days)));
    }

    private Map<String, Integer> read() throws HostException {
        try {
            return Json.readComplete(RunFiles.read(catalog.root().resolve(FILE)), Ages.class)
                    .days();
        } catch (UncheckedIOException missingOrDamaged) {
            return Map.of(); // Counting begins again, which only keeps the snapshots longer.
        }
    }
}
