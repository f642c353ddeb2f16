package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Streaming;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.fs.ZfsFeatures;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.SnapshotName;

/**
 * A ZFS dataset that is replicated by snapshots. The same dataset serves as the replica (read-only and unmounted) and
 * as the writable primary. Its replication snapshots coexist with those of other tools, which stay on the appliance that
 * took them.
 */
final class ZfsDataset extends SnapshotStore {
    /** The property that names the owning volume as {@code GROUP/VOLUME}. */
    private static final String OWNER = "sfo:volume";

    /**
     * The property that marks the writable copy, even after a crash. {@code readonly} is unsuitable, because an
     * administrator may change it.
     */
    private static final String WRITTEN = "sfo:written";

    static final String SNAPSHOT = SnapshotName.RESERVED;
    private static final String KEPT = ".kept-";
    /** The errors of {@code zfs receive} when the replica has diverged from the stream's base. */
    private static final Pattern CHANGED = Pattern.compile("has been modified|does not match incremental source");

    private static final Pattern TOKEN = Pattern.compile("\\d+(-[0-9a-f]+){3}");
    private static final Set<String> RESERVED = Set.of("reservation", "refreservation");
    /** The first pool version with deferred destruction of snapshots. */
    private static final int VERSION = 18;

    private final Exec exec;
    private final Zfs zfs;
    private final String owner;
    private final String dataset;
    private final Path point;

    /** @param point the mount point while the dataset is writable; ZFS never mounts it at boot */
    ZfsDataset(Exec exec, Zfs zfs, String owner, String dataset, Path point) {
        this.exec = exec;
        this.zfs = zfs;
        this.owner = owner;
        this.dataset = dataset;
        this.point = point;
    }

    private String pool() {
        return dataset.substring(0, dataset.indexOf('/'));
    }

    private String parent() {
        return dataset.substring(0, dataset.lastIndexOf('/'));
    }

    // --- Location and ownership

    @Override
    Path path() {
        return point;
    }

    @Override
    Seen look(Call call) throws HostException {
        try {
            Exec.Output list =
                    zfs.run(call, "zfs", "list", "-H", "-r", "-d", "1", "-t", "filesystem", "-o", "name", parent());
            List<String> all = list.out().lines().toList();
            if (all.contains(dataset)) {
                return new Seen(
                        "",
                        all.stream()
                                .filter(name -> name.startsWith(dataset + KEPT))
                                .sorted()
                                .toList());
            }
            return Seen.nothing(
                    zfs.isThere(pool(), call)
                            ? "dataset " + dataset + " no longer exists; to list the pool's datasets, run: zfs list -r "
                                    + pool()
                            : "the volume's pool is not imported; run: zpool import " + pool());
        } catch (HostException e) {
            if (call.left().isZero()) {
                // Rethrow a timeout, because a slow or busy ZFS does not mean that the dataset is missing.
                throw e;
            }
            return Seen.nothing("cannot query the volume's pool: " + e.getMessage());
        }
    }

    @Override
    boolean isStopped(Call call) throws HostException {
        if (isMounted()) {
            return false;
        }
        try {
            zfs.find(OWNER, dataset, call);
            return false;
        } catch (HostException e) {
            if (Zfs.isStopped(e)) {
                return true;
            }
            throw e;
        }
    }

