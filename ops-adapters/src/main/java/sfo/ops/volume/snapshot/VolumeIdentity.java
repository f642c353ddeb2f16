package sfo.ops.volume.snapshot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.protocol.json.Json;

/**
 * Distinguishes a volume from an earlier one of the same name. It is stored on the volume, so every replica has it.
 *
 * @param created when the volume was created; the epoch if that is unknown
 * @param inherited the destinations that the volume was copied to before it had an identity
 */
public record VolumeIdentity(UUID id, Instant created, List<String> inherited) {
    public static final String FILE = ".sfo/identity";

    public VolumeIdentity {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(created, "created");
        inherited = List.copyOf(inherited);
    }

    /** Gives a new volume a fresh identity, replacing any identity file that was copied along with its data. */
    public static void create(Path root, Instant now) throws IOException {
        Durable.write(root.resolve(FILE), Json.bytes(new VolumeIdentity(UUID.randomUUID(), now, List.of())));
    }

    public static Optional<VolumeIdentity> read(Path root) throws HostException {
        Path file = root.resolve(FILE);
        try {
            return Optional.of(Json.read(Files.readString(file), VolumeIdentity.class));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage() + "; if it is damaged, remove it", e);
        }
    }

    /** Whether the file exists and can be parsed. */
    public static boolean isIntact(Path root) {
        try {
            return read(root).isPresent();
        } catch (HostException damaged) {
            return false;
        }
    }
}
