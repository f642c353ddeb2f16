package sfo.ops.offsite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns.Copied;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.listing.Listing;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;

/**
 * One run of a sync with rsync. It adds a state to the destination's {@link RunHistory}. Whatever it replaces is retained
 * at least until it has finished, so the earlier states survive its failure.
 *
 * @param began a time before the snapshot was taken
 */
record SyncRun(
        RestorableSync sync,
        GroupDefinition group,
        AutoService service,
        Instant began,
        Cancellation cancellation,
        Call call) {
    /** What release 0.3.0 stored beside its manifest. */
    private static final Set<String> SUPERSEDED = Stream.of(
                    RsyncCopy.FILE_LIST, RsyncCopy.FILE_SUMS, RsyncCopy.FILE_SUMS + "-settled", RsyncCopy.SECRETS)
            .map(name -> RsyncCopy.META + "/" + name)
            .collect(Collectors.toSet());

    private Destination to() {
        return Destination.parse(service.destination());
    }

    private Path local(String suffix) {
        return sync.uploads().resolve(group.name() + "." + service.name() + suffix);
    }

    /** Copies the snapshot, or else the live files. */
    Copied copy(Optional<Path> snapshot) throws HostException {
        try (ScratchDirectory uploads = ScratchDirectory.at(local(""));
                ScratchDirectory scratch = ScratchDirectory.at(local(".work"))) {
            return copy(snapshot, new CopyMetadata(sync.exec(), to(), uploads.path()), scratch.path());
        } catch (IOException e) {
            throw new HostException("cannot list the files of " + service.name() + ": " + e, e);
        }
    }

    private Copied copy(Optional<Path> snapshot, CopyMetadata metadata, Path scratch)
            throws IOException, HostException {
        Exec exec = sync.exec();
        Map<String, UUID> ids = sync.identities(group);
        RunHistory history = RunHistory.read(exec, to(), call);
        RunHistory.Run run = history.next(began);
        List<String> expired = expired(history);
        Set<String> remarks = new LinkedHashSet<>(remove(metadata, expired));
        metadata.begin(
                history,
                new CopyManifest(
                        group, service, began, ids, false, snapshot.isPresent(), true, Map.of(), Map.of(), List.of()),
                call);
        boolean keepsOwners = sync.place().keepsOwners();
        Optional<List<String>> owners = keepsOwners ? metadata.ownerOptions(call) : Optional.of(List.of());

        Copying copying = new Copying(exec, sync.place());
        var transfer = new SyncTransfer(
                exec,
                copying,
                service,
                copying.source(group.name(), service, snapshot, call),
                cancellation,
                scratch,
                call);
        List<Listing> earlier = earlierListings(history, scratch);
        Listing files = new Listing(metadata.directory(run).resolve(RunHistory.LIST));
        Listing last = earlier.getLast();
        transfer.list(last, began, keepsOwners, files);
        // The listing goes first, so that the next run knows what this one may have written.
        metadata.publish(run, call);
        Files.copy(files.file(), cached(run), StandardCopyOption.REPLACE_EXISTING);
        Copying.Totals totals = transfer.transfer(
                files,
                earlier,
                history.sinceLastComplete().isEmpty(),
                suffix -> Stream.concat(
                                owners.orElse(List.of()).stream(),
                                metadata.retainingIn(run.deleted() + suffix).stream())
                        .toList());
        if (snapshot.isEmpty()) {
            transfer.noteChanges(files);
        }
        boolean corrected = transfer.noteLeftOut(files, last) || snapshot.isEmpty();
        if (corrected) {
            Files.copy(files.file(), cached(run), StandardCopyOption.REPLACE_EXISTING);
        }
        if (service.copiesSecrets()) {
            addSecrets(snapshot, metadata.directory(run).resolve(RsyncCopy.SECRETS));
        }
        sync.views().requireIntact(group.name(), service);
        if (corrected || service.copiesSecrets()) {
            metadata.publish(run, call);
        }
        CopyManifest manifest = new CopyManifest(
                group,
                service,
                began,
                ids,
                true,
                snapshot.isPresent(),
                true,
                RsyncCopy.checksums(exec, metadata.directory(run), call),
                Map.of(),
                transfer.leftOut());
        metadata.complete(run, manifest, call);

        if (!expired.containsAll(obsolete(history.after(run)))) {
            remarks.addAll(remove(metadata, obsolete(RunHistory.read(exec, to(), call))));
        }
        remarks.addAll(transfer.remarks());
        if (owners.isEmpty()) {
            remarks.add("the destination's user cannot set owners, so a copy by hand would lack them");
        }
        remarks.addAll(sync.remarks(manifest));
        return new Copied(
                Stream.concat(Stream.of(totals.toString()), remarks.stream()).toList(),
                manifest.leftOut().isEmpty());
    }

    private List<String> expired(RunHistory history) {
        int days = service.keepDeleted().orElse(0);
        return history.expired(days, days == 0 && !service.deletes(), began);
    }

    /** What has no use after a complete run. */
    private List<String> obsolete(RunHistory history) {
        return Stream.concat(
                        expired(history).stream(),
                        history.paths().stream()
                                .filter(path -> SUPERSEDED.contains(path)
                                        || (!service.copiesSecrets()
                                                && path.startsWith(RunHistory.STATES)
                                                && path.endsWith("/" + RsyncCopy.SECRETS))))
                .toList();
    }

    /** A destination may refuse deletions, which must not stop the copying. Returns a remark in that case. */
    private List<String> remove(CopyMetadata metadata, List<String> paths) throws HostException {
        try {
            metadata.remove(paths, call);
            return List.of();
        } catch (HostException e) {
            cancellation.check();
            return List.of("the destination still has expired files or secrets in .sfo, because " + e.getMessage());
        }
    }

    /** Where this host keeps a run's listing. A destination that can only be written to does not give it back. */
    private Path cached(RunHistory.Run run) {
        return local(".lists").resolve(run.name() + ".gz");
    }

    /** The listings since the last complete run. An empty one stands for any that is unknown, so that no file is trusted. */
    private List<Listing> earlierListings(RunHistory history, Path scratch) throws IOException, HostException {
        Listing unknown = new Listing(Files.createFile(scratch.resolve("unknown")));
        List<RunHistory.Run> runs = history.sinceLastComplete();
        RunFiles.folder(local(".lists"), "rwx------");
        for (Path file : RunFiles.list(local(".lists"))) {
            if (runs.stream().map(this::cached).noneMatch(file::equals)) {
                Files.delete(file);
            }
        }
        List<Listing> listings = new ArrayList<>();
        for (RunHistory.Run run : runs) {
            String path = run.directory() + "/" + RunHistory.LIST;
            // A run without a listing has written no file.
            if (run.complete() || history.paths().contains(path)) {
                Listing listing = new Listing(cached(run));
                try {
                    if (Files.notExists(listing.file())) {
                        new RsyncCopy(sync.exec(), to()).fetch(List.of(path), scratch, call);
                        new Listing(scratch.resolve(path)).forEach(_ -> {});
                        Files.move(scratch.resolve(path), listing.file());
                    }
                    // Reading to the end verifies gzip's checksum.
                    listing.forEachPath(_ -> {});
                    listings.add(listing);
                } catch (HostException | IOException e) {
                    cancellation.check();
                    LoggerFactory.getLogger(SyncRun.class)
                            .info(
                                    "Comparing all files of {} by content, because {} cannot be read: {}",
                                    service.name(),
                                    path,
                                    e.toString());
                    return List.of(unknown);
                }
            }
        }
        return listings.isEmpty() ? List.of(unknown) : listings;
    }

    private void addSecrets(Optional<Path> snapshot, Path into) throws HostException {
        for (Volume volume : group.volumes()) {
            Path root = snapshot.isPresent() && volume.name().equals(service.volume())
                    ? snapshot.get()
                    : sync.place().root(group.name(), volume.name());
            StateSecrets.copy(root.resolve(".sfo"), into.resolve(volume.name()));
        }
    }
}
