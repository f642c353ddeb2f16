package sfo.ops.autoservice;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.ServiceRuns.Moved;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.Copying;
import sfo.ops.offsite.RestorableSync;
import sfo.ops.offsite.RestoreMark;
import sfo.ops.offsite.SyncViews;
import sfo.ops.offsite.Tiering;
import sfo.ops.snapshot.VolumeGuard;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapServices;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.plan.Resource.AutoServices;

/** The jobs of one host. External tools do all the work, so a run can be stopped by killing them. */
public final class VolumeServices implements ServiceRuns {
    private static final String HISTORIES = ".sfo/auto";

    private final Place place;
    private final Gate gate;
    private final VolumeGuard guard;
    private final Copying copying;
    private final Tiering tiering;
    private final RestorableSync restorable;
    private final Destinations destinations;

    /** @param run a directory that is cleared at boot */
    public VolumeServices(Path run, Exec exec, Place place, VolumeGuard guard) {
        this(run, exec, place, guard, SyncViews.NONE, run);
    }

    /** @param uploads a directory with room for a list of a volume's files */
    public VolumeServices(Path run, Exec exec, Place place, VolumeGuard guard, SyncViews views, Path uploads) {
        this.restorable = new RestorableSync(exec, place, views, uploads);
        this.guard = guard;
        this.place = place;
        this.gate = new Gate(run, exec, place, views);
        this.copying = new Copying(exec, place);
        this.tiering = new Tiering(exec, place, guard, copying);
        this.destinations = new Destinations(exec, place, gate, uploads.resolveSibling("destinations"));
    }

    public Adapter<AutoServices> adapter() {
        return new AutoServicesAdapter(gate);
    }

    @Override
    public void check(String group, AutoService service, Call call) throws HostException {
        if (service.destination().isEmpty()) {
            return;
        }
        RestoreMark.requireWhole(place.root(group, service.volume()));
        Destination to = destination(service);
        if (to.isStream()) {
            need(group, service).check(to, call);
        } else {
            copying.check(group, service);
        }
    }

    @Override
    public void probe(AutoService service, Call call) throws HostException {
        destinations.probe(destination(service), call);
    }

    @Override
    public void requireDestination(String group, AutoService service, Call call) throws HostException {
        gate.pass(group, service, call, tagged -> {
            if (destination(service).isStream()) {
                destinations.requireStream(group, service, need(group, service), tagged);
            } else {
                destinations.requireCopy(group, service, tagged);
            }
            return service;
        });
    }

    @Override
    public String adoptDestination(String group, AutoService service, boolean acceptLoss, Call call)
            throws HostException {
        return gate.pass(group, service, call, tagged -> {
            String done = service.destination() + " is now a destination of volume " + service.volume();
            if (!destination(service).isStream()) {
                destinations.adoptCopy(group, service, acceptLoss, tagged);
                return done;
            }
            return done
                    + destinations
                            .adoptStream(group, service, need(group, service), tagged)
                            .map(kept -> "; the earlier copy is kept as " + kept)
                            .orElse("");
        });
    }

    @Override
    public void needAllowed(String group, AutoService service) throws HostException {
        gate.pass(group, service, Call.within(Duration.ofSeconds(1)), tagged -> service);
    }

    private static Destination destination(AutoService service) {
        return Destination.parse(service.destination());
    }

    private static String file(AutoService service) {
        return HISTORIES + "/" + service.name() + ".json";
    }

    @Override
    public ServiceHistory history(String group, AutoService service, Call call) throws HostException {
        return gate.pass(group, service, call, tagged -> history(place.root(group, service.volume()), service));
    }

