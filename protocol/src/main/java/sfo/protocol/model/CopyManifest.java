package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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
 * @param leftOut the files whose version of this time the state lacks, relative to the copied directory. It may have an
 *     earlier version of them. At most {@link #MOST_LEFT_OUT} are named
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
        Map<String, String> datasets,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> leftOut) {
    public static final int MAX_BYTES = 16 << 20;
    public static final int MOST_LEFT_OUT = 1000;
    private static final int FORMAT = 1;

    public CopyManifest {
        Objects.requireNonNull(takenAt, "takenAt");
        Names.name("group", group.name());
        if (service.kind() != AutoService.Kind.SYNC
                || group.volume(service.volume()).isEmpty()) {
            throw new Invalid("job", service.name(), "a sync of one of the group's volumes");
        }
        volumeIds = Map.copyOf(volumeIds);
        checksums = Map.copyOf(checksums);
        datasets = Map.copyOf(datasets);
        leftOut = Objects.requireNonNullElse(leftOut, List.<String>of()).stream()
                .limit(MOST_LEFT_OUT)
                .toList();
        checksums.keySet().forEach(Names::path);
    }

    public CopyManifest withLeftOut(List<String> paths) {
        return new CopyManifest(
                group, service, takenAt, volumeIds, complete, pointInTime, owners, checksums, datasets, paths);
    }

    /**
     * Names what the state lacks of a path; empty if it lacks nothing.
     *
     * @param path relative to the copied directory; empty for all of it
     */
    public Optional<String> gap(String path) {
        List<String> names = leftOut.stream()
                .filter(name -> path.isEmpty() || (name + "/").startsWith(path + "/") || path.startsWith(name + "/"))
                .toList();
        if (names.isEmpty() && leftOut.size() < MOST_LEFT_OUT) {
            return Optional.empty();
        }
        return Optional.of("the sync left out " + FileNames.shown(names.isEmpty() ? leftOut : names)
                + (leftOut.size() < MOST_LEFT_OUT ? "" : " and others")
                + ", so this state has an earlier version of them or none");
    }

    public String text() {
        return Json.text(Map.of("format", FORMAT, "sha256", digest(), "copy", this)) + "\n";
    }

    /** The manifest's SHA-256, which distinguishes this run's copy from every other copy. */
    public String digest() {
        return Sha256.of(Json.bytes(this));
    }

    /** @throws Invalid if the text is not an unmodified manifest, as written by {@link #text} */
    public static CopyManifest parse(String text) {
        try {
            JsonNode stored = Json.readTree(SavedText.clean(text));
            if (stored.path("format").asInt() > FORMAT) {
                throw new Invalid(
                        "format",
                        stored.path("format"),
                        FORMAT + "; a later release wrote this copy, so upgrade this appliance");
            }
            if (!Sha256.of(Json.bytes(stored.path("copy")))
                    .equals(stored.path("sha256").asText())) {
                throw new Invalid(
                        "checksum",
                        stored.path("sha256").asText(),
                        "that of the content, which was changed or damaged");
            }
            return Json.read(Json.text(stored.path("copy")), CopyManifest.class);
        } catch (UncheckedIOException e) {
            throw new Invalid("content", text.length() + " characters", "the JSON that a sync job wrote");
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