    @Override
    void prepare(Call call) throws HostException {
        if (!zfs.isThere(parent(), call)) {
            throw new HostException(
                    "parent dataset " + parent() + " of " + dataset
                            + " does not exist; expected it on every member, in a pool that is imported at boot; see: zpool import, zfs list");
        }
        for (String[] version : zfs.table(1, call, "zpool", "list", "-H", "-o", "version", pool())) {
            if (version[0].matches("\\d+") && Integer.parseInt(version[0]) < VERSION) {
                throw new HostException("pool " + pool() + " has version " + version[0] + "; expected " + VERSION
                        + " or later; run: zpool upgrade " + pool());
            }
        }
        // Ignore a failure, because zfs-fuse does not know this property.
        Exec.Output encryption = zfs.run(call, "zfs", "get", "-H", "-o", "value", "encryption", parent());
        if (encryption.ok() && !Set.of("off", "-").contains(encryption.out().strip())) {
            throw new HostException(
                    "dataset " + parent() + " is encrypted (" + encryption.out().strip()
                            + "), and ZFS cannot receive the initial snapshot into an encrypted dataset; expected a dataset with encryption=off; see: zfs get -r"
                            + " encryption " + pool());
        }
        if (zfs.isThere(dataset, call)) {
            String whose = isTaken(call) ? "" : ", left by an earlier volume with the same name";
            throw new HostException("dataset " + dataset + " already exists" + whose
                    + "; expected a name that is unused on every member; if the dataset is no longer needed, run: zfs destroy -r "
                    + dataset);
        }
        List<String> words = new ArrayList<>(List.of("zfs", "create"));
        Map<String, String> properties = new TreeMap<>(new ZfsFeatures(zfs).aclProperties(parent(), call));
        properties.put("atime", "off");
        words.addAll(options(properties));
        words.add(dataset);
        zfs.need(call, words.toArray(String[]::new));
    }

    /** The {@code -o} options for a replica's properties, in addition to {@code others}. */
    private List<String> options(Map<String, String> others) {
        Map<String, String> all = new TreeMap<>(others);
        all.put("canmount", "noauto");
        all.put("readonly", "on");
        all.put("mountpoint", point.toString());
        // Opt out of other tools' automatic snapshots, which would delay a transfer.
        all.put("com.sun:auto-snapshot", "false");
        all.put(OWNER, owner);
        all.put(WRITTEN, "no");
        List<String> options = new ArrayList<>();
        all.forEach((name, value) -> options.addAll(List.of("-o", name + "=" + value)));
        return options;
    }

    /**
     * Deletes the dataset. A dataset that belongs to anything else is left alone, because the deletion checks the owner
     * property.
     */
    @Override
    void unprepare(Call call) throws HostException {
        deleteAll(call);
    }

    @Override
    boolean isTaken(Call call) throws HostException {
        return zfs.find(OWNER, dataset, call)
                .filter(whose -> !whose.equals(owner))
                .isPresent();
    }

    @Override
    Reason foreign() {
        return ReasonCode.REPLICA_FOREIGN.blocks(
                "dataset " + dataset + " does not belong to this volume and was left untouched (expected " + OWNER + "="
                        + owner + ")",
                "Import the correct pool, or move the dataset away: zfs rename " + dataset + " " + dataset + ".other");
    }

    @Override
    List<String> children(Call call) throws HostException {
        return zfs.table(1, call, "zfs", "list", "-H", "-r", "-t", "filesystem,volume", "-o", "name", dataset).stream()
                .map(row -> row[0])
                .filter(name -> !name.equals(dataset))
                .toList();
    }

    // --- The writable copy

    @Override
    boolean exists(Call call) throws HostException {
        return zfs.find(WRITTEN, dataset, call).equals(Optional.of("yes"));
    }

    /** Also tests the path, because a mount can outlive its pool. */
    @Override
    boolean isSeen() throws HostException {
        return isMounted() && Files.exists(point);
    }

    @Override
    void open(Call call) throws HostException {
        if (!exists(call)) {
            unmount(call); // An operator may have mounted the replica.
            dropPart(call);
            versions().discardInterrupted(call);
            Optional<String> last = last(call);
            if (last.isPresent() && isNewest(last.get(), call)) {
                // The rollback also discards the data of an interrupted transfer.
                zfs.needFree(call, "zfs", "rollback", at(last.get()));
            }
            zfs.set(WRITTEN, "yes", dataset, call);
        }
        mount(call);
    }

    @Override
    void close(String as, Call call) throws HostException {
        if (exists(call) && !isTaken(call)) {
            unmount(call);
            removeUnfinished(call);
            Optional<String> last = last(call);
            if (last.isPresent() && !isNewest(last.get(), call)) {
                setAside(as, call);
                return;
            }
            if (last.isPresent()) {
                zfs.needFree(call, "zfs", "rollback", at(last.get()));
            }
            zfs.set("readonly", "on", dataset, call);
            zfs.set(WRITTEN, "no", dataset, call);
        }
    }

    private boolean isMounted() throws HostException {
        return Mounts.at(point).filter(mount -> mount.source().equals(dataset)).isPresent();
    }

