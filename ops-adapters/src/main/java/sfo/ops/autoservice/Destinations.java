package sfo.ops.autoservice;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.CopyOwnership;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.plan.Resource.AutoServices;

/**
 * Identifies the volume whose copy a destination holds: by its marks for rsync, and by a common snapshot for streams.
 *
 * @param local a directory of this appliance that survives a reboot
 */
record Destinations(Exec exec, Place place, Gate gate, Path local) {

    DestinationUse use(String group, AutoService service) {
        return new DestinationUse(place, local, group, service);
    }

    /** Tests this host's access with commands that a run needs too, because a key may be restricted to those. */
    void probe(Destination to, Call call) throws HostException {
        if (to.host().isEmpty()
                && to.kind() != Destination.Kind.ZFS
                && !(Files.isDirectory(Path.of(to.text())) && Files.isWritable(Path.of(to.text())))) {
            throw new HostException(to.text() + " is not a writable directory");
        }
        switch (to.kind()) {
            case FOLDER -> {}
            case SSH, DAEMON -> CopyOwnership.probe(exec, to, call);
            case BTRFS -> new BtrfsVolume(exec, Path.of(to.text())).sent(to, call);
            case ZFS -> {
                String parent = to.text().substring(0, to.text().lastIndexOf('/'));
                if (!new Zfs(exec, SnapshotVolume.at(to)).isThere(parent, call)) {
                    throw new HostException("dataset " + parent + " does not exist");
                }
            }
        }
    }

    void requireStream(String group, AutoService service, SnapshotVolume volume, Call call) throws HostException {
        List<String> there = volume.sent(Destination.parse(service.destination()), call);
        if (there.isEmpty()) {
            use(group, service).requireUnused();
        } else if (!foreignSnapshots(volume, service, there, call).isEmpty()) {
            throw CopyOwnership.refusal(group, service, "has snapshots, but none in common with the volume");
        }
    }

    /** Returns where the snapshots that were in the way are now. */
    Optional<String> adoptStream(String group, AutoService service, SnapshotVolume volume, Call call)
            throws HostException {
        Destination to = Destination.parse(service.destination());
        List<String> there = volume.sent(to, call);
        List<String> foreign = foreignSnapshots(volume, service, there, call);
        if (there.isEmpty() || !foreign.isEmpty()) {
            use(group, service).forget();
        }
        return foreign.isEmpty() ? Optional.empty() : Optional.of(volume.setAside(foreign, to, call));
    }

    void requireCopy(String group, AutoService service, Call call) throws HostException {
        VolumeIdentity identity = identity(group, service.volume());
        CopyOwnership ownership = new CopyOwnership(exec, place, group, service, identity);
        boolean stored = true;
        try {
            store(group, service.volume(), identity);
        } catch (HostException e) {
            // The volume may be too full to store its identity. Continue anyway if an earlier release already used this
            // destination, or if the service is a tier, because tiering frees space.
            stored = false;
            if (!identity.inherited().contains(service.destination()) && service.kind() != AutoService.Kind.TIER) {
                throw e;
            }
        }
        CopyOwnership.Found found = ownership.check(call);
        if (found == CopyOwnership.Found.NOTHING) {
            use(group, service).requireUnused();
        }
        if (stored) {
            if (found != CopyOwnership.Found.OWN_MARK) {
                ownership.mark(call);
            }
            use(group, service).remember();
        }
    }

    void adoptCopy(String group, AutoService service, boolean acceptLoss, Call call) throws HostException {
        VolumeIdentity identity = identity(group, service.volume());
        store(group, service.volume(), identity);
        new CopyOwnership(exec, place, group, service, identity).adopt(acceptLoss, call);
        use(group, service).remember();
    }

    /**
     * The volume's identity. A volume created by an earlier release has no stored identity. It gets a new identity that
     * lists the destinations to which the volume has already written.
     */
    private VolumeIdentity identity(String group, String volume) throws HostException {
        Path root = place.root(group, volume);
        Optional<VolumeIdentity> stored = VolumeIdentity.read(root);
        if (stored.isPresent()) {
            return stored.get();
        }
        List<String> inherited = new ArrayList<>();
        for (AutoService service :
                gate.standing(group).map(AutoServices::services).orElse(List.of())) {
            if (service.volume().equals(volume)
                    && !service.destination().isEmpty()
                    && VolumeServices.history(root, service).runs().stream()
                            .anyMatch(run -> run.outcome() != ServiceRun.Outcome.RUNNING)) {
                inherited.add(service.destination());
            }
        }
        return new VolumeIdentity(UUID.randomUUID(), Instant.EPOCH, inherited);
    }

    private void store(String group, String volume, VolumeIdentity identity) throws HostException {
        if (VolumeIdentity.read(place.root(group, volume)).isEmpty()) {
            place.write(group, volume, VolumeIdentity.FILE, Json.bytes(identity));
        }
    }

    /**
     * The snapshots at the destination that conflict with this service's stream. Empty if the volume and the
     * destination have one of the service's snapshots in common.
     */
    private static List<String> foreignSnapshots(
            SnapshotVolume volume, AutoService service, List<String> there, Call call) throws HostException {
        List<String> own =
                there.stream().filter(name -> service.took(name).isPresent()).toList();
        if (!Collections.disjoint(own, volume.names(call))) {
            return List.of();
        }
        // A ZFS dataset has only one source, so all its snapshots conflict. A btrfs directory can also hold the
        // snapshots of other services, which do not conflict.
        return service.syncsTo(Destination.Kind.ZFS) ? there : own;
    }
}
