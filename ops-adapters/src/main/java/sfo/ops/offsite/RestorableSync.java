package sfo.ops.offsite;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Volume;

/** Runs a sync from a snapshot, and adds the metadata that is needed to restore the copy on new appliances. */
public record RestorableSync(Exec exec, Place place, SyncViews views, Path uploads) {
    private static final Duration CLEAN_UP = Duration.ofSeconds(30);

    /**
     * @param unlock releases the volume's lock as soon as a snapshot exists. A sync of the live files keeps the lock
     *     until it ends, so that no restore can start
     */
    public String sync(GroupDefinition group, AutoService service, Runnable unlock, Call call) throws HostException {
        return new Copying(exec, place).withSnapshot(group.name(), service, call, snapshot -> {
            if (snapshot.isEmpty()) {
                return fromView(group, service, unlock, call);
            }
            unlock.run();
            return copy(group, service, snapshot, call);
        });
    }

    private String fromView(GroupDefinition group, AutoService service, Runnable unlock, Call call)
            throws HostException {
        try {
            Optional<Path> view;
            try {
                view = views.open(group.name(), group.volume(service.volume()).orElseThrow(), service, call);
            } catch (HostException e) {
                return withoutView(group, service, e, call);
            }
            view.ifPresent(any -> unlock.run());
            return copy(group, service, view, call);
        } catch (HostException e) {
            views.requireIntact(group.name(), service);
            throw e;
        } finally {
            views.close(group.name(), service, Call.within(CLEAN_UP));
        }
    }

    /**
     * Copies the live files after a failed snapshot, unless that would overwrite a point-in-time copy. The run fails if
     * LUNs had to be left out.
     */
    private String withoutView(GroupDefinition group, AutoService service, HostException cause, Call call)
            throws HostException {
        views.close(group.name(), service, call);
        if (hasPointInTimeCopy(service, call)) {
            throw new HostException("the snapshot failed, so the copy was left as it is: " + cause.getMessage(), cause);
        }
        String summary = copy(group, service, Optional.empty(), call) + "; the snapshot failed: " + cause.getMessage();
        if (service.path().isEmpty()
                && group.targets().stream()
                        .flatMap(target -> target.luns().stream())
                        .anyMatch(lun -> lun.volume().equals(service.volume()))) {
            throw new HostException(summary, cause);
        }
        return summary;
    }

    private boolean hasPointInTimeCopy(AutoService service, Call call) {
        try {
            return new RsyncCopy(exec, Destination.parse(service.destination()))
                    .manifest(RsyncCopy.META + "/" + RsyncCopy.MANIFEST, call)
                    .filter(CopyManifest::pointInTime)
                    .isPresent();
        } catch (HostException | Invalid writeOnlyOrDamaged) {
            return false;
        }
    }

    private String copy(GroupDefinition group, AutoService service, Optional<Path> snapshot, Call call)
            throws HostException {
        Destination to = Destination.parse(service.destination());
        Instant now = Instant.now();
        Map<String, UUID> ids = identities(group);
        try (ScratchDirectory scratch = ScratchDirectory.at(uploads.resolve(group.name() + "." + service.name()))) {
            CopyMetadata metadata = new CopyMetadata(exec, to, scratch.path());
            List<String> remarks = new ArrayList<>();
            List<String> options = new ArrayList<>();
            if (service.keepDeleted().isPresent()) {
                options.addAll(metadata.keepDeleted(service.keepDeleted().get(), now, call));
            }
            metadata.begin(
                    new CopyManifest(group, service, now, ids, false, snapshot.isPresent(), true, Map.of(), Map.of()),
                    call);
            Optional<List<String>> owners = place.keepsOwners() ? metadata.ownerOptions(call) : Optional.of(List.of());
            owners.ifPresent(options::addAll);
            options.addAll(metadata.timeOptions(call));
            remarks.add(new Copying(exec, place).transfer(group.name(), service, snapshot, options, call));
            Path list = metadata.directory().resolve(RsyncCopy.FILE_LIST);
            if (snapshot.isPresent()) {
                Path source = new Copying(exec, place).sourceIn(snapshot.get(), group.name(), service, call);
                new RsyncCopy(exec, Destination.parse(source.toString())).list(list, call);
                new FileSums(exec, metadata.directory(), scratch.path().resolve("sums"))
                        .update(source, now, to, call)
                        .ifPresent(remarks::add);
            } else {
                listDestination(to, list, call).ifPresent(remarks::add);
            }
            if (service.copiesSecrets()) {
                addSecrets(group, service, snapshot, metadata.directory().resolve(RsyncCopy.SECRETS));
            }
            Map<String, String> checksums = new HashMap<>(RsyncCopy.checksums(exec, metadata.directory(), call));
            checksums.remove(RsyncCopy.MANIFEST);
            checksums.remove(RsyncCopy.BEGUN);
            views.requireIntact(group.name(), service);
            metadata.publish(call);
            CopyManifest manifest = new CopyManifest(
                    group, service, now, ids, true, snapshot.isPresent(), owners.isPresent(), checksums, Map.of());
            metadata.writeManifest(manifest, call);
            remarks.addAll(remarks(manifest));
            return String.join("; ", remarks);
        }
    }

