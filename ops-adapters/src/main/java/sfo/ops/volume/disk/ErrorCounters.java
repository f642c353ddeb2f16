package sfo.ops.volume.disk;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.volume.VolumeHealth;
import sfo.protocol.model.Fault;

/** Reports the errors that btrfs or ZFS has counted on the disks below a subvolume or dataset, in either role. */
public final class ErrorCounters implements VolumeHealth {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorCounters.class);
    private static final Duration INTERVAL = Duration.ofSeconds(15);
    private static final Duration LIMIT = Duration.ofMinutes(10);
    static final Pattern BTRFS = Pattern.compile("(?m)^\\[(.+)]\\.\\w+_errs +[1-9]");
    /** Matches a device with errors in {@code zpool status}. The columns are NAME, STATE, READ, WRITE and CKSUM. */
    static final Pattern ZFS = Pattern.compile("(?m)^\\s+(\\S+) +[A-Z]+ +(?:0 +){0,2}[1-9]");

    private final Exec exec;
    private final String volume;
    private final List<String> query;
    private final Pattern counted;
    private final String reset;
    private final Probe<List<String>> failing = new Probe<>(List.of());

    private ErrorCounters(Exec exec, String volume, List<String> query, Pattern counted, String reset) {
        this.exec = exec;
        this.volume = volume;
        this.query = query;
        this.counted = counted;
        this.reset = reset;
    }

    /**
     * The counters of a subvolume's file system. They are read through the parent directory, because a standby lacks
     * the subvolume.
     */
    public static ErrorCounters ofSubvolume(Exec exec, String volume, Path subvolume) {
        String parent = subvolume.resolveSibling("").toString();
        return new ErrorCounters(
                exec,
                volume,
                List.of("btrfs", "device", "stats", parent),
                BTRFS,
                "btrfs device stats --reset " + parent);
    }

    public static ErrorCounters ofDataset(Exec exec, String volume, String dataset) {
        String pool = dataset.split("/", 2)[0];
        return new ErrorCounters(exec, volume, List.of("zpool", "status", pool), ZFS, "zpool clear " + pool);
    }

    @Override
    public Optional<Fault> diagnose(Symptom symptom, Call call) {
        failing.start(INTERVAL, this::read);
        return Optional.of(failing.result())
                .filter(disks -> !disks.isEmpty())
                .map(disks -> Fault.Kind.STORAGE.fails(
                        volume,
                        "the file system below volume " + volume + " has counted errors on " + String.join(", ", disks)
                                + "; after repairing that, run: " + reset));
    }

    private List<String> read() {
        try {
            return disks(counted, exec.need(Call.within(LIMIT), query, ""));
        } catch (HostException e) {
            // Keep the last result. The volume's mirror state already reports a missing tool, pool or file system.
            LOG.debug("Cannot read the error counters of volume {}: {}", volume, e.getMessage());
            return failing.result();
        }
    }

    static List<String> disks(Pattern counted, String report) {
        return counted.matcher(report)
                .results()
                .map(match -> match.group(1))
                .distinct()
                .toList();
    }
}
