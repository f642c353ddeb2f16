package sfo.ops.volume.repair;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.json.Json;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;

/** Tells the operator where to find an undamaged version of a file. */
record DamagedFiles(Path root, Snapshots snapshots) {
    /** The length of the time that ends a snapshot's name, as in 2026-11-22T030000.000Z. */
    private static final int TIME = 22;
    /** Each costs a search of the snapshots, and a finding shows only a few. */
    private static final int MOST_LOOKED_UP = 10;

    interface Snapshots {
        /** The name of the newest snapshot that has the file without damage. */
        Optional<String> newestIntact(Path file) throws HostException;
    }

    /** @param damaged every path that uses a damaged block, including those in snapshots */
    static DamagedFiles onBtrfs(Path root, Set<String> damaged) {
        return new DamagedFiles(
                root,
                file -> RunFiles.list(root.resolve(SnapshotVolume.FOLDER)).stream()
                        .sorted(Comparator.comparing(DamagedFiles::time).reversed())
                        .filter(snapshot -> {
                            Path version = snapshot.resolve(root.relativize(file));
                            return !damaged.contains(version.toString())
                                    && Files.isRegularFile(version, LinkOption.NOFOLLOW_LINKS);
                        })
                        .findFirst()
                        .map(snapshot -> String.valueOf(snapshot.getFileName())));
    }

    private static String time(Path snapshot) {
        String name = snapshot.toString();
        return name.substring(Math.max(0, name.length() - TIME));
    }

    /** Lists the current files first, and then those in snapshots. */
    List<String> describe(List<String> damaged) throws HostException {
        List<String> current = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (String name : damaged.stream().distinct().toList()) {
            Path file = Path.of(name);
            if (current.size() < MOST_LOOKED_UP
                    && file.startsWith(root)
                    && !file.startsWith(root.resolve(SnapshotVolume.FOLDER))) {
                current.add(name + " ("
                        + snapshots
                                .newestIntact(file)
                                .map("newest snapshot without the damage: "::concat)
                                .orElse("no snapshot has it without the damage")
                        + offSite(file).map("; "::concat).orElse("") + ")");
            } else {
                others.add(name);
            }
        }
        current.addAll(others);
        return current;
    }

    /** A sync reads through the file system's checksums, so a run that left nothing out has copied the file intact. */
    private Optional<String> offSite(Path file) throws HostException {
        List<ServiceRun> runs = new ArrayList<>();
        try {
            Instant changed =
                    ((FileTime) Files.getAttribute(file, "unix:ctime", LinkOption.NOFOLLOW_LINKS)).toInstant();
            for (Path history : RunFiles.list(root.resolve(".sfo/auto"))) {
                if (history.toString().endsWith(".json")) {
                    Json.read(RunFiles.read(history), ServiceHistory.class).runs().stream()
                            .filter(run -> run.outcome() == ServiceRun.Outcome.DONE
                                    && run.started().isAfter(changed)
                                    && destination(run, file).isPresent())
                            .forEach(runs::add);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            return Optional.of("its off-site states are unknown: " + e);
        }
        return runs.stream()
                .max(Comparator.comparing(ServiceRun::started))
                .map(run -> "the off-site state of " + run.started().truncatedTo(ChronoUnit.SECONDS) + " at "
                        + destination(run, file).orElseThrow() + " has it");
    }

    /** Empty unless the run is a sync of a directory above the file; see {@link ServiceRun#taskOf}. */
    private Optional<String> destination(ServiceRun run, Path file) {
        for (Path up = file.getParent(); up != null && up.startsWith(root); up = up.getParent()) {
            String task = "SYNC /" + root.relativize(up) + " ";
            if (run.task().startsWith(task)) {
                return Optional.of(run.task().substring(task.length()));
            }
        }
        return Optional.empty();
    }
}
