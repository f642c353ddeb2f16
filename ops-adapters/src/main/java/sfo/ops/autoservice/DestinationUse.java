package sfo.ops.autoservice;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;
import sfo.protocol.model.ServiceRun;

/**
 * Remembers that a destination has held a volume's copy, because one whose disk is not mounted looks like a new one. The
 * record is on the volume, so it outlives a failover and the service.
 *
 * @param local a directory of this appliance that survives a reboot
 */
record DestinationUse(Place place, Path local, String group, AutoService service) {
    /**
     * @param held false once the operator has said that the destination was replaced
     * @param ownStorage see {@link DestinationUse#ownStorage}
     */
    record Stored(boolean held, Optional<String> ownStorage) {}

    private Destination to() {
        return Destination.parse(service.destination());
    }

    private String key() {
        String name = service.destination().replaceFirst("/$", "");
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)) + ".used";
    }

    private String file() {
        return ".sfo/auto/" + key();
    }

    /** Exists if this appliance has seen the copy at the destination. */
    private Path seenHere() throws HostException {
        return local.resolve(VolumeIdentity.read(place.root(group, service.volume()))
                        .map(identity -> identity.id().toString())
                        .orElse(group + "." + service.volume())
                + "." + key());
    }

    private Optional<Stored> read() throws HostException {
        Path file = place.root(group, service.volume()).resolve(file());
        try {
            return Optional.of(RunFiles.read(file))
                    .filter(text -> !text.isEmpty())
                    .map(text -> Json.read(text, Stored.class));
        } catch (UncheckedIOException damaged) {
            return Optional.of(new Stored(true, Optional.empty()));
        }
    }

    /**
     * The mount point or pool of a destination that each appliance can have for itself. Empty if all appliances reach the
     * same one over the network.
     */
    private Optional<String> ownStorage() throws HostException {
        if (to().host().isPresent()) {
            return Optional.empty();
        }
        if (to().kind() == Destination.Kind.ZFS) {
            return Optional.of(to().text().split("/", 2)[0]);
        }
        return Io.TYPED.get("cannot inspect " + to().text(), () -> {
            Path top = Path.of(to().text()).toRealPath();
            FileStore store = Files.getFileStore(top);
            for (Path up = top.getParent(); up != null && Files.getFileStore(up).equals(store); up = up.getParent()) {
                top = up;
            }
            return Optional.of(top.toString())
                    .filter(any -> !store.name().contains(":") && !store.name().startsWith("//"));
        });
    }

    /**
     * Throws if a destination that is empty now has held the copy. An appliance's own disk is new to the copy that another
     * appliance made, provided that it is mounted at the same place.
     */
    void requireUnused() throws HostException {
        Optional<Stored> stored = read();
        boolean held = stored.isPresent()
                ? stored.get().held()
                        && (Files.exists(seenHere())
                                || stored.get().ownStorage().isEmpty()
                                || !stored.get().ownStorage().equals(ownStorage()))
                // Releases up to 0.4.0 left only the history.
                : VolumeServices.history(place.root(group, service.volume()), service).runs().stream()
                        .anyMatch(run -> run.outcome() == ServiceRun.Outcome.DONE
                                && run.task().equals(ServiceRun.taskOf(service)));
        if (held) {
            throw new HostException("destination " + service.destination() + " has held the "
                    + (service.kind() == AutoService.Kind.TIER ? "archive" : "copy") + " of volume " + service.volume()
                    + ", but is empty now. Nothing was written. Check that its disk is mounted. If it was replaced,"
                    + " run: sfo job adopt " + group + " " + service.name());
        }
    }

    /** Records that the destination has the copy. A failure does not stop the run, which may be what frees the volume. */
    void remember() throws HostException {
        Stored now = new Stored(true, ownStorage());
        try {
            if (!read().equals(Optional.of(now))) {
                place.write(group, service.volume(), file(), Json.bytes(now));
            }
            if (Files.notExists(seenHere())) {
                Durable.write(seenHere(), new byte[0]);
            }
        } catch (HostException | IOException e) {
            LoggerFactory.getLogger(DestinationUse.class)
                    .warn("Cannot record that {} holds a copy: {}", service.destination(), e.getMessage());
        }
    }

    void forget() throws HostException {
        place.write(group, service.volume(), file(), Json.bytes(new Stored(false, Optional.empty())));
    }
}
