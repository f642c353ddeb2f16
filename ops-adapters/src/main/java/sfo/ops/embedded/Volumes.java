package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume.LinkLoss;

/**
 * The volumes of one appliance: their durable records, their runtime state and the write path. Changes require the
 * world's lock.
 */
record Volumes(World world, String appliance) {
    /** @param volume its name within the group */
    record VolumeId(String group, String volume) {
        @Override
        public String toString() {
            return "volume " + volume + " of group " + group;
        }
    }

    /** A replica's state before its promotion. */
    record Before(Role side, Sync sync, Optional<Instant> since) {}

    /**
     * A volume's durable record.
     *
     * @param side the last role, PRIMARY or SECONDARY; IDLE if it never had one
     * @param claim the highest claim under which the volume was opened
     * @param written whether a client has written since the promotion
     * @param kept the name of its split-brain copy; empty if there is none
     */
    record Entry(
            Role side,
            Claim claim,
            Sync sync,
            Optional<Instant> since,
            boolean written,
            Optional<Before> before,
            LinkLoss onLinkLoss,
            String kept) {
        Entry with(Sync changed) {
            return with(changed, Optional.of(Instant.now()));
        }

        Entry with(Sync changed, Optional<Instant> changedSince) {
            return new Entry(side, claim, changed, changedSince, written, before, onLinkLoss, kept);
        }

        Entry writtenTo() {
            return new Entry(side, claim, sync, since, true, before, onLinkLoss, kept);
        }

        Entry withoutBefore() {
            return new Entry(side, claim, sync, since, written, Optional.empty(), onLinkLoss, kept);
        }
    }

    /**
     * A volume's runtime state, which a power cut erases.
     *
     * @param export the name of the secondary's export, on both sides; empty if there is none
     * @param peer the connected appliance; empty, with {@code peerBoot} 0, if there is none
     * @param ended when the primary ended the mirror cleanly
     */
    record Running(Role role, Claim claim, String export, String peer, long peerBoot, Optional<Instant> ended) {
        static final Running NOTHING = new Running(Role.IDLE, Claim.NONE, "", "", 0, Optional.empty());

        Running disconnected() {
            return new Running(role, claim, role == Role.PRIMARY ? "" : export, "", 0, ended);
        }
    }

    WriteHolds holds() {
        return new WriteHolds(world, appliance);
    }

    Path folder(VolumeId id) {
        return world.appliance(appliance).resolve("volumes").resolve(id.group()).resolve(id.volume());
    }

    Path data(VolumeId id) {
        return folder(id).resolve("data");
    }

    /** The volume's root, and that of its replica if the mirror is replicating. */
    List<Path> sides(VolumeId id, Entry entry) throws IOException {
        return entry.sync() == Sync.REPLICATING
                ? List.of(data(id), new Volumes(world, running(id).peer()).data(id))
                : List.of(data(id));
    }

    Optional<Entry> entry(VolumeId id) throws IOException {
        return Disk.read(folder(id).resolve("record.json"), Entry.class);
    }

    Entry need(VolumeId id) throws IOException {
        return entry(id)
                .orElseThrow(() -> new IOException(id + " was never created on " + appliance + "; see: sfo status"));
    }

    void record(VolumeId id, Entry entry) throws IOException {
        Disk.write(folder(id).resolve("record.json"), entry);
    }

    Running running(VolumeId id) throws IOException {
        return Disk.read(runFile(id), Running.class).orElse(Running.NOTHING);
    }

    void runs(VolumeId id, Running running) throws IOException {
        if (running.equals(Running.NOTHING)) {
            Files.deleteIfExists(runFile(id));
        } else {
            Disk.write(runFile(id), running);
        }
    }

    private Path runFile(VolumeId id) {
        return world.run(appliance).resolve("mirrors").resolve(id.group()).resolve(id.volume());
    }

    List<VolumeId> all() throws IOException {
        List<VolumeId> ids = new ArrayList<>();
        Path root = world.appliance(appliance).resolve("volumes");
        for (String group : Disk.names(root)) {
            for (String volume : Disk.names(root.resolve(group))) {
                ids.add(new VolumeId(group, volume));
            }
        }
        return ids;
    }

    /** Whether both ends of the mirror are connected, and the link between them is intact. */
    boolean connected(VolumeId id, Running running) throws IOException {
        if (running.peer().isEmpty() || !world.linked(appliance, running.peer())) {
            return false;
        }
        Running other = new Volumes(world, running.peer()).running(id);
        return world.power(running.peer()).boot() == running.peerBoot()
                && other.peer().equals(appliance)
                && other.peerBoot() == world.power(appliance).boot()
                && other.export().equals(running.export());
    }

    /** Updates the record after a broken link or a power cut. */
    Entry settle(VolumeId id) throws IOException {
        Entry seen = need(id);
        if (!stale(id, seen)) {
            return seen;
        }
        return world.locked(() -> {
            Entry entry = need(id);
            if (!stale(id, entry)) {
                return entry;
            }
            Running running = running(id);
            Entry settled = settled(entry, running, keepsHold(id, entry));
            record(id, settled);
            runs(id, running.disconnected());
            return settled;
        });
    }

    private boolean stale(VolumeId id, Entry entry) throws IOException {
        Running running = running(id);
        boolean depends = running.role() == Role.PRIMARY
                ? entry.sync() == Sync.REPLICATING || entry.sync() == Sync.SYNCING
                : entry.side() == Role.SECONDARY && entry.sync() == Sync.REPLICATING;
        return depends && !connected(id, running);
    }

    /** Call when a primary's link ends. A link that was still resyncing has no writes to hold. */
    boolean keepsHold(VolumeId id, Entry entry) throws IOException {
        if (entry.sync() != Sync.REPLICATING) {
            holds().release(id);
        }
        return holds().link(id).isPresent();
    }

    private static Entry settled(Entry entry, Running running, boolean held) {
        if (running.role() == Role.PRIMARY) {
            Sync alone = held || entry.onLinkLoss() == LinkLoss.BLOCK ? Sync.BLOCKED : Sync.SOLO;
            return entry.sync() == Sync.SYNCING ? entry.with(alone, entry.since()) : entry.with(alone);
        }
        // After a reboot, the time of the link loss is unknown, so assume the earliest.
        Optional<Instant> broke = running.role() == Role.IDLE ? entry.since() : Optional.of(Instant.now());
        return entry.with(Sync.LOST, running.ended().isPresent() ? running.ended() : broke);
    }

    /**
     * Writes durably on the primary, and on the secondary if the mirror is replicating. {@code byClient} is false for
     * the agent's own writes.
     */
    void write(VolumeId id, String file, long offset, byte[] bytes, boolean byClient) throws IOException {
        world.locked(() -> {
            Entry entry = settle(id);
            if (running(id).role() != Role.PRIMARY) {
                throw new IOException(id + " is not primary on " + appliance + ": input/output error");
            }
            if (entry.sync() == Sync.BLOCKED) {
                throw new IOException(id + " is blocking writes on " + appliance
                        + " until its mirror reconnects or it is allowed to continue standalone");
            }
            if (byClient && !entry.written()) {
                record(id, entry.writtenTo());
            }
            for (Path side : sides(id, entry)) {
                Disk.writeAt(inside(side, file), offset, bytes);
            }
            return true;
        });
    }

    /** @throws IOException if {@code file} would lie outside of {@code root} */
    static Path inside(Path root, String file) throws IOException {
        Path path = root.resolve(file).normalize();
        if (!path.startsWith(root)) {
            throw new IOException("path \"" + file + "\": expected a path below the volume's root");
        }
        return path;
    }
}
