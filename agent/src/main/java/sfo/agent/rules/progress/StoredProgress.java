package sfo.agent.rules.progress;

import java.util.Map;
import sfo.protocol.model.ProgressRecord;

/**
 * What a voter stores about a group's progress. It changes too often for the journal. The JSON format is append-only.
 *
 * @param copies by volume; empty on a witness
 */
public record StoredProgress(ProgressRecord known, Map<String, CopyHistory> copies) {
    public static final StoredProgress NONE = new StoredProgress(ProgressRecord.NONE, Map.of());

    public StoredProgress {
        copies = Map.copyOf(copies);
    }
}
