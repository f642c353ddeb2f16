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
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns.Copied;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.FileNames;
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
    public Copied sync(
            GroupDefinition group, AutoService service, Runnable unlock, Cancellation cancellation, Call call)
            throws HostException {
        SyncRun run = new SyncRun(this, group, service, Instant.now(), cancellation, call);
        return new Copying(exec, place).withSnapshot(group.name(), service, call, snapshot -> {
            if (snapshot.isEmpty()) {
                return fromView(run, unlock);
            }
            unlock.run();
            return run.copy(snapshot);
        });
    }

    private Copied fromView(SyncRun run, Runnable unlock) throws HostException {
        GroupDefinition group = run.group();
        AutoService service = run.service();
        Call call = run.call();
        try {
            Optional<Path> view;
            try {
                view = views.open(group.name(), group.volume(service.volume()).orElseThrow(), service, call);
            } catch (HostException e) {
                return withoutView(run, e);
            }
            view.ifPresent(any -> unlock.run());
            return run.copy(view);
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
    private Copied withoutView(SyncRun run, HostException cause) throws HostException {
        GroupDefinition group = run.group();
        AutoService service = run.service();
        Call call = run.call();
        views.close(group.name(), service, call);
        if (hasPointInTimeCopy(service, call)) {
            throw new HostException("the snapshot failed, so the copy was left as it is: " + cause.getMessage(), cause);
        }
        Copied live = run.copy(Optional.empty());
        Copied copied = new Copied(
                Stream.concat(live.remarks().stream(), Stream.of("the snapshot failed: " + cause.getMessage()))
                        .toList(),
                live.whole());
        if (service.path().isEmpty()
                && group.targets().stream()
                        .flatMap(target -> target.luns().stream())
                        .anyMatch(lun -> lun.volume().equals(service.volume()))) {
            throw new HostException(copied.summary(), cause);
        }
        return copied;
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
                volume.mountedDatasets(call),
                List.of());
        place.write(
                group.name(),
                service.volume(),
                RsyncCopy.streamManifest(service.name()),
                manifest.text().getBytes(StandardCharsets.UTF_8));
        return manifest;
    }

    public Copied send(
            CopyManifest manifest,
            SnapshotVolume volume,
            String name,
            Optional<String> since,
            Cancellation cancellation,
            Call call)
            throws HostException {
        AutoService service = manifest.service();
        Destination to = Destination.parse(service.destination());
        if (!service.copiesSecrets()) {
            volume.edit(
                    name,
                    List.of(),
                    root -> {
                        for (String directory : StateSecrets.CONFIDENTIAL) {
                            RunFiles.delete(root.resolve(directory));
                        }
                    },
                    call);
        }
        List<String> remarks = new ArrayList<>();
        List<String> leftOut = List.of();
        try {
            volume.send(name, since, to, call);
        } catch (SnapshotVolume.Unreadable e) {
            leftOut = new UnreadableFiles(volume, name, cancellation).remove(since, manifest, call);
            if (leftOut.isEmpty()) {
                throw e;
            }
            volume.send(name, since, to, call);
            remarks.add("left out because of read errors: " + FileNames.shown(leftOut));
            remarks.add("no earlier state expires until a run leaves nothing out");
        }
        remarks.addAll(remarks(manifest));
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
        return new Copied(remarks, leftOut.isEmpty());
    }

    List<String> remarks(CopyManifest manifest) throws HostException {
        return CopyRemarks.of(
                manifest,
                place.foreignMounts(manifest.group().name(), manifest.service().volume()));
    }

    Map<String, UUID> identities(GroupDefinition group) {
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
