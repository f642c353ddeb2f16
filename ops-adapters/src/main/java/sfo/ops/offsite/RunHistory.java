package sfo.ops.offsite;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Expiry;
import sfo.protocol.model.SnapshotName;

/**
 * The runs that an rsync destination remembers, and which of them have expired. Each run has a directory {@code
 * NUMBER-TIME} in {@link #STATES}, and moves what it deletes or overwrites into directories of {@link #DELETED} whose
 * names begin with its time. The numbers give the order, because a clock can be wrong.
 *
 * @param runs oldest first
 * @param retained the directories in {@link #DELETED}
 * @param paths everything that was listed
 */
public record RunHistory(List<Run> runs, List<String> retained, List<String> paths) {
    public static final String STATES = ".sfo/states/";
    public static final String DELETED = ".sfo/deleted/";

    /** The file of a run's {@link sfo.ops.offsite.listing.Listing}. */
    public static final String LIST = "list.gz";

    /** Ends the name of the directory that has the directories which files have replaced. */
    static final String REPLACED = ".replaced";

    /** Ends the name of the directory that has the files which only their checksums showed to be outdated. */
    static final String VERIFIED = ".verified";

    private static final String TIME = "(\\d{4}-\\d\\d-\\d\\dT\\d{6}\\.\\d{3}Z)";
    private static final Pattern RUN = Pattern.compile(Pattern.quote(STATES) + "(\\d{1,9})-" + TIME);
    private static final Pattern RETAINED =
            Pattern.compile(Pattern.quote(DELETED) + TIME + "(\\.replaced|\\.verified)?");

    /** @param complete whether the run has finished, so that its state can be restored */
    public record Run(int number, Instant at, boolean complete) {
        public String name() {
            return String.format(Locale.ROOT, "%06d-%s", number, SnapshotName.stamp(at));
        }

        public String directory() {
            return STATES + name();
        }

        String deleted() {
            return DELETED + SnapshotName.stamp(at);
        }
    }

    public static RunHistory read(Exec exec, Destination at, Call call) throws HostException {
        List<String> filter = RsyncCopy.only(List.of(STATES + "*/*", DELETED + "*", RsyncCopy.META + "/*"));
        List.of(STATES + "*/*/*", DELETED + "*/*", RsyncCopy.META + "/*/*")
                .forEach(below -> filter.add(0, "--filter=-p /" + below));
        return of(new DestinationMarks(exec, at).list(filter, call));
    }

    static RunHistory of(List<String> paths) {
        Set<String> all = new HashSet<>(paths);
        List<Run> runs = new ArrayList<>();
        for (String path : all) {
            Matcher run = RUN.matcher(path);
            if (run.matches()) {
                SnapshotName.time(run.group(2))
                        .ifPresent(at -> runs.add(new Run(
                                Integer.parseInt(run.group(1)), at, all.contains(path + "/" + RsyncCopy.MANIFEST))));
            }
        }
        runs.sort(Comparator.comparingInt(Run::number));
        return new RunHistory(
                runs,
                all.stream().filter(path -> time(path).isPresent()).sorted().toList(),
                paths);
    }

    private static Optional<Instant> time(String retained) {
        return Optional.of(RETAINED.matcher(retained))
                .filter(Matcher::matches)
                .flatMap(name -> SnapshotName.time(name.group(1)));
    }

    Run next(Instant now) {
        return new Run(runs.isEmpty() ? 1 : runs.getLast().number() + 1, now.truncatedTo(ChronoUnit.MILLIS), false);
    }

    /** The history once a run is complete, assuming that it has retained files. */
    RunHistory after(Run run) {
        return of(Stream.concat(
                        paths.stream(),
                        Stream.of(run.directory(), run.directory() + "/" + RsyncCopy.MANIFEST, run.deleted()))
                .toList());
    }

    public Optional<Run> takenAt(Instant time) {
        return runs.stream()
                .filter(run -> run.at().equals(time.truncatedTo(ChronoUnit.MILLIS)))
                .findFirst();
    }

    /** The last complete run, and the runs that have failed since. */
    List<Run> sinceLastComplete() {
        return runs.stream()
                .filter(Run::complete)
                .reduce((earlier, later) -> later)
                .map(last -> runs.subList(runs.indexOf(last), runs.size()))
                .orElse(List.of());
    }

    /** Where the files of a run's state may have been moved. The first directory that has a path has that state's version. */
    public List<String> retainedAfter(Run state) {
        return runs.stream()
                .filter(run -> run.number() > state.number())
                .flatMap(run -> retained.stream().filter(path -> path.startsWith(run.deleted())))
                .toList();
    }

    /**
     * The directories to remove. A state lasts as long as what the runs after it have retained, and the last complete state
     * is never removed.
     *
     * @param keepsReplaced whether a directory that a file has replaced is kept for ever
     */
    List<String> expired(int days, boolean keepsReplaced, Instant now) {
        Set<Instant> times = Stream.concat(
                        runs.stream().map(Run::at), retained.stream().flatMap(path -> time(path).stream()))
                .collect(Collectors.toSet());
        Set<Instant> old = days == 0 ? times : Expiry.olderThan(Duration.ofDays(days), times, now);
        int lastComplete =
                sinceLastComplete().stream().findFirst().map(Run::number).orElse(0);
        // Runs expire in order. A run that is dated too early waits for those before it.
        List<Run> aged = runs.stream()
                .filter(run -> run.number() <= lastComplete && old.contains(run.at()))
                .toList();
        int horizon = 0;
        for (Run run : aged) {
            if (runs.stream()
                    .anyMatch(earlier -> earlier.number() < run.number()
                            && !old.contains(earlier.at())
                            && !Expiry.isAhead(earlier.at(), now))) {
                break;
            }
            horizon = run.number();
        }
        int last = horizon;
        return Stream.concat(
                        runs.stream().filter(run -> run.number() < last).map(Run::directory),
                        retained.stream()
                                .filter(path -> !(keepsReplaced && path.endsWith(REPLACED)))
                                .filter(path -> {
                                    Instant at = time(path).orElseThrow();
                                    return takenAt(at)
                                            .map(run -> run.number() <= last)
                                            .orElse(old.contains(at));
                                }))
                .toList();
    }
}
