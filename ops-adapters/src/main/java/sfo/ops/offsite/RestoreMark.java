package sfo.ops.offsite;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies;
import sfo.ops.server.RunFiles;
import sfo.protocol.json.Json;

/**
 * A marker file on a volume that records the state of a restore, so that any member can resume the restore after an
 * interruption.
 *
 * @param origin identifies the volume that was copied
 * @param copies the digests of the copies' manifests. After the restore, this lists only the copies that the volume's
 *     sync services may update
 */
public record RestoreMark(String origin, List<String> copies, SiteCopies.Content content) {
    public static final String FILE = ".sfo/restored-from";

    public RestoreMark {
        Objects.requireNonNull(origin, "origin");
        Objects.requireNonNull(content, "content");
        copies = List.copyOf(copies);
    }

    public static Optional<RestoreMark> read(Path root) throws HostException {
        Path file = root.resolve(FILE);
        try {
            return Optional.of(RunFiles.read(file))
                    .filter(text -> !text.isEmpty())
                    .map(text -> Json.read(text, RestoreMark.class));
        } catch (UncheckedIOException e) {
            throw new HostException(file + " is damaged; if the volume's restore has finished, remove it", e);
        }
    }

    /** Throws if the volume holds only part of a copy, which must be neither served nor synced. */
    public static void requireWhole(Path root) throws HostException {
        if (read(root)
                .filter(mark -> mark.content() == SiteCopies.Content.COPYING)
                .isPresent()) {
            throw new HostException(
                    root + " is only partly restored. Repeat sfo restore, or to use the volume as it is, delete "
                            + root.resolve(FILE));
        }
    }
}
