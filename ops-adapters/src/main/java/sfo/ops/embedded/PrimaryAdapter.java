package sfo.ops.embedded;

import java.io.IOException;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.embedded.Volumes.Before;
import sfo.ops.embedded.Volumes.Entry;
import sfo.ops.embedded.Volumes.Running;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * Promotes and demotes volumes. The facts are {@code role} and a primary's {@code claim}. A replica's claim is omitted,
 * because a revert never lowers it.
 */
record PrimaryAdapter(EmbeddedHost host, Volumes volumes) implements Adapter<Resource.PrimaryVolume> {
    @Override
    public Class<Resource.PrimaryVolume> kind() {
        return Resource.PrimaryVolume.class;
    }

    @Override
    public Facts inspect(Resource.PrimaryVolume resource, Call call) throws HostException {
        VolumeId id = new VolumeId(resource.group(), resource.volume().name());
        return host.act(() -> {
            Role role = volumes.running(id).role();
            String name = role.name().toLowerCase(Locale.ROOT);
            return role == Role.PRIMARY
                    ? Facts.of("role", name, "claim", text(volumes.need(id).claim()))
                    : Facts.of("role", name);
        });
    }

    @Override
    public boolean holds(Resource.PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary") && facts.get("claim").equals(text(resource.claim()));
    }

    @Override
    public void apply(Resource.PrimaryVolume resource, Call call) throws HostException {
        VolumeId id = new VolumeId(resource.group(), resource.volume().name());
        Claim claim = resource.claim();
        host.change(() -> {
            Entry entry = volumes.settle(id);
            if (entry.sync() == Sync.INCONSISTENT) {
                throw new IOException(id + " on " + host.appliance() + " is inconsistent since "
                        + entry.since().map(Instant::toString).orElse("an unknown time")
                        + ": a resync was interrupted; resync the volume from an appliance with a complete replica");
            }
            if (entry.claim().compareTo(claim) > 0) {
                throw new IOException(id + " on " + host.appliance() + " has seen claim "
                        + entry.claim().tag() + ", higher than " + claim.tag()
                        + "; see: sfo status");
            }
            boolean primary = volumes.running(id).role() == Role.PRIMARY;
            if (primary && entry.claim().equals(claim)) {
                return;
            }
            boolean again = entry.side() == Role.PRIMARY;
            boolean alone = again && entry.sync() != Sync.REPLICATING && entry.sync() != Sync.CLEAN;
            Sync sync = primary ? entry.sync() : Sync.SOLO;
            volumes.record(
                    id,
                    new Entry(
                            Role.PRIMARY,
                            claim,
                            sync,
                            primary || alone ? entry.since() : Optional.of(Instant.now()),
                            again && entry.written(),
                            EmbeddedMirror.before(entry),
                            resource.volume().onLinkLoss(),
                            entry.kept()));
            if (!primary) {
                volumes.holds().release(id);
                volumes.runs(id, new Running(Role.PRIMARY, claim, "", "", 0, Optional.empty()));
            }
        });
    }

    @Override
    public void revert(Resource.PrimaryVolume resource, Facts before, Call call) throws HostException {
        VolumeId id = new VolumeId(resource.group(), resource.volume().name());
        if (before.get("role").equals("primary") && !before.get("served").equals("yes")) {
            return; // Nothing to undo: the volume was already primary, and a claim is never lowered.
        }
        host.change(() -> {
            // Check the runtime state too, because after a boot the stored record can still say PRIMARY although the
            // volume is idle.
            boolean runs = volumes.running(id).role() == Role.PRIMARY;
            Entry found = runs ? volumes.settle(id) : volumes.need(id);
            boolean secondary = before.get("role").equals("secondary");
            Running after =
                    secondary ? new Running(Role.SECONDARY, Claim.NONE, "", "", 0, Optional.empty()) : Running.NOTHING;
            if (runs && found.side() != Role.PRIMARY) {
                volumes.runs(id, after); // An earlier revert was interrupted between its two writes.
                return;
            }
            boolean released = volumes.running(id).role() == Role.SECONDARY || found.sync() == Sync.CLEAN;
            if (found.side() != Role.PRIMARY || (!runs && released)) {
                return;
            }
            if (host.mounts().isMounted(id)) {
                throw new IOException(id + " is still mounted on " + host.appliance() + ": unmount it first");
            }
            boolean equal = runs && found.sync() == Sync.REPLICATING;
            EmbeddedMirror.endInOrder(id, host, volumes);
            volumes.record(
                    id, released(volumes.need(id), equal, before.get("served").equals("yes")));
            volumes.runs(id, after);
        });
    }

    private static Entry released(Entry entry, boolean equal, boolean served) {
        if (equal) {
            return entry.with(Sync.CLEAN);
        }
        if (served || entry.written() || entry.before().isEmpty()) {
            return entry; // Stays SOLO, because the peer lacks the local writes.
        }
        // No client wrote after the promotion, so the replica returns to its previous state.
        Before was = entry.before().get();
        return new Entry(
                was.side(),
                entry.claim(),
                was.sync(),
                was.since(),
                false,
                Optional.empty(),
                entry.onLinkLoss(),
                entry.kept());
    }

    private static String text(Claim claim) {
        return claim.generation() + "-" + claim.appliance() + "-" + claim.id();
    }
}
