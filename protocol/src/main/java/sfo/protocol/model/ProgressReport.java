package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Map;
import java.util.Optional;

/**
 * What a voter's heartbeat says about the progress of the volumes.
 *
 * @param known the newest record that the sender knows
 * @param copies the sender's own copies that are not being mirrored to. {@link VolumeProgress#NONE} stands for a copy
 *     whose progress is unknown
 * @param reading whether the sender is still reading a copy that may be newer than {@code known}
 */
public record ProgressReport(
        ProgressRecord known,
        Map<String, VolumeProgress> copies,
        boolean reading,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<VoterProgress> voter) {
    public ProgressReport {
        copies = Map.copyOf(copies);
    }
}
