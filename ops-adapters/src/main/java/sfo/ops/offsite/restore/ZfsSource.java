package sfo.ops.offsite.restore;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.RsyncCopy;
import sfo.ops.offsite.StateSecrets;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolVolume;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.fs.ZfsFeatures;
import sfo.ops.volume.snapshot.ManifestProperties;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Names;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/**
 * Restores from datasets that {@code zfs receive} created. A stream cannot replace the mounted root of a volume, so the
 * root dataset is received under a temporary name, and its files are moved into the volume.
 */
record ZfsSource(Exec exec, Zfs local, String location) implements CopySource {
    private String dataset() {
        return Destination.parse(location).text();
    }

    private Zfs there() {
        Destination at = Destination.parse(location);
        return at.host().isPresent() ? new Zfs(exec, SnapshotVolume.at(at)) : local;
    }

    private List<String> snapshots(Call call) throws HostException {
        return CopySource.newestFirst(new PoolVolume(exec, there(), dataset(), Path.of("/")).names(call));
    }

    /** Finds the newest snapshot that has a manifest. A sync adds the manifest only after all datasets have arrived. */
    @Override
    public List<Copy> find(Call call) throws HostException {
        return newest(1, call);
    }

    @Override
    public List<Copy> states(Call call) throws HostException {
        return newest(Integer.MAX_VALUE, call);
    }

    private List<Copy> newest(int most, Call call) throws HostException {
        List<Copy> copies = new ArrayList<>();
        for (String snapshot : snapshots(call)) {
            if (copies.size() < most) {
                new ManifestProperties(there()::need, dataset() + "@" + snapshot)
                        .read(call)
                        .ifPresent(
                                manifest -> copies.add(0, new Copy(location, snapshot, CopyManifest.parse(manifest))));
            }
        }
        return copies;
    }

    /** Reads each dataset that has a part of the path through a temporary clone, so that only that part is transferred. */
    @Override
    public void fetch(Copy copy, String path, Path into, boolean acceptLoss, Cancellation cancellation, Call call)
            throws HostException {
        requireWhole(acceptLoss ? List.of() : check(copy, call).defects());
        ReadingClone.removeStale(there(), dataset(), call);
        Map<String, String> byDirectory = new TreeMap<>(Map.of("", dataset()));
        for (String child : children(copy, call)) {
            Optional.ofNullable(copy.manifest().datasets().get(child))
                    .ifPresent(directory -> byDirectory.put(directory, dataset() + "/" + child));
        }
        for (Map.Entry<String, String> part : byDirectory.entrySet()) {
            String directory = part.getKey();
            boolean above = directory.isEmpty() || path.startsWith(directory + "/");
            if (above || path.isEmpty() || (directory + "/").startsWith(path + "/")) {
                try (ReadingClone clone = new ReadingClone(there(), Destination.parse(location))) {
                    String within = above ? path.substring(directory.isEmpty() ? 0 : directory.length() + 1) : "";
                    new RsyncCopy(exec, clone.mount(part.getValue() + "@" + copy.snapshot(), call))
                            .download(Target.directory(into, directory), RsyncCopy.onlyBelow(within), call);
                }
            }
        }
    }

    /** The child datasets that have the snapshot, relative to the copy, parents first. */
    private List<String> children(Copy copy, Call call) throws HostException {
        return there().snapshots(dataset(), call).stream()
                .filter(name -> name.startsWith(dataset() + "/") && name.endsWith("@" + copy.snapshot()))
                .map(name -> name.substring(dataset().length() + 1, name.indexOf('@')))
                .sorted()
                .toList();
    }

    @Override
    public Check check(Copy copy, Call call) throws HostException {
        List<String> children = children(copy, call);
        List<String> remarks = new ArrayList<>();
        List<Copy> complete = find(call);
        snapshots(call).stream()
                .limit(1)
                .filter(newest -> complete.contains(copy) && !newest.equals(copy.snapshot()))
                .forEach(newest -> remarks.add("the later snapshot " + newest + " is incomplete, and is not used"));
        children.stream()
                .filter(child -> !copy.manifest().datasets().containsKey(child))
                .forEach(child -> remarks.add("dataset " + child
                        + " was not mounted in the volume, and is not restored; fetch it with zfs send"));
        return new Check(
                copy.manifest().datasets().keySet().stream()
                        .filter(child -> !children.contains(child))
                        .sorted()
                        .map(child -> "dataset " + child + " lacks snapshot " + copy.snapshot())
                        .toList(),
                remarks);
    }

    @Override
    public void requireVacant(Copy copy, String group, Volume volume, Call call) throws HostException {
        for (String child : copy.manifest().datasets().keySet()) {
            String name = root(group, volume) + "/" + child;
            if (local.isThere(name, call)) {
                throw new HostException("dataset " + name + " exists, and the restore would replace it; rename it");
            }
        }
    }

