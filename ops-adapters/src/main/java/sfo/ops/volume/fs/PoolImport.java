package sfo.ops.volume.fs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.volume.state.Claims;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ImportedPool;

/**
 * Imports the ZFS pool whose only device is a primary volume, and stores the claim on it. Refuses a pool that already
 * stores a higher claim. The claim is stored as a property, which is durable once set, because zfs-fuse can lose file
 * renames.
 */
public final class PoolImport implements Adapter<ImportedPool> {
    static final String CLAIM = "sfo:claim";

    private final Zfs zfs;
    private final BiFunction<String, Volume, Path> disks;

    /** @param disks maps a group and a primary volume to the volume's file */
    public PoolImport(Exec exec, BiFunction<String, Volume, Path> disks) {
        this(new Zfs(exec, List.of()), disks);
    }

    public PoolImport(Zfs zfs, BiFunction<String, Volume, Path> disks) {
        this.zfs = zfs;
        this.disks = disks;
    }

    @Override
    public Class<ImportedPool> kind() {
        return ImportedPool.class;
    }

    @Override
    public List<Lack> lacks() {
        return zfs.lacks(Map.of("umount", "mount", "blkid", "util-linux"));
    }

    @Override
    public Facts inspect(ImportedPool resource, Call call) throws HostException {
        Path point = Path.of(resource.mountPoint());
        String name = name(resource);
        List<Zfs.Pool> pools = zfs.pools(call);
        Optional<String> guid = guid(resource, call);
        Optional<Zfs.Pool> ours = ours(pools, guid, resource);
        if (ours.isEmpty()) {
            String found = pools.stream()
                    .filter(pool -> pool.name().equals(name))
                    .map(pool -> "another: pool " + pool.name() + " with guid " + pool.guid())
                    .findFirst()
                    .orElse("no");
            return Facts.of(
                    "mounted",
                    found,
                    "folder",
                    CreatedDirectories.nearest(point).toString());
        }
        String flaw = flaw(ours.get(), resource, call);
        return Facts.of(
                "mounted",
                flaw.isEmpty() ? "yes" : flaw,
                "claim",
                flaw.isEmpty() ? zfs.get(CLAIM, name, call) : "",
                "folder",
                CreatedDirectories.nearest(point).toString());
    }

    @Override
    public boolean holds(ImportedPool resource, Facts facts) {
        return facts.get("mounted").equals("yes") && facts.get("claim").equals(Json.text(resource.claim()));
    }

    /** How the pool differs from the result of {@link #apply}; empty if it does not. */
    private String flaw(Zfs.Pool pool, ImportedPool resource, Call call) throws HostException {
        Path point = Path.of(resource.mountPoint());
        if (!isPlaced(pool, resource)) {
            return "imported as " + pool.name() + " below " + pool.altRoot();
        }
        if (zfs.isSuspended(pool, call)) {
            return "suspended: its device failed";
        }
        for (Zfs.Dataset each : zfs.datasets(pool.name(), call)) {
            boolean wanted = isRoot(each, pool)
                    || (each.canMount()
                            && each.isBelow(point)
                            && each.redirection(point).isEmpty());
            if (wanted != each.mounted()) {
                return each.name() + (wanted ? " is not mounted" : " is mounted outside of " + point);
            }
        }
        return isMountedHere(pool.name(), point) ? "" : "mounted elsewhere than at " + point;
    }

    private static boolean isRoot(Zfs.Dataset dataset, Zfs.Pool pool) {
        return dataset.name().equals(pool.name());
    }

    private boolean isPlaced(Zfs.Pool pool, ImportedPool resource) {
        return pool.name().equals(name(resource))
                && pool.altRoot().equals(altRoot(resource).toString());
    }

    private static boolean isMountedHere(String pool, Path point) throws HostException {
        return Mounts.at(point)
                .filter(mount -> mount.source().equals(pool) && !mount.readOnly())
                .isPresent();
    }

    @Override
    public void apply(ImportedPool resource, Call call) throws HostException {
        String name = name(resource);
        Path point = Path.of(resource.mountPoint());
        List<Zfs.Pool> pools = zfs.pools(call);
        String guid = guid(resource, call)
                .orElseThrow(() -> new HostException("zdb -l found no ZFS pool on " + disk(resource)
                        + "; expected pool " + name + ", which is created with the volume (sfo volume create)"));
        Optional<Zfs.Pool> ours = ours(pools, Optional.of(guid), resource);
        if (ours.isPresent() && !isPlaced(ours.get(), resource)) {
            // The pool is imported under another name or root. Export it so that it can be imported correctly.
            zfs.export(ours.get().name(), point, call);
            ours = Optional.empty();
        }
        boolean imports = ours.isEmpty();
        if (imports) {
            zfs.refuseTaken(name, guid, call);
            CreatedDirectories.make(altRoot(resource));
            zfs.importPool(disk(resource), guid, name, altRoot(resource), call);
        } else {
            resume(ours.orElseThrow(), call);
        }
        try {
            stamp(resource, name, call);
        } catch (HostException e) {
            if (imports) {
                zfs.export(name, point, call);
            }
            throw e;
        }
        zfs.honorFlushes(name, call);
        mount(name, point, call);
    }

