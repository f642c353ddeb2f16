package sfo.ops.volume;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.HostException;

/** Finds the entry that would mount a device at boot. The device need not be known to udev. Source: fstab(5). */
record Fstab(Path file) {
    /** Maps each tag's name in fstab to its name in the output of {@code blkid --probe}. */
    private static final Map<String, String> TAGS =
            Map.of("UUID", "UUID", "LABEL", "LABEL", "PARTUUID", "PART_ENTRY_UUID", "PARTLABEL", "PART_ENTRY_NAME");

    /** The first entry that would mount the device, as {@code file:line: text}. */
    Optional<String> entry(Path device, Map<String, String> tags) throws HostException {
        try {
            List<String> lines = new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
            for (int i = 0; i < lines.size(); i++) {
                String line = lines.get(i).strip();
                String[] fields = line.split("\\s+", -1);
                if (!line.startsWith("#") && isAutomatic(fields) && names(fields, device, tags)) {
                    return Optional.of(file + ":" + (i + 1) + ": " + line);
                }
            }
            return Optional.empty();
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    private static boolean isAutomatic(String[] fields) {
        List<String> options = fields.length > 3 ? List.of(fields[3].split(",", -1)) : List.of();
        return fields.length > 1 && (!options.contains("noauto") || options.contains("x-systemd.automount"));
    }

    private static boolean names(String[] fields, Path device, Map<String, String> tags) throws IOException {
        String source = fields[0].replace("\\040", " ").replace("\"", "");
        if (source.startsWith("/")) {
            return Files.exists(Path.of(source)) && Files.isSameFile(Path.of(source), device);
        }
        if (fields.length > 2 && fields[2].equals("zfs")) {
            return "zfs_member".equals(tags.get("TYPE")) && source.split("/", 2)[0].equals(tags.get("LABEL"));
        }
        String[] tag = source.split("=", 2);
        // Remove the backslashes that blkid puts before spaces and other special characters.
        return tag.length == 2
                && TAGS.containsKey(tag[0])
                && tags.getOrDefault(TAGS.get(tag[0]), "")
                        .replaceAll("\\\\(.)", "$1")
                        .equals(tag[1]);
    }
}