    private static String root(String group, Volume volume) {
        return volume.dataset().orElse(volume.pool(group));
    }

    @Override
    public void restore(Copy copy, CopySource.Target target, Call call) throws HostException {
        Volume volume = target.volume();
        String root = root(target.group().name(), volume);
        String staging =
                root.split("/", 2)[0] + "/sfo-restore." + target.group().name() + "." + volume.name();
        try {
            restoreThrough(staging, copy, target, call);
        } catch (HostException e) {
            try {
                // Clean up now, because the restore may continue on another member. Use an untagged call, so that
                // stopping the restore does not kill this command.
                destroy(staging, Call.within(Duration.ofSeconds(20)));
            } catch (HostException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
    }

    private void restoreThrough(String staging, Copy copy, CopySource.Target target, Call call) throws HostException {
        Volume volume = target.volume();
        String root = root(target.group().name(), volume);
        String received = staging + "/received";
        List<String> children = children(copy, call).stream()
                .filter(copy.manifest().datasets()::containsKey)
                .toList();
        destroy(staging, call);
        for (String child : children) {
            destroy(root + "/" + child, call); // An interrupted restore may have left this dataset.
        }
        // Delete the files of an interrupted attempt, to make room for the stream.
        exec.need(
                call,
                "find",
                target.root().toString(),
                "-mindepth",
                "1",
                "-maxdepth",
                "1",
                "!",
                "-name",
                ".sfo",
                "!",
                "-name",
                ".zfs",
                "-exec",
                "rm",
                "-rf",
                "--one-file-system",
                "--preserve-root=all",
                "{}",
                "+");
        local.need(call, "zfs", "create", "-o", "mountpoint=none", staging);
        receive(dataset(), copy, received, call);
        moveFiles(received, "", target, call);
        for (String child : children) {
            String path = Names.path(copy.manifest().datasets().getOrDefault(child, child));
            String name = root + "/" + child;
            receive(dataset() + "/" + child, copy, received, call);
            if (volume.hasPool()
                    && path.equals(child)
                    && local.isThere(name.substring(0, name.lastIndexOf('/')), call)) {
                target.directory(path);
                local.needFree(call, "zfs", "rename", received, name);
                mount(name, call);
            } else {
                moveFiles(received, path, target, call);
            }
        }
        destroy(staging, call);
    }

    private void receive(String source, Copy copy, String into, Call call) throws HostException {
        there().send(source + "@" + copy.snapshot(), Optional.empty(), local, into, call);
        // Destroy the received snapshot, so that moving a file out of the dataset frees its space.
        local.needFree(call, "zfs", "destroy", into + "@" + copy.snapshot());
    }

    private void moveFiles(String received, String path, CopySource.Target target, Call call) throws HostException {
        Volume volume = target.volume();
        // Mount the dataset inside the volume only if the volume has its own pool. On other volumes, the nested mount
        // would block a move of the group.
        Path from = volume.hasPool()
                ? target.root().resolve(".sfo/received")
                : Path.of("/run/sfo-restore", target.group().name(), volume.name());
        // The mount points of a volume's own pool are relative to the volume's parent directory.
        Path point = volume.hasPool() ? Path.of("/", volume.name(), ".sfo/received") : from;
        for (Map.Entry<String, String> acl :
                new ZfsFeatures(local).aclProperties(received, call).entrySet()) {
            local.set(acl.getKey(), acl.getValue(), received, call);
        }
        local.set("mountpoint", point.toString(), received, call);
        mount(received, call);
        if (Mounts.at(from).isEmpty()) {
            throw new HostException("dataset " + received + " is not mounted at " + from);
        }
        if (path.isEmpty()) {
            StateSecrets.copy(from.resolve(".sfo"), target.root().resolve(".sfo"));
        }
        RunFiles.delete(from.resolve(".sfo")); // The hard links in .sfo would keep the LUNs' space in use.
        new LargeFiles(exec, from, target.directory(path)).moveContents(call);
        List<String> options = new ArrayList<>(CopySource.Target.PRUNING);
        options.addAll(List.of("--remove-source-files", "--no-inc-recursive"));

        new RsyncCopy(exec, Destination.parse(from.toString())).download(target.directory(path), options, call);
        destroy(received, call);
    }

    private void mount(String name, Call call) throws HostException {
        if (!local.get("mounted", name, call).equals("yes")) {
            local.mount(name, call);
        }
    }

    private void destroy(String name, Call call) throws HostException {
        if (local.isThere(name, call)) {
            local.needFree(call, "zfs", "destroy", "-r", name);
        }
    }
}