    /** Resumes a pool that was suspended while its device was unavailable. */
    private void resume(Zfs.Pool pool, Call call) throws HostException {
        if (zfs.isSuspended(pool, call)) {
            try {
                zfs.clear(pool.name(), Call.of(call.tag(), call.left().dividedBy(2)));
            } catch (HostException e) {
                throw new HostException(
                        "pool " + pool.name()
                                + " is suspended after a device failure and cannot resume, although the device is back: "
                                + e.getMessage()
                                + "; all acknowledged writes are on the device. With zfs-fuse, restart the daemon: service zfs-fuse restart",
                        e);
            }
        }
    }

    private void stamp(ImportedPool resource, String name, Call call) throws HostException {
        String text = zfs.get(CLAIM, name, call);
        Claim found;
        try {
            found = text.isEmpty() ? Claim.NONE : Json.read(text, Claim.class);
        } catch (UncheckedIOException e) {
            throw new HostException(
                    "property " + CLAIM + " of pool " + name + " is \"" + text
                            + "\", so the appliance that last served the pool is unknown; if the value is damaged, remove it: zfs inherit "
                            + CLAIM + " " + name,
                    e);
        }
        Claims.refuseStale("pool " + name, resource.group(), found, resource.claim());
        if (!found.equals(resource.claim())) {
            zfs.set(CLAIM, Json.text(resource.claim()), name, call);
        }
    }

    /** Mounts the root dataset at {@code point} and the datasets that belong below it, and no others. */
    private void mount(String name, Path point, Call call) throws HostException {
        String inside = "/" + point.getFileName();
        Path altRoot = Optional.ofNullable(point.getParent()).orElse(Path.of("/"));
        for (Zfs.Dataset root : zfs.datasets(name, call)) {
            if (root.name().equals(name) && !root.mountPoint().equals(point.toString())) {
                zfs.set("mountpoint", inside, name, call);
                if (root.isBelow(altRoot)) {
                    removeEmpty(Path.of(root.mountPoint()));
                }
            }
        }
        List<Zfs.Dataset> all = new ArrayList<>(zfs.datasets(name, call));
        all.sort(Comparator.comparing(Zfs.Dataset::mountPoint));
        for (Zfs.Dataset each : all) {
            boolean below = each.isBelow(point);
            Optional<String> redirection = each.redirection(point);
            if (redirection.isPresent()) {
                if (each.mounted()) {
                    zfs.unmount(each.name(), call);
                }
                call.progress().accept("dataset " + each.name() + " is left unmounted: " + redirection.get());
            } else if (!below && each.mounted()) {
                zfs.unmount(each.name(), call);
                removeEmpty(Path.of(each.mountPoint()));
                call.progress()
                        .accept("dataset " + each.name() + " is left unmounted: its mountpoint, " + each.mountPoint()
                                + ", is not below " + point + "; run: zfs inherit mountpoint " + each.name());
            } else if (below
                    && !each.mounted()
                    && (each.canMount() || each.name().equals(name))) {
                zfs.mount(each.name(), call);
            }
        }
        if (!isMountedHere(name, point)) {
            throw new HostException("pool " + name + " is imported, but is missing or read-only at " + point
                    + " for this agent; with zfs-fuse, start zfs-fuse and the agent in the same mount namespace");
        }
    }

    /** Removes a directory that the import created, unless it is in use. */
    private static void removeEmpty(Path folder) throws HostException {
        try {
            Files.deleteIfExists(folder);
        } catch (DirectoryNotEmptyException inUseByAnother) {
            return;
        } catch (IOException e) {
            throw new HostException("cannot remove " + folder + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void revert(ImportedPool resource, Facts before, Call call) throws HostException {
        if (before.get("mounted").equals("yes") && !before.get("served").equals("yes")) {
            // The pool was imported before the step, so leave it imported.
            return;
        }
        Path point = Path.of(resource.mountPoint());
        Optional<Zfs.Pool> ours = imported(resource, call);
        if (ours.isPresent()) {
            if (before.forcesUnmount()
                    && Mounts.at(point).map(Mounts.Mount::source).equals(ours.map(Zfs.Pool::name))) {
                BusyMounts.evict(new Exec(), point, call);
            }
            zfs.export(ours.get().name(), point, call);
        }
        zfs.releaseDevice(name(resource), disk(resource), call);
        CreatedDirectories.remove(point, before.get("folder"));
    }

    /** The volume's pool, if it is imported. If ZFS is stopped, returns empty, or throws if a mount is left behind. */
    private Optional<Zfs.Pool> imported(ImportedPool resource, Call call) throws HostException {
        try {
            return ours(zfs.pools(call), guid(resource, call), resource);
        } catch (HostException e) {
            if (Zfs.isStopped(e) && Mounts.at(Path.of(resource.mountPoint())).isEmpty()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Finds the volume's pool by GUID or, if its label is unreadable, by name and alternate root. */
    private Optional<Zfs.Pool> ours(List<Zfs.Pool> pools, Optional<String> guid, ImportedPool resource) {
        return pools.stream()
                .filter(pool -> guid.isPresent() ? pool.guid().equals(guid.get()) : isPlaced(pool, resource))
                .findFirst();
    }

    private Optional<String> guid(ImportedPool resource, Call call) throws HostException {
        Path disk = disk(resource);
        return Files.exists(disk) ? zfs.labelled(disk, call) : Optional.empty();
    }

    private static String name(ImportedPool resource) {
        return resource.volume().pool(resource.group());
    }

    private static Path altRoot(ImportedPool resource) {
        return Optional.ofNullable(Path.of(resource.mountPoint()).getParent()).orElse(Path.of("/"));
    }

    private Path disk(ImportedPool resource) {
        return disks.apply(resource.group(), resource.volume());
    }
}
