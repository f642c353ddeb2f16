package sfo.protocol.model;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import sfo.protocol.json.Json;

/**
 * Describes what one run of a sync service stored. The manifest is kept with the copy.
 *
 * @param volumeIds the identity of each of the group's volumes that has one
 * @param complete false from the start of an rsync run until its end
 * @param pointInTime whether the copy was taken from a snapshot
 * @param owners false if the destination was found to drop the files' owners
 * @param checksums the SHA-256 of each file that accompanies an rsync copy, by its path below the manifest's directory
 * @param datasets maps each mounted ZFS child dataset to its directory; dataset names and directories are relative to
 *     the volume
 */
public record CopyManifest(
        GroupDefinition group,
        AutoService service,
        Instant takenAt,
        Map<String, UUID> volumeIds,
        boolean complete,
        boolean pointInTime,
        boolean owners,
        Map<String, String> checksums,
        Map<String, String> datasets) {
    public static final int MAX_BYTES = 16 << 20;
    private static final int FORMAT = 1;

    public CopyManifest {
        Objects.requireNonNull(takenAt, "takenAt");
        Names.name("group", group.name());
        if (service.kind() != AutoService.Kind.SYNC
                || group.volume(service.volume()).isEmpty()) {
            throw new Invalid("auto-service", service.name(), "a sync of one of the group's volumes");
        }
        volumeIds = Map.copyOf(volumeIds);
        checksums = Map.copyOf(checksums);
        datasets = Map.copyOf(datasets);
        checksums.keySet().forEach(Names::path);
    }

    public String text() {
        return Json.text(Map.of("format", FORMAT, "sha256", digest(), "copy", this)) + "\n";
    }

    /** The manifest's SHA-256, which distinguishes this run's copy from every other copy. */
    public String digest() {
        return sha256(Json.bytes(this));
    }

    /** @throws Invalid if the text is not an unmodified manifest, as written by {@link #text} */
    public static CopyManifest parse(String text) {
        try {
            JsonNode stored = Json.read(text.replaceFirst("^\\x{FEFF}", ""), JsonNode.class);
            if (stored.path("format").asInt() > FORMAT) {
                throw new Invalid(
                        "format",
                        stored.path("format"),
                        FORMAT + "; a later release wrote this copy, so upgrade this appliance");
            }
            if (!sha256(Json.bytes(stored.path("copy")))
                    .equals(stored.path("sha256").asText())) {
                throw new Invalid(
                        "checksum",
                        stored.path("sha256").asText(),
                        "that of the content, which was changed or damaged");
            }
            return Json.read(Json.text(stored.path("copy")), CopyManifest.class);
        } catch (UncheckedIOException e) {
            throw new Invalid("content", text.length() + " characters", "the JSON that a sync service wrote");
        }
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The copied directory, relative to the volume's root; empty for the whole volume. */
    public String directory() {
        return Path.of(service.path()).normalize().toString();
    }

    public boolean covers(String volume, String path) {
        return service.volume().equals(volume)
                && (directory().isEmpty() || Path.of(path).normalize().startsWith(directory()));
    }

    public boolean hasLun(Lun lun) {
        return pointInTime
                && covers(lun.volume(), lun.path())
                && group.targets().stream()
                        .flatMap(target -> target.luns().stream())
                        .anyMatch(own -> own.serial().equals(lun.serial()));
    }

    /**
     * Whether the copy includes the secrets stored on the given volume. A ZFS or btrfs send stream includes only the
     * secrets of the volume that was sent.
     */
    public boolean hasSecretsOf(String volume) {
        return service.copiesSecrets()
                && (service.volume().equals(volume)
                        || !Destination.parse(service.destination()).isStream());
    }
}
