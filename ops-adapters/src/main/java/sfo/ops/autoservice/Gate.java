package sfo.ops.autoservice;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.TakenAway;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.SyncViews;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.plan.Resource.AutoServices;

/** Controls which services may run. The state is one file per group, so it survives an agent restart. */
final class Gate {
    private final Path folder;
    private final Exec exec;
    private final Place place;
    private final SyncViews views;
    /** The number of running actions, by tag. */
    private final Map<String, Integer> inside = new HashMap<>();

    /** An action on a volume. */
    @FunctionalInterface
    interface Act<T> {
        T run(Call call) throws HostException;
    }

    /** @param folder a directory that is cleared at boot */
    Gate(Path folder, Exec exec, Place place, SyncViews views) {
        this.views = views;
        this.folder = folder;
        this.exec = exec;
        this.place = place;
    }

    private Path file(String group) {
        return folder.resolve(group + ".json");
    }

    /** The tag of the service's commands. It includes the directory, because several agents may share a machine. */
    private String tag(String group, AutoService service) {
        return "auto " + file(group) + " " + service.name();
    }

    Optional<AutoServices> standing(String group) throws HostException {
        Path file = file(group);
        try {
            return Optional.of(Json.read(Files.readString(file), AutoServices.class));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    private boolean allows(String group, AutoService service) throws HostException {
        return standing(group).stream().flatMap(s -> s.services().stream()).anyMatch(service::equals);
    }

    /** Runs the action if the service may run here. Its commands carry the service's tag. */
    <T> T pass(String group, AutoService service, Call call, Act<T> act) throws HostException {
        String tag = tag(group, service);
        synchronized (this) {
            if (!allows(group, service)) {
                throw new TakenAway("job " + service.name() + " of group " + group
                        + " is not currently allowed to run on this appliance");
            }
            inside.merge(tag, 1, Integer::sum);
        }
        try {
            return act.run(call.withTag(tag));
        } catch (HostException | RuntimeException e) {
            if (allows(group, service)) {
                throw e;
            }
            throw new TakenAway("ended: " + e.getMessage(), e);
        } finally {
            synchronized (this) {
                inside.merge(tag, -1, Integer::sum);
                notifyAll();
            }
        }
    }

    /** Allows exactly these services, and returns when all others have stopped. */
    void set(AutoServices wanted, Call call) throws HostException {
        change(wanted, List.of(), call);
    }

    /**
     * Stops all of the group's services. This includes services that were left running because an agent was killed
     * during an earlier call of this method.
     */
    void shut(AutoServices known, Call call) throws HostException {
        change(new AutoServices(known.group(), List.of()), known.services(), call);
    }

    private void change(AutoServices wanted, List<AutoService> others, Call call) throws HostException {
        Set<AutoService> gone = new LinkedHashSet<>(others);
        Path file = file(wanted.group());
        synchronized (this) {
            standing(wanted.group()).ifPresent(s -> gone.addAll(s.services()));
            wanted.services().forEach(gone::remove);
            Io.TERSE.run("cannot change " + file, () -> {
                if (wanted.services().isEmpty()) {
                    Durable.delete(file);
                } else {
                    Durable.write(file, Json.bytes(wanted));
                }
            });
        }
        for (AutoService service : gone) {
            end(wanted.group(), service, call);
        }
    }

    /**
     * Ends the service's commands, including an earlier agent's. Repeats this while an action is still running, because
     * the action may start further commands.
     */
    void end(String group, AutoService service, Call call) throws HostException {
        String tag = tag(group, service);
        try {
            if (service.kind() == AutoService.Kind.SCRUB) {
                Optional<SnapshotVolume> volume = place.snapshots(group, service.volume());
                if (volume.isPresent()) {
                    volume.get().endScrub(call);
                }
            }
        } finally {
            exec.endOrphans(tag, call);
        }
        while (isInside(tag)) {
            call.check("stopping job " + service.name());
            exec.endOrphans(tag, call);
        }
        views.close(group, service, call);
        if (service.kind() == AutoService.Kind.SNAP) {
            Optional<? extends Snapshots> snapshots = place.anySnapshots(group, service.volume());
            if (snapshots.isPresent()) {
                snapshots.get().endTaking(name -> service.took(name).isPresent(), call);
            }
        }
    }

    private synchronized boolean isInside(String tag) throws HostException {
        try {
            if (inside.getOrDefault(tag, 0) > 0) {
                TimeUnit.MILLISECONDS.timedWait(this, 10);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while stopping jobs", e);
        }
        return inside.getOrDefault(tag, 0) > 0;
    }
}
