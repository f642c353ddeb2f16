package sfo.protocol.control;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One page of a directory in a snapshot, sorted by name.
 *
 * @param total the number of entries in the whole directory
 * @param next the name with which the next page begins; empty on the last page
 */
public record SnapshotDirectory(List<Entry> entries, long total, Optional<String> next) {
    /** @param type {@code directory}, {@code file}, {@code link} or {@code other} */
    public record Entry(String name, String type, long bytes, Instant modified) {}
}