    private void mount(Call call) throws HostException {
        Optional<Mounts.Mount> there = Mounts.at(point);
        if (isMounted() && (!isSeen() || there.orElseThrow().readOnly())) {
            // Replace a stale or read-only mount.
            unmount(call);
            there = Mounts.at(point);
        }
        if (there.isEmpty()) {
            zfs.set("readonly", "off", dataset, call);
            zfs.honorFlushes(dataset, call);
            zfs.needFree(call, "zfs", "mount", dataset);
        }
        if (!isMounted()) {
            throw new HostException(
                    there.isPresent()
                            ? point + " is in use: " + there.get().source() + " is mounted there; expected dataset "
                                    + dataset + " or nothing; run: umount " + point
                            : "dataset " + dataset + " is mounted, but this agent does not see it at " + point
                                    + "; run: zfs unmount " + dataset + ", zfs set mountpoint=" + point + " " + dataset
                                    + "; with zfs-fuse, start zfs-fuse and the agent in the same mount namespace");
        }
    }

    private void unmount(Call call) throws HostException {
        if (isMounted()) {
            Mounts.unmount(exec, point, call);
        }
        Io.TERSE.run("cannot remove " + point, () -> {
            if (Mounts.at(point).isEmpty()) {
                Files.deleteIfExists(point);
            }
        });
    }

    @Override
    boolean isAsIn(String snapshot, Call call) throws HostException {
        if (!isNewest(snapshot, call)) {
            // Another tool has taken a later snapshot, which a rollback would destroy. Report the dataset as changed,
            // so that it is not rolled back.
            return false;
        }
        String now = take(List.of(), call);
        try {
            return !zfs.differ(at(snapshot), at(unfinished(now)), call);
        } finally {
            delete(unfinished(now), call);
        }
    }

    @Override
    void leave(String as, Call call) throws HostException {
        if (exists(call)) {
            mount(call); // Replays the intent log, which holds the last writes before a power cut.
            unmount(call);
            Optional<String> last = last(call);
            if (last.isPresent() && isAsIn(last.get(), call)) {
                close(as, call);
                return;
            }
            setAside(as, call);
        } else {
            endLeave(as, call);
        }
    }

    private void setAside(String as, Call call) throws HostException {
        moveAway(as, call);
        endLeave(as, call);
    }

    /** Renames the dataset to a split-brain copy, and returns its name. An earlier copy of that name gets a number. */
    private String moveAway(String as, Call call) throws HostException {
        String kept = dataset + KEPT + as;
        for (int number = 1; zfs.isThere(kept, call); number++) {
            if (!zfs.isThere(kept + "." + number, call)) {
                zfs.needFree(call, "zfs", "rename", kept, kept + "." + number);
            }
        }
        zfs.needFree(call, "zfs", "rename", dataset, kept);
        return kept;
    }

    @Override
    void endLeave(String as, Call call) throws HostException {
        String kept = dataset + KEPT + as;
        if (zfs.isThere(kept, call)) {
            Optional<String> last = all(kept, call).stream()
                    .filter(name -> name.startsWith(SNAPSHOT) && !name.endsWith(UNFINISHED))
                    .reduce((earlier, later) -> later);
            goOnWithout(kept, last, call);
        }
    }

    /**
     * Recreates the replica as a clone of the last common snapshot. Then runs {@code zfs promote}, so that the clone
     * owns that snapshot and all earlier ones.
     */
    private void goOnWithout(String kept, Optional<String> last, Call call) throws HostException {
        if (!zfs.isThere(dataset, call)) {
            zfs.set("readonly", "on", kept, call);
            zfs.need(call, "zfs", "inherit", "mountpoint", kept);
            Map<String, String> own = new TreeMap<>();
            for (String[] f :
                    zfs.table(2, call, "zfs", "get", "-H", "-s", "local", "-o", "property,value", "all", kept)) {
                own.put(f[0], f[1]);
            }
            // Do not copy the space reservations, because the pool may lack the space for a second set.
            own.keySet().removeAll(RESERVED);
            List<String> words = new ArrayList<>(List.of("zfs", last.isPresent() ? "clone" : "create"));
            words.addAll(options(own));
            last.ifPresent(name -> words.add(kept + "@" + name));
            words.add(dataset);
            zfs.need(call, words.toArray(String[]::new));
        }
        // zfs-fuse mounts every new clone, but a replica must stay unmounted.
        unmount(call);
        if (zfs.get("origin", dataset, call).startsWith(kept + "@")) {
            zfs.needFree(call, "zfs", "promote", dataset);
        }
    }

