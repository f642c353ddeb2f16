package sfo.agent.monitor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.alert.ActiveAlert;
import sfo.agent.rules.alert.Notice;
import sfo.ops.exec.Durable;
import sfo.protocol.json.Json;

/** Stores the active alerts, so that a restarted agent can report when they clear and does not send them again. */
record AlertFile(Path file) {
    private static final Logger LOG = LoggerFactory.getLogger(AlertFile.class);

    record Stored(int version, List<Notice> active) {}

    /** Reads the stored alerts. If the file is damaged, its alerts are simply sent again. */
    List<ActiveAlert> read() {
        if (!Files.exists(file)) {
            return List.of();
        }
        try {
            return Json.read(Files.readString(file), Stored.class).active().stream()
                    .map(notice -> new ActiveAlert(
                            Objects.requireNonNull(notice.alert()), Objects.requireNonNull(notice.since())))
                    .toList();
        } catch (IOException | RuntimeException e) {
            LOG.warn("Ignoring {}: {}", file, e.toString());
            return List.of();
        }
    }

    /** Stores the alerts. A failure is not fatal, because a full disk must not stop alerts. */
    void write(List<ActiveAlert> active) {
        try {
            Durable.write(
                    file,
                    Json.bytes(new Stored(
                            1,
                            active.stream()
                                    .map(a -> new Notice(Notice.State.FIRING, a.alert(), a.since()))
                                    .toList())));
        } catch (IOException e) {
            LOG.warn("Cannot write {}: {}", file, e.toString());
        }
    }
}
