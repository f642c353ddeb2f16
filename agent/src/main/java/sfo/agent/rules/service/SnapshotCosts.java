package sfo.agent.rules.service;

import static sfo.protocol.model.ByteSizes.format;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.definition.AutoRules;
import sfo.agent.rules.definition.Timetable;
import sfo.protocol.control.ImageSpace;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * What the snapshots of a new service cost, where they are stored, and whether they fit.
 *
 * @param group the definition that includes the service
 */
public record SnapshotCosts(GroupDefinition group, AutoService service) {
    /** Beyond this many scheduled runs, their number is extrapolated. */
    private static final int RUNS_COUNTED = 2_000;
    /** The assumed daily change, which determines the space that snapshots take. The warning states this assumption. */
    private static final int ASSUMED_CHANGE_PERCENT = 2;
    /** The period over which runs are counted: about a month, in whole weeks. */
    private static final int DAYS_SAMPLED = 28;

    private Volume volume() {
        return group.volume(service.volume()).orElseThrow();
    }

    /** Whether the snapshots are image files outside the volume. */
    private boolean usesImages() {
        return !AutoRules.hasChecksums(volume());
    }

    /**
     * @param spaces the space that each member reported, by member name; a member that did not report has no entry
     */
    public String describe(Map<String, List<ImageSpace>> spaces) {
        Volume volume = volume();
        if (!usesImages()) {
            return "Snapshots are stored in the volume's "
                    + (volume.fileSystem() == Volume.FileSystem.ZFS ? "ZFS pool" : ".snapshots directory")
                    + " and follow a failover. Each uses only the space of the data that is changed or deleted after it"
                    + (volume.bySnapshots() ? ", in the pool of each member." : ".");
        }
        List<String> lines = new ArrayList<>();
        lines.add(
                "Each snapshot is an image file that stays on the appliance that took it, and does not follow a failover.");
        for (String member : group.members()) {
            ofVolume(spaces.getOrDefault(member, List.of()), service)
                    .ifPresent(space -> lines.add("On " + member + ": "
                            + (space.clones() ? "a clone that grows as data changes, up to " : "a full copy of up to ")
                            + format(volume.bytes()) + ", in " + space.directory() + " (" + format(space.freeBytes())
                            + " available)."));
        }
        lines.add(
                "A volume created with --fs btrfs or --fs zfs has snapshots that store only changes and follow a failover.");
        return String.join("\n", lines);
    }

    /** One warning for each member that lacks space or did not report it. */
    public List<Reason> warnings(Map<String, List<ImageSpace>> spaces) {
        return usesImages()
                ? group.members().stream()
                        .flatMap(member -> warning(member, spaces.getOrDefault(member, List.of()))
                                .map(reason -> reason.about("appliance:" + member))
                                .stream())
                        .toList()
                : spaces.values().stream()
                        .flatMap(reported -> ofVolume(reported, service).flatMap(this::withinVolume).stream())
                        .limit(1)
                        .toList();
    }

    /**
     * Warns if btrfs or ZFS snapshots may not fit on their volume. Their size depends on the time that they span rather
     * than on their number.
     */
    private Optional<Reason> withinVolume(ImageSpace space) {
        long kept = kept(service);
        double days = Math.max(1, (double) kept * DAYS_SAMPLED / runsWithin(service, Duration.ofDays(DAYS_SAMPLED)));
        double needed = space.usedBytes() * Math.min((double) kept, days * ASSUMED_CHANGE_PERCENT / 100);
        return needed <= space.freeBytes()
                ? Optional.empty()
                : Optional.of(ReasonCode.AUTO_RETENTION_TOO_LARGE
                        .warns(
                                "the retention may not fit on volume " + service.volume() + ": keeping " + kept
                                        + " needs " + format((long) needed) + " if " + ASSUMED_CHANGE_PERCENT
                                        + "% of its " + format(space.usedBytes()) + " of data changes each day, but "
                                        + format(space.freeBytes())
                                        + " is available. Clients cannot write to a full volume",
                                "free up space, enlarge the volume, or destroy the job and create it with a shorter retention")
                        .about("volume:" + service.volume()));
    }

