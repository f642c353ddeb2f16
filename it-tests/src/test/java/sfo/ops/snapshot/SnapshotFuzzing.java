package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import sfo.ops.api.HostException;
import sfo.protocol.json.Json;
import sfo.protocol.peer.SnapshotRequest;

/** Lets the fuzzer reach the restore log and both ends of an image transfer. */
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

    public static void request(String text, Path image) throws IOException {
        SnapshotRequest request = Json.read(text, SnapshotRequest.class);
        Objects.requireNonNull(request.verb());
        ImageTransfer.read(image, request.offset());
    }

    /** Each line is one reply. */
    public static void replies(String text, Path image) throws IOException, HostException {
        Iterator<String> lines = text.lines().iterator();
        Set<Long> asked = new HashSet<>();
        try {
            ImageTransfer.receive(
                    image,
                    offset -> {
                        if (!asked.add(offset)) {
                            throw new AssertionError("the transfer repeats offset " + offset);
                        }
                        SnapshotRequest.Reply reply =
                                Json.read(lines.hasNext() ? lines.next() : "", SnapshotRequest.Reply.class);
                        reply.snapshots().forEach(snapshot -> Objects.requireNonNull(snapshot.takenAt()));
                        return reply.chunk()
                                .filter(any -> reply.error().isEmpty())
                                .orElseThrow(() -> new HostException(reply.error()));
                    },
                    () -> {});
        } finally {
            Files.delete(image);
        }
    }
}
