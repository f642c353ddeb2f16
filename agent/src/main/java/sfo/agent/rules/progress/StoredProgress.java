package sfo.agent.rules.progress;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Map;
import sfo.protocol.model.ProgressRecord;

/**
 * What a voter stores about a group's progress. It changes too often for the journal. The JSON format is append-only.
 *
 * @param copies by volume; empty on a witness
 * @param voters see {@link VoterHistory#reached}
 */
public record StoredProgress(
        ProgressRecord known,
        Map<String, CopyHistory> copies,
        @JsonSetter(nulls = Nulls.AS_EMPTY) Map<String, ProgressRecord> voters) {
    public static final StoredProgress NONE = new StoredProgress(ProgressRecord.NONE, Map.of(), Map.of());

    public StoredProgress {
        copies = Map.copyOf(copies);
        voters = Map.copyOf(voters);
    }
}
