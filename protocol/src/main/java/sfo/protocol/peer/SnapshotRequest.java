package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Objects;
import sfo.protocol.control.SnapshotView;

/**
 * A request about the snapshots that another member has.
 *
 * @param details whether a list includes sizes and the paths of undo snapshots, which take time to find
 */
public record SnapshotRequest(
        Verb verb,
        String group,
        String volume,
        String id,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean details) {
    public static final String PATH = "/snapshots";

    public SnapshotRequest {
        Objects.requireNonNull(verb, "verb");
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(id, "id");
    }

    public enum Verb {
        LIST,
        DESTROY
    }

    /** @param error empty if the request succeeded */
    public record Reply(List<SnapshotView> snapshots, String error) {
        public Reply {
            snapshots = List.copyOf(snapshots);
            Objects.requireNonNull(error, "error");
        }
    }
}