    private Optional<Reason> warning(String member, List<ImageSpace> spaces) {
        Optional<ImageSpace> reported = ofVolume(spaces, service);
        if (reported.isEmpty()) {
            return Optional.of(ReasonCode.CHECK_INCOMPLETE.warns(
                    member + " did not report its space for snapshots",
                    "check the free space on " + member + " with df"));
        }
        ImageSpace space = reported.get();
        long size = volume().bytes();
        double ofOthers = group.services().stream()
                .filter(other -> other.kind() == AutoService.Kind.SNAP && other.enabled() && !other.equals(service))
                .flatMap(
                        other -> ofVolume(spaces, other)
                                .filter(its -> its.device() == space.device())
                                .map(its -> growth(other, its))
                                .stream())
                .reduce(0.0, Double::sum);
        // Add room for one more full copy. A new snapshot is taken before the oldest is deleted, and even a clone
        // starts only if a full copy would fit.
        double needed = ofOthers + growth(service, space) + size;
        if (needed <= space.freeBytes()) {
            return Optional.empty();
        }
        long fitting = (long) ((space.freeBytes() - ofOthers) / size) - 1 + stored(service, space);
        return Optional.of(ReasonCode.AUTO_RETENTION_TOO_LARGE.warns(
                (space.freeBytes() < size ? "no snapshot can be taken on " : "the retention may not fit on ") + member
                        + ": keeping " + kept(service) + " and taking the next needs up to " + format((long) needed)
                        + (space.clones()
                                ? " if " + ASSUMED_CHANGE_PERCENT + "% of the volume changes between snapshots"
                                : "")
                        + (ofOthers > 0 ? ", including the group's other snapshot jobs" : "") + ", but "
                        + format(space.freeBytes()) + " is available in " + space.directory(),
                "free up space there, "
                        + (fitting > 0 && !space.clones()
                                ? "destroy the job and create it with --keep " + fitting + ", "
                                : "")
                        + "or move the data to a volume with btrfs or ZFS"));
    }

    private static Optional<ImageSpace> ofVolume(List<ImageSpace> spaces, AutoService of) {
        return spaces.stream()
                .filter(space -> space.volume().equals(of.volume()))
                .findFirst();
    }

    /**
     * The bytes that the service's images will add, as a double because the multiplication could overflow a long.
     * Copies include the blocks of deleted files, so they approach the volume's size however little of it is in use.
     */
    private double growth(AutoService of, ImageSpace space) {
        double images = Math.max(0, kept(of) - stored(of, space));
        return images
                * (space.clones() ? ASSUMED_CHANGE_PERCENT / 100.0 : 1)
                * group.volume(of.volume()).orElseThrow().bytes();
    }

    private static int stored(AutoService of, ImageSpace space) {
        return AutoRules.own(of, space.snapshots()).size();
    }

    /** How many snapshots the service keeps once it has run for long enough. */
    static long kept(AutoService of) {
        int count = of.retention().count();
        if (of.retention().days() == 0) {
            return count;
        }
        long byAge = runsWithin(of, Duration.ofDays(of.retention().days()));
        return count == 0 ? byAge : Math.min(count, byAge);
    }

    private static long runsWithin(AutoService of, Duration window) {
        String zone = OverdueRules.knownZone(of);
        Instant first = Timetable.next(of.schedule(), zone, of.since()).orElse(of.since());
        Instant last = first;
        for (int runs = 1; runs <= RUNS_COUNTED; runs++) {
            Optional<Instant> next = Timetable.next(of.schedule(), zone, last).filter(first.plus(window)::isAfter);
            if (next.isEmpty()) {
                return runs;
            }
            last = next.get();
        }
        return RUNS_COUNTED * window.toSeconds() / Duration.between(first, last).toSeconds();
    }
}