    static ServiceHistory history(Path root, AutoService service) throws HostException {
        Path file = root.resolve(file(service));
        try {
            return Json.read(Files.readString(file), ServiceHistory.class);
        } catch (NoSuchFileException never) {
            return ServiceHistory.NONE;
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage() + "; if it is damaged, remove it", e);
        }
    }

    @Override
    public void keep(String group, AutoService service, ServiceHistory history, Call call) throws HostException {
        gate.pass(group, service, call, tagged -> {
            place.write(group, service.volume(), file(service), Json.bytes(history));
            return history;
        });
    }

    @Override
    public void endLeft(String group, AutoService service, Call call) throws HostException {
        gate.end(group, service, call);
    }

    /** @throws HostException if the volume is not mounted or its file system has no snapshots */
    private SnapshotVolume need(String group, AutoService service) throws HostException {
        Path root = place.root(group, service.volume());
        return place.snapshots(group, service.volume())
                .orElseThrow(() -> new HostException("the file system at " + root
                        + " does not support snapshots or checksums; expected btrfs or ZFS"));
    }

    private Snapshots any(String group, AutoService service) throws HostException {
        Path root = place.root(group, service.volume());
        return place.anySnapshots(group, service.volume())
                .orElseThrow(() -> new HostException("the file system at " + root
                        + " does not support snapshots; expected btrfs, ZFS, or a file system on the built-in mirror"));
    }

    @Override
    public List<String> snapshots(String group, AutoService service, Call call) throws HostException {
        return gate.pass(group, service, call, tagged -> {
            List<String> names = any(group, service).names(tagged);
            if (service.kind() != AutoService.Kind.SNAP) {
                return names;
            }
            // Snapshot images remain after their volume is destroyed. Retention must not count the images of an earlier
            // volume that had the same name.
            Instant created = VolumeIdentity.read(place.root(group, service.volume()))
                    .map(VolumeIdentity::created)
                    .orElse(Instant.EPOCH);
            List<String> unused = new ArrayList<>();
            for (String name : names) {
                if (!guard.isInUse(group, service.volume(), name)) {
                    unused.add(name);
                }
            }
            return unused.stream()
                    .filter(name -> service.took(name).filter(created::isAfter).isEmpty())
                    .toList();
        });
    }

    @Override
    public void snapshot(String group, AutoService service, String name, Call call) throws HostException {
        exclusively(group, service, call, tagged -> {
            Snapshots snapshots = any(group, service);
            byte[] kind = service.kind().name().getBytes(StandardCharsets.UTF_8);
            place.write(group, service.volume(), SnapServices.kindFile(service.name()), kind);
            snapshots.take(name, tagged);
            return name;
        });
    }

    @Override
    public void removeSnapshot(String group, AutoService service, String name, Call call) throws HostException {
        exclusively(group, service, call, tagged -> {
            if (!guard.isInUse(group, service.volume(), name)) {
                any(group, service).remove(name, tagged);
            }
            return name;
        });
    }

    @Override
    public String scrub(String group, AutoService service, Call call) throws HostException {
        return gate.pass(group, service, call, tagged -> need(group, service).scrub(tagged));
    }

    @Override
    public List<String> sent(String group, AutoService service, Call call) throws HostException {
        return gate.pass(group, service, call, tagged -> need(group, service).sent(destination(service), tagged));
    }

    @Override
    public List<String> bases(String group, AutoService service, String since, Call call) throws HostException {
        return gate.pass(
                group, service, call, tagged -> need(group, service).bases(since, destination(service), tagged));
    }

    @Override
    public void send(String group, AutoService service, String name, Optional<String> since, Call call)
            throws HostException {
        gate.pass(group, service, call, tagged -> {
            need(group, service).send(name, since, destination(service), tagged);
            return name;
        });
    }

    @Override
    public void removeSent(String group, AutoService service, String name, Call call) throws HostException {
        gate.pass(group, service, call, tagged -> {
            need(group, service).removeSent(name, destination(service), tagged);
            return name;
        });
    }

    @Override
    public Copied syncRestorable(GroupDefinition group, AutoService service, Call call) throws HostException {
        return guard.syncing(
                group.name(),
                service,
                call,
                unlock -> gate.pass(
                        group.name(),
                        service,
                        call,
                        tagged -> restorable.sync(
                                group, service, unlock, () -> needAllowed(group.name(), service), tagged)));
    }

    @Override
    public void awaitSync(String group, AutoService service, Call call) throws HostException {
        guard.awaitSync(group, service.volume(), call);
    }

    @Override
    public Copied sendRestorable(
            GroupDefinition group, AutoService service, String name, Optional<String> since, Call call)
            throws HostException {
        CopyManifest manifest = gate.pass(
                group.name(),
                service,
                call,
                tagged -> restorable.describeStream(group, service, need(group.name(), service), tagged));
        snapshot(group.name(), service, name, call);

        return gate.pass(group.name(), service, call, tagged -> {
            Copied copied = restorable.send(
                    manifest,
                    need(group.name(), service),
                    name,
                    since,
                    () -> needAllowed(group.name(), service),
                    tagged);
            destinations.use(group.name(), service).remember();
            return copied;
        });
    }

    @Override
    public List<Seen> candidates(String group, AutoService service, Predicate<Seen> fits, int most, Call call)
            throws HostException {
        return gate.pass(group, service, call, tagged -> tiering.candidates(group, service, fits, most, tagged));
    }

    @Override
    public Moved move(String group, AutoService service, List<Seen> files, Call call) throws HostException {
        return exclusively(group, service, call, tagged -> tiering.move(group, service, files, tagged));
    }

    /**
     * Runs the work with the volume locked. It waits for the lock before entering the {@link Gate}, so that stopping
     * the service does not wait for a restore.
     */
    private <T> T exclusively(String group, AutoService service, Call call, Gate.Act<T> act) throws HostException {
        return guard.exclusively(group, service, call, () -> gate.pass(group, service, call, act));
    }
}