    private void addSecrets(GroupDefinition group, AutoService service, Optional<Path> snapshot, Path into)
            throws HostException {
        for (Volume volume : group.volumes()) {
            Path root = snapshot.isPresent() && volume.name().equals(service.volume())
                    ? snapshot.get()
                    : place.root(group.name(), volume.name());
            StateSecrets.copy(root.resolve(".sfo"), into.resolve(volume.name()));
        }
    }

    /**
     * Lists the files at the destination, which is the only record of what a sync without a snapshot copied. Returns a
     * remark if the listing fails.
     */
    private Optional<String> listDestination(Destination to, Path list, Call call) throws HostException {
        try {
            new RsyncCopy(exec, to).list(list, call);
            return Optional.empty();
        } catch (HostException writeOnly) {
            RunFiles.delete(list);
            return Optional.of(
                    "a restore cannot check this copy, because it cannot be listed: " + writeOnly.getMessage());
        }
    }

    /** Stores the manifest on the volume, so that the next snapshot contains it. */
    public CopyManifest describeStream(GroupDefinition group, AutoService service, SnapshotVolume volume, Call call)
            throws HostException {
        CopyManifest manifest = new CopyManifest(
                group,
                service,
                Instant.now(),
                identities(group),
                true,
                true,
                true,
                Map.of(),
                volume.mountedDatasets(call));
        place.write(
                group.name(),
                service.volume(),
                RsyncCopy.streamManifest(service.name()),
                manifest.text().getBytes(StandardCharsets.UTF_8));
        return manifest;
    }

    public List<String> send(
            CopyManifest manifest, SnapshotVolume volume, String name, Optional<String> since, Call call)
            throws HostException {
        AutoService service = manifest.service();
        Destination to = Destination.parse(service.destination());
        if (!service.copiesSecrets()) {
            volume.redact(name, StateSecrets.CONFIDENTIAL, call);
        }
        volume.send(name, since, to, call);
        List<String> remarks = new ArrayList<>(remarks(manifest));
        try {
            volume.describeSent(name, manifest, to, call);
        } catch (HostException e) {
            if (!String.valueOf(e.getMessage()).contains("permission denied")) {
                throw e;
            }
            remarks.add(
                    "left out: the group's definition, which a restore needs (at the destination, run: zfs allow USER userprop "
                            + to.text() + ")");
        }
        return remarks;
    }

    private List<String> remarks(CopyManifest manifest) throws HostException {
        return CopyRemarks.of(
                manifest,
                place.foreignMounts(manifest.group().name(), manifest.service().volume()));
    }

    private Map<String, UUID> identities(GroupDefinition group) {
        Map<String, UUID> ids = new HashMap<>();
        for (Volume volume : group.volumes()) {
            try {
                VolumeIdentity.read(place.root(group.name(), volume.name()))
                        .ifPresent(identity -> ids.put(volume.name(), identity.id()));
            } catch (HostException unavailable) {
                // Skip this volume, so that the others can still be copied. The status reports its fault.
            }
        }
        return ids;
    }
}
