package sfo.ops.volume.repair;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.volume.snapshot.SnapshotVolume;

/**
 * Tells the operator where to find an undamaged version of a file.
 *
 * @param snapshots the volume's snapshots, newest first
 */
record DamagedFiles(Path root, List<Path> snapshots) {
    /** The length of the time that ends a snapshot's name, as in 2026-11-22T030000.000Z. */
    private static final int TIME = 22;

    static DamagedFiles of(Path root) throws HostException {
        try (Stream<Path> all = Files.list(root.resolve(SnapshotVolume.FOLDER))) {
            return new DamagedFiles(
                    root,
                    all.sorted(Comparator.comparing(DamagedFiles::time).reversed())
                            .toList());
        } catch (NoSuchFileException none) {
            return new DamagedFiles(root, List.of());
        } catch (IOException e) {
            throw new HostException("cannot list the snapshots of " + root + ": " + e, e);
        }
    }

    private static String time(Path snapshot) {
        String name = snapshot.toString();
        return name.substring(Math.max(0, name.length() - TIME));
    }

    /** Lists the current files first, and then those in snapshots. */
    List<String> describe(List<String> damaged) {
        Set<String> all = Set.copyOf(damaged);
        Path folder = root.resolve(SnapshotVolume.FOLDER);
        return damaged.stream()
                .distinct()
                .map(Path::of)
                .sorted(Comparator.comparing((Path file) -> file.startsWith(folder)))
                .map(file -> file.startsWith(folder) ? file.toString() : file + " (" + source(file, all) + ")")
                .toList();
    }

    private String source(Path file, Set<String> damaged) {
        for (Path snapshot : snapshots) {
            Path version = snapshot.resolve(root.relativize(file));
            if (!damaged.contains(version.toString()) && Files.isRegularFile(version, LinkOption.NOFOLLOW_LINKS)) {
                return "newest snapshot without the damage: " + snapshot.getFileName();
            }
        }
        return "no snapshot has it without the damage";
    }
}
