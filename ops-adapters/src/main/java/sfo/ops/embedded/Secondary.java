package sfo.ops.embedded;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import sfo.ops.embedded.Volumes.Entry;
import sfo.ops.embedded.Volumes.Running;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;

/** Opens, resyncs and closes the secondary side of a mirror. Each operation is one change under the world's lock. */
record Secondary(EmbeddedHost host, Volumes volumes) {
    void open(VolumeId id, Claim claim, boolean equal, Target target) throws IOException {
        Entry entry = volumes.settle(id);
        Running running = volumes.running(id);
        if (running.role() == Role.PRIMARY) {
            throw new IOException(
                    id + " is primary on " + host.appliance() + " and cannot accept writes from another appliance");
        }
        if (claim.compareTo(entry.claim()) < 0) {
            throw new IOException(id + " on " + host.appliance() + " has seen claim "
                    + entry.claim().tag() + ", higher than " + claim.tag() + ": the caller is superseded");
        }
        if (running.export().equals(target.export()) && volumes.connected(id, running)) {
            return;
        }
        volumes.record(id, offered(entry, claim, equal));
        volumes.runs(id, new Running(Role.SECONDARY, claim, target.export(), "", 0, Optional.empty()));
    }

    /**
     * The record of a replica that has just been exported. Exporting overwrites nothing, so the replica keeps its data
     * and any unreplicated writes until a primary connects.
     */
    private static Entry offered(Entry entry, Claim claim, boolean equal) {
        if (!equal && entry.sync() == Sync.SOLO) {
            return new Entry(
                    entry.side(),
                    claim,
                    Sync.SOLO,
                    entry.since(),
                    entry.written(),
                    entry.before(),
                    entry.onLinkLoss(),
                    entry.kept());
        }
        boolean whole = entry.sync() == Sync.REPLICATING || entry.sync() == Sync.CLEAN;
        return new Entry(
                Role.SECONDARY,
                claim,
                equal || whole ? Sync.LOST : entry.sync(),
                equal ? Optional.of(Instant.now()) : entry.since(),
                false,
                Optional.empty(),
                entry.onLinkLoss(),
                entry.kept());
    }

    void begins(VolumeId id, Claim claim, Target target) throws IOException {
        Running running = volumes.running(id);
        boolean offered = running.role() == Role.SECONDARY
                && running.claim().equals(claim)
                && running.export().equals(target.export());
        if (!offered) {
            throw new IOException(id + " on " + host.appliance() + " has no export \"" + target.export()
                    + "\" (it has \"" + running.export() + "\")");
        }
        overwritten(id);
    }

    /** Begins a resync, after saving any unreplicated writes as a split-brain copy. */
    private void overwritten(VolumeId id) throws IOException {
        Entry entry = volumes.need(id);
        String kept = entry.kept();
        if (entry.sync() == Sync.SOLO && entry.written()) {
            kept = "kept-before-" + entry.claim().tag();
            Disk.copyTree(volumes.data(id), volumes.folder(id).resolve(kept));
        }
        boolean behind = entry.sync() == Sync.LOST || entry.sync() == Sync.INCONSISTENT;
        volumes.record(
                id,
                new Entry(
                        Role.SECONDARY,
                        entry.claim(),
                        Sync.INCONSISTENT,
                        behind ? entry.since() : Optional.of(Instant.now()),
                        false,
                        Optional.empty(),
                        entry.onLinkLoss(),
                        kept));
    }

    void synced(VolumeId id, Claim claim, String link) throws IOException {
        Running running = volumes.running(id);
        if (running.role() != Role.SECONDARY
                || !running.claim().equals(claim)
                || !running.export().equals(link)) {
            throw new IOException(id + " on " + host.appliance() + " has no export \"" + link + "\" for claim "
                    + claim.tag() + " (it has \"" + running.export() + "\")");
        }
        if (!volumes.connected(id, running)) {
            throw new IOException(id + ": the mirror to " + host.appliance() + " has been disconnected");
        }
        Entry entry = volumes.need(id);
        if (entry.sync() != Sync.REPLICATING) {
            volumes.record(id, entry.with(Sync.REPLICATING));
        }
    }

    void close(VolumeId id, boolean inOrder) throws IOException {
        Entry entry = volumes.settle(id);
        Running running = volumes.running(id);
        if (running.role() != Role.SECONDARY) {
            return;
        }
        boolean whole = entry.sync() == Sync.REPLICATING
                || (entry.sync() == Sync.LOST
                        && running.ended().isPresent()
                        && running.ended().equals(entry.since()));
        if (whole && inOrder) {
            volumes.record(id, entry.with(Sync.CLEAN));
        } else if (entry.sync() == Sync.REPLICATING) {
            volumes.record(id, entry.with(Sync.LOST));
        }
        volumes.runs(id, Running.NOTHING);
    }
}
