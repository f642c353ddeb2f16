package sfo.agent.rules.progress;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.ProgressRecord;
import sfo.protocol.model.VoterProgress;

/**
 * Recognises a voter that was restored from a backup, and so may have forgotten that a replica is outdated (ADR 0016).
 *
 * @param reached by voter: what this appliance has heard from an owner, and what each of the others says it has stored
 * @param stored the value of this appliance's entry that is on its disk
 */
public record VoterHistory(Map<String, ProgressRecord> reached, ProgressRecord stored) {
    public static final VoterHistory NONE = new VoterHistory(Map.of(), ProgressRecord.NONE);

    public VoterHistory raised(String voter, ProgressRecord record) {
        if (!record.isNewerThan(of(voter))) {
            return this;
        }
        Map<String, ProgressRecord> next = new HashMap<>(reached);
        next.put(voter, new ProgressRecord(record.generation(), record.sequence(), Map.of()));
        return new VoterHistory(Map.copyOf(next), stored);
    }

    /** After {@code file} has reached the disk. */
    public VoterHistory written(String self, StoredProgress file) {
        return new VoterHistory(reached, file.voters().getOrDefault(self, ProgressRecord.NONE));
    }

    public VoterProgress report(String self, boolean owner) {
        return new VoterProgress(of(self), stored, owner);
    }

    /**
     * Whether the voter knows less than it had stored. That ends when it hears from the owner.
     *
     * @param reported empty if the voter knows no progress, as after a restore to a release that kept none
     */
    public boolean hasGoneBack(String voter, Optional<VoterProgress> reported) {
        return of(voter).isNewerThan(reported.map(VoterProgress::heard).orElse(ProgressRecord.NONE));
    }

    private ProgressRecord of(String voter) {
        return reached.getOrDefault(voter, ProgressRecord.NONE);
    }
}