    /** Fails if the dataset has child datasets. */
    @Override
    void deleteAll(Call call) throws HostException {
        if (!zfs.isThere(dataset, call) || isTaken(call)) {
            return;
        }
        List<String> within = children(call);
        if (!within.isEmpty()) {
            throw new HostException("dataset " + dataset
                    + " contains child datasets, which are never deleted automatically: " + String.join(", ", within)
                    + "; move them with zfs rename or remove them with zfs destroy first");
        }
        unmount(call);
        for (Optional<String> clone = clone(call); clone.isPresent(); clone = clone(call)) {
            zfs.needFree(call, "zfs", "promote", clone.get()); // The split-brain copy takes over the snapshots.
        }
        zfs.needFree(call, "zfs", "destroy", "-r", dataset);
    }

    /** Any clone of one of the dataset's snapshots, such as a split-brain copy. */
    private Optional<String> clone(Call call) throws HostException {
        return zfs.table(2, call, "zfs", "list", "-H", "-r", "-t", "filesystem", "-o", "name,origin", pool()).stream()
                .filter(f -> f[1].startsWith(dataset + "@"))
                .map(f -> f[0])
                .findFirst();
    }

    // --- Snapshots

    private String at(String name) {
        return dataset + "@" + SNAPSHOT + name;
    }

    /** The snapshots of all tools, oldest first, except those marked for deferred destruction. */
    List<String> all(String of, Call call) throws HostException {
        List<String> names = new ArrayList<>();
        for (String[] f : zfs.table(
                2, call, "zfs", "list", "-H", "-r", "-d", "1", "-t", "snapshot", "-o", "name,defer_destroy", of)) {
            if (!f[0].startsWith(of + "@")) {
                throw new HostException("zfs list printed \"" + f[0] + "\" among the snapshots of " + of);
            }
            if (!f[1].equals("on")) {
                names.add(f[0].substring(of.length() + 1));
            }
        }
        return names;
    }

    private boolean isNewest(String name, Call call) throws HostException {
        List<String> all = all(dataset, call);
        return !all.isEmpty() && all.get(all.size() - 1).equals(SNAPSHOT + name);
    }

    @Override
    List<String> names(Call call) throws HostException {
        return all(dataset, call).stream()
                .filter(name -> name.startsWith(SNAPSHOT))
                .map(name -> name.substring(SNAPSHOT.length()))
                .toList();
    }

    @Override
    void snapshot(String name, Call call) throws HostException {
        requireOwn(call);
        if (isMounted()) {
            exec.need(call, "sync", "-f", point.toString()); // Flushes memory-mapped writes.
        }
        zfs.need(call, "zfs", "snapshot", at(name));
    }

    @Override
    void rename(String name, String next, Call call) throws HostException {
        zfs.needFree(call, "zfs", "rename", at(name), at(next));
    }

    /** Uses deferred destruction, because a split-brain copy may be a clone of the snapshot. */
    @Override
    void delete(String name, Call call) throws HostException {
        zfs.needFree(call, "zfs", "destroy", "-d", at(name));
    }

    /**
     * A replica whose newest snapshot is unfinished rolls back to the one before it. Deleting the snapshot would leave
     * its data in the dataset, and ZFS would reject every later increment.
     */
    @Override
    void removeUnfinished(Call call) throws HostException {
        if (names(call).stream().noneMatch(name -> name.endsWith(UNFINISHED))) {
            return;
        }
        List<String> all = all(dataset, call);
        if (all.size() > 1 && DatasetVersions.isUnfinished(all.get(all.size() - 1)) && isReplica(call)) {
            zfs.needFree(call, "zfs", "rollback", "-r", dataset + "@" + all.get(all.size() - 2));
        }
        super.removeUnfinished(call);
    }

