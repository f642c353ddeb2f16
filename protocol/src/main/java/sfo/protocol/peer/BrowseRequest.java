package sfo.protocol.peer;

import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.control.SnapshotDirectory;
import sfo.protocol.model.Invalid;

/**
 * Asks the member that has a snapshot for a page of one of its directories.
 *
 * @param path from the volume's root, with a leading slash
 * @param from the name at which the page begins; empty for the first page
 */
public record BrowseRequest(String group, String volume, String id, String path, String from) {
    public static final String PATH = "/snapshot-directory";

    public BrowseRequest {
        Stream.of(group, volume, id, path, from).forEach(Objects::requireNonNull);
        if (!path.startsWith("/") || (path + "/").contains("/../")) {
            throw new Invalid("path", path, "a leading slash, and no '..'");
        }
    }

    /** @param error why there is no page */
    public record Reply(Optional<SnapshotDirectory> page, String error) {}
}
