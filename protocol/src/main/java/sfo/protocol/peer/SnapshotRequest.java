package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import sfo.protocol.control.SnapshotView;

/**
 * A request about the snapshots that another member has.
 *
 * @param offset where in an image to continue reading
 * @param details whether a list includes sizes and the paths of undo snapshots, which take time to find
 */
public record SnapshotRequest(
        Verb verb,
        String group,
        String volume,
        String id,
        long offset,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean details) {
    public static final String PATH = "/snapshots";

    /** The constructor of version 0.3.0, kept for compatibility. */
    public SnapshotRequest(Verb verb, String group, String volume, String id, long offset) {
        this(verb, group, volume, id, offset, false);
    }

    public SnapshotRequest {
        Objects.requireNonNull(verb, "verb");
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(id, "id");
        if (offset < 0) {
            throw new IllegalArgumentException("negative offset " + offset);
        }
    }

    public enum Verb {
        LIST,
        READ,
        DESTROY
    }

    /**
     * A part of an image. The bytes between the requested offset and this part's offset are zero.
     *
     * @param data in Base64
     * @param size the size of the whole image
     */
    public record Chunk(long offset, String data, long size) {
        public Chunk {
            Objects.requireNonNull(data, "data");
        }
    }

    /** @param error empty if the request succeeded */
    public record Reply(List<SnapshotView> snapshots, Optional<Chunk> chunk, String error) {
        public Reply {
            snapshots = List.copyOf(snapshots);
            Objects.requireNonNull(error, "error");
        }
    }
}
