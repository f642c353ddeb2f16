package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;
import sfo.ops.volume.snapshot.SnapServices;

/**
 * Both ends of the exchange that gives a replica the primary's {@link Versions}. The exchange runs before a replication
 * snapshot is sent, on the same connection. It runs only if the replica announced {@link #SUPPORTED}.
 *
 * <p>The primary lists its versions. The replica removes those that have expired and lists the rest. The primary then
 * sends the missing ones, each with its name. An empty name ends each of these three lists.
 */
final class VersionTransfer {
    /**
     * The replica adds this marker to the list of snapshot names that it sends. An older primary ignores the extra
     * entry. A newer primary sends the marker back to start the exchange.
     */
    static final String SUPPORTED = "+versions";

    private static final Logger LOG = LoggerFactory.getLogger(VersionTransfer.class);

    private final SnapshotStore volume;
    private final Set<String> abandoned = new HashSet<>();
    private List<String> underWay = List.of();

    VersionTransfer(SnapshotStore volume) {
        this.volume = volume;
    }

    /** Runs the primary's side of the exchange. Returns the last version that it sent. */
    Optional<String> send(
            SnapshotLink to, String common, Optional<String> next, LongSupplier limit, Supplier<Call> call)
            throws IOException, HostException {
        Versions versions = volume.versions();
        List<String> here = versions.names(call.get());
        // Skip the exchange if there are no versions. But if an operator has destroyed the last version, send the empty
        // list, so that the replica deletes that version too.
        if (here.isEmpty() && !Files.exists(volume.path().resolve(SnapServices.CHANGED))) {
            return Optional.empty();
        }
        to.say(SUPPORTED);
        say(to, here);
        Set<String> there = hear(to);
        List<String> missing = new ArrayList<>();
        if (!there.containsAll(here)) {
            for (String version : versions.sendable(common, next, call.get())) {
                if (!there.contains(version)
                        && !abandoned.contains(version)
                        && SnapServices.took(volume.path(), version)) {
                    missing.add(version);
                }
            }
        }
        Optional<String> previous = Optional.empty();
        for (String version : missing) {
            underWay = missing;
            try (Streaming changes = versions.send(version, common, previous)) {
                to.say(version);
                to.send(changes, limit);
            }
            SnapshotSender.need(to, version);
            versions.markShared(version, call.get());
            previous = Optional.of(version);
        }
        to.say("");
        return previous;
    }

    /** Call when the replication snapshot that follows the versions has also arrived. */
    void completed() {
        underWay = List.of();
    }

    /**
     * Stops trying to send the versions that were in transit when a connection failed, so that they cannot block
     * replication.
     *
     * @return false if no version was involved
     */
    boolean abandon(HostException cause) {
        if (underWay.isEmpty()) {
            return false;
        }
        LOG.warn(
                "Snapshots {} of {} may not have reached the replica: {}", underWay, volume.path(), cause.getMessage());
        abandoned.addAll(underWay);
        underWay = List.of();
        return true;
    }

    /** Runs the replica's side of the exchange. */
    static void receive(SnapshotLink from, Versions versions, Supplier<Call> call) throws IOException, HostException {
        Set<String> wanted = hear(from);
        List<String> here = versions.names(call.get());
        if (!wanted.containsAll(here)) {
            for (String version : versions.shared(call.get())) {
                if (!wanted.contains(version)) {
                    removeExpired(versions, version, call.get());
                }
            }
        }
        say(from, here);
        try {
            for (String version = from.hear(); !version.isEmpty(); version = from.hear()) {
                if (!SnapServices.isAutomatic(version)) {
                    throw new HostException("\"" + version + "\" is not the name of a job's snapshot");
                }
                versions.receive(
                        version,
                        command -> {
                            from.receive(command);
                            command.end(call.get());
                        },
                        call.get());
                versions.markShared(version, call.get());
                from.say(version);
            }
        } finally {
            versions.endReceiving(call.get());
        }
    }

    /** A version that is in use is kept until the next exchange. */
    private static void removeExpired(Versions versions, String version, Call call) {
        try {
            versions.remove(version, call);
        } catch (HostException e) {
            LOG.info("Cannot delete the expired snapshot {}: {}", version, e.getMessage());
        }
    }

    private static void say(SnapshotLink link, List<String> names) throws IOException {
        for (String name : names) {
            link.say(name);
        }
        link.say("");
    }

    private static Set<String> hear(SnapshotLink link) throws IOException, HostException {
        Set<String> names = new HashSet<>();
        for (String name = link.hear(); !name.isEmpty(); name = link.hear()) {
            names.add(name);
        }
        return names;
    }
}
