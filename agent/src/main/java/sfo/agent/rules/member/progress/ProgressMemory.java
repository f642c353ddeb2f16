package sfo.agent.rules.member.progress;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.rules.progress.CopyFacts;
import sfo.agent.rules.progress.CopyFacts.Reading;
import sfo.agent.rules.progress.CopyHistory;
import sfo.agent.rules.progress.ProgressRules;
import sfo.agent.rules.progress.ProgressRules.Currency;
import sfo.agent.rules.progress.StoredProgress;
import sfo.agent.rules.progress.VoterHistory;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ProgressRecord;
import sfo.protocol.model.VolumeProgress;

/**
 * @param copies the local copies, by volume
 * @param acknowledged what the probes have reported since this appliance began to serve, by volume
 * @param stored what was last written to the data directory
 * @param storeAt when the next routine write is due, by the monotonic clock
 */
public record ProgressMemory(
        ProgressRecord known,
        Map<String, Copy> copies,
        Map<String, VolumeProgress> acknowledged,
        VoterHistory voters,
        StoredProgress stored,
        long storeAt) {
    public static ProgressMemory fresh(StoredProgress stored, long nanos) {
        return new ProgressMemory(
                stored.known(),
                Map.of(),
                Map.of(),
                new VoterHistory(stored.voters(), ProgressRecord.NONE),
                stored,
                nanos);
    }

    /** The volumes whose local copies are in one of these states. A volume without any known progress is in none. */
    List<String> volumes(Currency... states) {
        return known.volumes().entrySet().stream()
                .filter(entry -> Optional.ofNullable(copies.get(entry.getKey()))
                        .map(copy -> ProgressRules.currency(copy.facts(), entry.getValue()))
                        .filter(List.of(states)::contains)
                        .isPresent())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** The volumes whose local copies are missing, lack acknowledged writes, or cannot be read. */
    public List<String> outdated(List<MirrorState> states) {
        return Stream.concat(
                        states.stream().filter(ReplicaRules::isMissing).map(MirrorState::volume),
                        volumes(Currency.BEHIND, Currency.UNKNOWN).stream())
                .distinct()
                .toList();
    }

    /**
     * @param subject the mirror state and offset to which the reading applies
     * @param readAt when the disk is read next, if it has to be; empty while a read is running
     */
    public record Copy(CopyFacts facts, String subject, Optional<Long> readAt) {
        static Copy unseen(CopyHistory history) {
            return new Copy(new CopyFacts(history, Reading.PENDING, Optional.empty(), false), "", Optional.empty());
        }
    }
}
