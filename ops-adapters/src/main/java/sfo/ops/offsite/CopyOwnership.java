package sfo.ops.offsite;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.path.Held;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;

/** Prevents a service from writing to an rsync destination that holds the copy of another volume. */
public final class CopyOwnership {
    private static final String TIER = ".tier";
    /**
     * The suffix of a mark for a destination that was used by an earlier release. Services that shared a destination
     * under that release may continue to do so.
     */
    private static final String INHERITED = ".inherited";

    private final Exec exec;
    private final Place place;
    private final Copying copying;
    private final DestinationMarks marks;
    private final String group;
    private final AutoService service;
    private final boolean inherited;
    private final String mark;

    public CopyOwnership(Exec exec, Place place, String group, AutoService service, VolumeIdentity identity) {
        this.exec = exec;
        this.place = place;
        this.copying = new Copying(exec, place);
        this.marks = new DestinationMarks(exec, Destination.parse(service.destination()));
        this.group = group;
        this.service = service;
        this.inherited = identity.inherited().contains(service.destination());
        String source = identity.id() + "/" + Path.of(service.path()).normalize();
        this.mark =
                group + "." + service.volume() + "@" + UUID.nameUUIDFromBytes(source.getBytes(StandardCharsets.UTF_8))
                        + (service.kind() == AutoService.Kind.TIER ? TIER : ".sync");
    }

    /** What a destination holds that the service may write to. */
    public enum Found {
        OWN_MARK,
        /** Files that an earlier release copied there without a mark. */
        UNMARKED_COPY,
        NOTHING
    }

    /** Logs in to the destination, and has it accept an upload that is not carried out. */
    public static void probe(Exec exec, Destination to, Call call) throws HostException {
        new DestinationMarks(exec, to).upload(List.of(), List.of("--dry-run"), call);
    }

    /** Throws unless the service may write to the destination. */
    public Found check(Call call) throws HostException {
        copying.check(group, service);
        List<String> found = marks.read(call);
        if (found.stream().anyMatch(this::isOwn)) {
            requireRestoreFinished(call);
            return Found.OWN_MARK;
        }
        if (!found.isEmpty() && isRestoredFromDestination(call)) {
            adopt(true, call);
            return Found.OWN_MARK;
        }
        boolean used = !found.isEmpty() || marks.hasData(call);
        if (found.isEmpty() && !inherited && used) {
            throw refusal(group, service, "contains files that this volume did not write");
        }
        if (!found.stream().allMatch(other -> inherited && other.endsWith(INHERITED))) {
            throw refusal(
                    group, service, "is the copy of another volume or directory (" + String.join(", ", found) + ")");
        }
        return used ? Found.UNMARKED_COPY : Found.NOTHING;
    }

    /** Whether the volume was restored in full from this service's copy, and no sync has updated the copy since. */
    private boolean isRestoredFromDestination(Call call) throws HostException {
        List<String> restored = RestoreMark.read(place.root(group, service.volume()))
                .filter(it -> it.content() == SiteCopies.Content.FINISHED)
                .map(RestoreMark::copies)
                .orElse(List.of());
        return service.kind() == AutoService.Kind.SYNC
                && !restored.isEmpty()
                && new RsyncCopy(exec, Destination.parse(service.destination()))
                        .manifest(RsyncCopy.META + "/" + RsyncCopy.MANIFEST, call)
                        .filter(copy -> restored.contains(copy.digest())
                                && copy.service().path().equals(service.path()))
                        .isPresent();
    }

    public void mark(Call call) throws HostException {
        marks.write(inherited ? mark + INHERITED : mark, List.of(), call);
    }

    private boolean isOwn(String other) {
        return other.startsWith(mark);
    }

    /**
     * Throws if a sync would destroy files at the destination that have not been restored yet. Restoring from the
     * destination also copies the destination's mark to the volume, possibly before the other files, so a matching mark
     * does not prove that the restore is complete.
     */
    private void requireRestoreFinished(Call call) throws HostException {
        if (place.sides(group, service.volume()).stream()
                .anyMatch(side -> !restoredMarks(side).isEmpty())) {
            requireNoLoss(call);
            removeRestoredMarks();
        }
    }

    private List<Path> restoredMarks(Path side) {
        Path directory = Path.of(service.path()).resolve(DestinationMarks.DIRECTORY);
        return Stream.of(directory.resolve(mark), directory.resolve(mark + INHERITED))
                .filter(path -> Files.isDirectory(side.resolve(path))
                        && Held.fault(side, path.toString()).isEmpty())
                .toList();
    }

    private void removeRestoredMarks() throws HostException {
        for (Path side : place.sides(group, service.volume())) {
            for (Path restored : restoredMarks(side)) {
                try (Held parent = Held.open(side, restored.resolveSibling("").toString())) {
                    Durable.delete(parent.path().resolve(restored.getFileName()));
                } catch (IOException e) {
                    throw new HostException("cannot remove " + side.resolve(restored) + ": " + e, e);
                }
            }
        }
    }

    public void adopt(boolean acceptLoss, Call call) throws HostException {
        copying.check(group, service);
        if (!acceptLoss) {
            requireNoLoss(call);
        }
        // Tiering replaces nothing, so several volumes can share an archive.
        List<String> replaced = marks.read(call).stream()
                .filter(other -> !other.equals(mark))
                .filter(other -> !(mark.endsWith(TIER) && (other.endsWith(TIER) || other.endsWith(TIER + INHERITED))))
                .toList();
        marks.write(mark, replaced, call);
        removeRestoredMarks();
    }

    private void requireNoLoss(Call call) throws HostException {
        long lost = service.kind() == AutoService.Kind.SYNC ? copying.countLosses(group, service, call) : 0;
        if (lost > 0) {
            throw new HostException(
                    "a sync would delete or overwrite " + lost + (lost == 1 ? " file" : " files") + " at "
                            + service.destination() + ", so volume " + service.volume()
                            + " may not be fully restored. Nothing was written. Finish the restore, or to give up those files, run: "
                            + adoptCommand(group, service) + " --accept-loss");
        }
    }

    public static HostException refusal(String group, AutoService service, String finding) {
        return new HostException("destination " + service.destination() + " " + finding
                + ". Nothing was written. Restore the data from it first. Then, to use it for volume "
                + service.volume() + ", run: " + adoptCommand(group, service));
    }

    private static String adoptCommand(String group, AutoService service) {
        return "sfo job adopt " + group + " " + service.name();
    }
}