    /** Unlike a false {@link #exists}, this requires that the dataset is ours and is marked as not written. */
    private boolean isReplica(Call call) throws HostException {
        return !isTaken(call) && zfs.find(WRITTEN, dataset, call).equals(Optional.of("no"));
    }

    @Override
    Streaming send(String name, Optional<String> parent) throws HostException {
        List<String> words = new ArrayList<>(List.of("zfs", "send"));
        parent.ifPresent(p -> words.addAll(List.of("-i", at(p))));
        words.add(at(unfinished(name)));
        return zfs.stream(words.toArray(String[]::new));
    }

    /**
     * Without the {@code written@} property, returns a lower bound from the dataset's growth and the snapshot's unique
     * space.
     */
    @Override
    long unsent(Call call) throws HostException {
        Optional<String> last = last(call);
        if (last.isEmpty()) {
            return zfs.number("referenced", dataset, call);
        }
        String then = at(last.get());
        String written = "written@" + SNAPSHOT + last.get();
        return zfs.ifKnown(written, dataset, call).isPresent()
                ? zfs.number(written, dataset, call)
                : Math.max(
                        0,
                        zfs.number("referenced", dataset, call)
                                - zfs.number("referenced", then, call)
                                + zfs.number("used", then, call));
    }

    @Override
    String resumeToken(Call call) throws HostException {
        return zfs.ifKnown("receive_resume_token", dataset, call)
                .filter(TOKEN.asMatchPredicate())
                .orElse("");
    }

    @Override
    void dropPart(Call call) throws HostException {
        if (!resumeToken(call).isEmpty()) {
            zfs.needFree(call, "zfs", "receive", "-A", dataset);
        }
    }

    /**
     * A resume token could name any snapshot on this host, so accept it only if it names an unfinished snapshot of this
     * volume.
     */
    @Override
    Optional<Rest> rest(String token, Call call) throws HostException {
        if (!TOKEN.matcher(token).matches()) {
            return Optional.empty();
        }
        Exec.Output trial = zfs.run(call, "zfs", "send", "-nP", "-t", token);
        for (String name : names(call)) {
            if (trial.ok() && name.endsWith(UNFINISHED) && trial.out().contains("\t" + at(name) + "\t")) {
                Instant taken = Instant.ofEpochSecond(zfs.number("creation", at(name), call));
                return Optional.of(
                        new Rest(name.replace(UNFINISHED, ""), taken, zfs.stream("zfs", "send", "-t", token)));
            }
        }
        return Optional.empty();
    }

    /** If the call is interrupted, {@link #endLeave} brings the replica back with all its snapshots. */
    @Override
    void giveUp(List<String> later, Optional<String> common, String as, Call call) throws HostException {
        requireReplica(call);
        unmount(call);
        goOnWithout(moveAway(as, call), common.map(name -> SNAPSHOT + name), call);
    }

    /**
     * Uses {@code -F} only for the first stream, which must overwrite the newly created dataset and any snapshots of
     * it.
     */
    @Override
    void receive(String name, Source stream, Call call) throws IOException, HostException {
        requireReplica(call);
        Optional<String> last = last(call);
        List<String> words = new ArrayList<>(List.of("zfs", "receive", "-u"));
        if (last.isEmpty()) {
            requireOwn(call);
            words.add("-F");
        }
        if (zfs.resumes(pool(), call)) {
            words.add("-s");
        }
        words.add(at(unfinished(name)));
        try (Streaming receive = zfs.stream(words.toArray(String[]::new))) {
            stream.into(receive);
        } catch (HostException e) {
            String said = String.valueOf(e.getMessage()).replaceAll("\\s+", " ");
            boolean changed = last.isPresent() && CHANGED.matcher(said).find();
            throw changed
                    ? new HostException(
                            "replica " + dataset
                                    + " was modified and cannot receive snapshots until it is rolled back; run: zfs rollback -r "
                                    + at(last.get()) + " (" + said + ")",
                            e)
                    : e;
        }
    }

    void requireReplica(Call call) throws HostException {
        if (exists(call)) {
            throw new HostException(
                    "dataset " + dataset
                            + " contains local writes that a snapshot from the peer would overwrite; expected a replica; run: sfo volume show");
        }
    }

    @Override
    Versions versions() {
        return new DatasetVersions(zfs, dataset, this);
    }
}
