package sfo.it.simulate;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.MirrorMessage;

/** A model of the mirror daemons and their adapter. The agents decide when a mirror starts; see {@link Replication}. */
final class Mirror {
    private static final long TICK = 250;
    private static final long VOTE_TIMEOUT = 10_000;

    /** A real primary continues standalone up to 400 ms before its timeout, or up to 500 ms after it. */
    private static final int SHORTEST_STALL = (int) Timings.PRIMARY_TIMEOUT.toMillis() - 400;

    private static final int STALL_SPREAD = 900;

    private final Group group;
    private final World world;
    private long copiedAt;
    private long stalledSince = -1;
    private long stallEnds;

    Mirror(Group group) {
        this.group = group;
        this.world = group.world;
    }

    void tick() {
        world.later(TICK, this::tick);
        if (!group.hasVolume()) {
            return;
        }
        List<Part> sides = group.parts()
                .filter(part -> group.isMember(part) || part.side.role != Role.IDLE)
                .toList();
        for (Part primary : sides) {
            if (primary.node.power
                    && !primary.node.frozen
                    && primary.side.role == Role.PRIMARY
                    && !primary.ailments.has(Fault.Kind.DAEMON)) {
                keep(primary, other(primary));
            }
        }
        for (Part side : sides) {
            examine(side);
            side.replication.noticeChanges();
        }
    }

    /** By what is known there. */
    private Part other(Part part) {
        GroupDefinition known = part.definition().orElseGet(group::definition);
        List<String> members = known.members();
        if (members.size() == 2 && known.replicas().isEmpty()) {
            return group.on(members.get(members.get(0).equals(part.name) ? 1 : 0));
        }
        // A link stays with its two ends, whatever the definition says meanwhile. Nobody is linked to itself.
        return !part.side.link.isEmpty() && !part.side.peer.isEmpty()
                ? group.on(part.side.peer)
                : known.standbyOf(part.name).map(group::on).orElse(part);
    }

    /** Whether it mirrors to its standby, unless only an operator can let that happen. */
    boolean isRedundant(Part active) {
        GroupDefinition known = active.definition().orElseThrow();
        Optional<Part> standby = known.standbyOf(active.name).map(group::on);
        if (standby.isEmpty()) {
            return known.members().stream()
                    .filter(member -> !member.equals(active.name))
                    .allMatch(
                            member -> known.maintenance().contains(member) || group.on(member).side.sync == Sync.SOLO);
        }

        return standby.get().side.sync == Sync.SOLO || linked(active, standby.get());
    }

    /** A primary whose own disk fails tells its clients so, and goes on mirroring. */
    private boolean linked(Part primary, Part secondary) {
        return !primary.side.link.isEmpty()
                && primary.side.link.equals(secondary.side.link)
                && secondary.node.power
                && secondary.side.role == Role.SECONDARY
                && !secondary.side.broken
                && world.network.bothWays(Network.STORAGE, primary.number, secondary.number);
    }

    private void keep(Part p, Part s) {
        boolean mirrors = p.side.sync == Sync.REPLICATING || p.side.sync == Sync.SYNCING;
        if (mirrors && (!linked(p, s) || s.node.frozen)) {
            stall(p);
        } else if (p.side.sync == Sync.SYNCING && world.now() >= copiedAt && !p.side.broken) {
            s.side.data = new TreeSet<>(p.side.data);
            p.side.written = false;
            p.side.is(Sync.REPLICATING, p.node.wall());
        }
        if (linked(p, s) && !s.node.frozen) {
            stalledSince = -1;
            p.side.lost = false;
            p.side.linkLived = p.node.wall();
        }
    }

    private void stall(Part p) {
        if (p.side.held && p.side.sync == Sync.REPLICATING) {
            // A reset tells the primary at once. Otherwise it notices within a few seconds.
            p.side.lost |= p.node.answers() && world.chance(0.2);
        } else if (stalledSince < 0) {
            stalledSince = world.now();
            // In the worst case, a reset tells the primary at once.
            boolean holds = world.automatic && world.core.holdsWrites() && p.side.sync == Sync.REPLICATING;
            stallEnds =
                    world.now() + (holds ? Timings.WRITE_HOLD.toMillis() : SHORTEST_STALL + world.dice(STALL_SPREAD));
        } else if (world.now() >= stallEnds) {
            stalledSince = -1;
            p.side.link = "";
            p.side.is(Sync.SOLO, p.node.wall());
        }
    }

    /** Ends the link on purpose, as soon as it is released. The other side notices by itself. */
    void end(Part p, Consumer<String> then) {
        p.side.waiters++;
        awaitRelease(p, world.now() + VOTE_TIMEOUT, then);
    }

    private void awaitRelease(Part p, long deadline, Consumer<String> then) {
        if (p.side.held && world.now() < deadline) {
            p.node.later(50, () -> awaitRelease(p, deadline, then));
            return;
        }
        p.side.waiters--;
        if (p.isPrimary() && !p.side.held) {
            p.side.link = "";
            p.side.is(Sync.SOLO, p.node.wall());
        }
        then.accept(p.side.held ? "no majority" : "");
    }

    void release(Part p, String link, boolean discardable) {
        if (p.isPrimary() && p.side.link.equals(link)) {
            if (p.side.lost) {
                p.side.link = "";
                p.side.is(discardable ? Sync.LOST : Sync.SOLO, p.side.linkLived);
            }
            p.side.release();
        }
    }

    // The adapter's part in the handshake. Each method returns an error, or an empty string.

    String open(Part replica, MirrorMessage.OpenTarget request) {
        Side side = replica.side;
        if (side.broken || side.role == Role.PRIMARY || side.claim.outranks(request.claim())) {
            return "the replica cannot be opened";
        }
        Part primary = group.on(request.from());
        if (side.sync == Sync.SOLO
                && !primary.side.data.containsAll(side.data)
                && !primary.mayDiscard(request.claim())) {
            throw new World.Violation("I4", replica.name + " gives up diverged writes without an operator's consent");
        }
        boolean inUse = side.role == Role.SECONDARY
                && side.claim.equals(request.claim())
                && !side.export.isEmpty()
                && (side.link.isEmpty() || isConnected(primary, replica));
        if (!inUse) {
            close(replica);
            side.peerComplete = false;
            side.sync = side.sync == Sync.CLEAN ? Sync.LOST : side.sync;
            side.role = Role.SECONDARY;
            side.claim = request.claim();
            side.offered = Claim.NONE;
            side.export = world.freshId();
        }
        return "";
    }

    String dial(Part primary, MirrorMessage.TargetOpened opened) {
        Part replica = group.on(opened.from());
        if (!isStandalone(primary, opened.claim()) || !reaches(primary, replica, opened.target())) {
            return "no connection to the target";
        }
        primary.side.connectingTo = opened.target().export();
        return "";
    }

    String begin(Part replica, MirrorMessage.Begins request) {
        Side side = replica.side;
        Part primary = group.on(request.from());
        if (!side.link.isEmpty()
                || !reaches(primary, replica, request.target())
                || !primary.side.connectingTo.equals(side.export)) {
            return "the primary is not connected";
        }
        side.link = side.export;
        side.peer = primary.name;
        side.written = false;
        side.heard = world.now();
        side.is(Sync.INCONSISTENT, replica.node.wall());
        return "";
    }

    String startResync(Part primary, MirrorMessage.TargetOpened opened) {
        if (!isStandalone(primary, opened.claim()) || !reaches(primary, group.on(opened.from()), opened.target())) {
            return "the connection to the target was lost";
        }
        primary.side.link = opened.target().export();
        primary.side.peer = opened.from();
        primary.side.claim = opened.claim();
        primary.side.held = primary.side.armed;
        primary.side.is(Sync.SYNCING, primary.node.wall());
        stalledSince = -1;
        copiedAt = world.now() + 200 + world.dice(4_000);
        return "";
    }

    String confirm(Part replica, Claim claim, String link) {
        Side side = replica.side;
        if (!side.claim.equals(claim) || !side.link.equals(link) || !linked(other(replica), replica)) {
            return "the replica is not connected on this link";
        }
        if (side.sync == Sync.INCONSISTENT) {
            side.is(Sync.REPLICATING, replica.node.wall());
            side.linkLived = replica.node.wall();
        }
        return "";
    }

    void close(Part replica) {
        Side side = replica.side;
        if (side.role == Role.SECONDARY) {
            if (side.sync == Sync.REPLICATING) {
                side.is(Sync.LOST, side.linkLived);
            }
            side.role = Role.IDLE;
            side.link = "";
            side.export = "";
        }
    }

    private static boolean isStandalone(Part primary, Claim claim) {
        Side side = primary.side;
        return side.role == Role.PRIMARY
                && side.sync == Sync.SOLO
                && (side.claim.equals(claim) || claim.outranks(side.claim))
                && !side.broken;
    }

    private boolean reaches(Part primary, Part replica, Target target) {
        return replica.side.role == Role.SECONDARY
                && replica.side.export.equals(target.export())
                && !replica.side.broken
                && !replica.node.frozen
                && world.network.bothWays(Network.STORAGE, primary.number, replica.number);
    }

    private boolean isConnected(Part primary, Part replica) {
        return primary.node.power
                && !primary.ailments.has(Fault.Kind.DAEMON)
                && (primary.side.link.equals(replica.side.link) || primary.side.connectingTo.equals(replica.side.link))
                && world.network.bothWays(Network.STORAGE, primary.number, replica.number);
    }

    /** A secondary notices in its own time that its primary is gone, at the latest when it has been silent for too long. */
    void examine(Part s) {
        boolean awaitsPrimary = s.side.link.isEmpty() && !s.side.export.isEmpty();
        if (s.node.power && s.side.role == Role.SECONDARY && !s.node.frozen && !awaitsPrimary) {
            boolean gone = s.side.broken || !isConnected(other(s), s);
            if (!gone) {
                s.side.linkLived = s.node.wall();
                s.side.heard = world.now();
            } else if (world.chance(0.2) || world.now() - s.side.heard >= Timings.REPLICA_TIMEOUT.toMillis()) {
                if (s.side.sync == Sync.REPLICATING) {
                    s.side.is(Sync.LOST, s.side.linkLived);
                    s.side.link = ""; // The adapter closes the export, also after a handover.
                }
                if (s.side.offered.isNone()) {
                    close(s);
                }
            }
        }
    }

    /** False while a held link is down, and afterwards if the writes count for nothing and no client can send any. */
    boolean keepsWrites(Part primary) {
        Side side = primary.side;
        boolean holds = side.held && side.sync == Sync.REPLICATING && !linked(primary, other(primary));
        return !holds && (side.sync != Sync.LOST || primary.isOpen());
    }

    /** A client's write and flush; whether they are acknowledged. */
    boolean write(Part part, int record) {
        Side mine = part.side;
        if (!group.hasVolume() || mine.broken || mine.role != Role.PRIMARY || !part.isMounted()) {
            return false;
        }
        Part s = other(part);
        boolean both = linked(part, s) && !s.node.frozen;
        switch (mine.sync) {
            case REPLICATING -> {
                if (both) {
                    mine.data.add(record);
                    s.side.data.add(record);
                }
                return both;
            }
            case SYNCING -> {
                if (both) {
                    mine.data.add(record);
                }
                return both;
            }
            case SOLO, LOST -> {
                mine.data.add(record);
                mine.written = true;
                return true;
            }
            default -> {
                return false;
            }
        }
    }

    // --- what steps do

    /** Empty, or why not. */
    String promote(Part part, Claim claim) {
        Side side = part.side;
        if (side.broken) {
            return "the replica cannot be read: input/output error";
        }
        if (world.core.volumesGuarded()) {
            if (side.claim.outranks(claim)) {
                return "the volume has seen claim " + side.claim.tag();
            }
            if (side.sync == Sync.INCONSISTENT) {
                return "the replica is inconsistent";
            }
        }
        side.release();
        side.peerComplete = false;
        side.role = Role.PRIMARY;
        side.claim = claim;
        side.link = "";
        side.export = "";
        side.offered = Claim.NONE;
        side.is(Sync.SOLO, part.node.wall());
        return "";
    }

    /** In order: what is replicating leaves both sides equal. */
    void demote(Part part, java.util.Map<String, String> before) {
        Side side = part.side;
        // The real record remembers across a power cut what a volume was before its promotion.
        boolean unused =
                side.role == Role.IDLE && side.sync == Sync.SOLO && !side.written && !before.containsKey("served");
        if (side.role != Role.PRIMARY && !unused) {
            return;
        }
        Part s = other(part);
        boolean cutOff = part.ailments.has(Fault.Kind.DISK) || part.ailments.has(Fault.Kind.DAEMON);
        part.ailments.onStopped();
        if (cutOff && side.sync == Sync.REPLICATING) {
            side.is(Sync.LOST, side.linkLived);
            side.peerComplete = true;
        } else if (side.sync == Sync.REPLICATING && linked(part, s) && !s.node.frozen) {
            side.is(Sync.CLEAN, part.node.wall());
            if (s.side.sync == Sync.REPLICATING) {
                s.side.is(Sync.CLEAN, s.node.wall());
            }
            close(s);
        } else if (side.sync == Sync.LOST || (side.sync == Sync.REPLICATING && side.held)) {
            side.is(Sync.LOST, side.linkLived); // Nothing was acknowledged without the replica.
        } else if (side.sync == Sync.SOLO && !side.written && before.containsKey("sync")) {
            Sync was = Sync.valueOf(before.getOrDefault("sync", "SOLO"));
            side.sync = was == Sync.REPLICATING ? Sync.LOST : was;
            String since = before.getOrDefault("since", "");
            side.since = since.isEmpty() ? side.since : java.util.Optional.of(java.time.Instant.parse(since));
            side.earlier = unused || Boolean.parseBoolean(before.get("earlier"));
        } else {
            side.is(Sync.SOLO, part.node.wall());
        }
        side.release();
        side.role = Role.IDLE;
        side.link = "";
    }

    /** The giver takes the writes of the holder of {@code offer}: only a mirror that ended in order left both equal. */
    String offer(Part giver, Claim offer) {
        boolean equal = giver.side.sync == Sync.CLEAN || giver.side.claim.equals(offer);
        if ((!equal || giver.ailments.has(Fault.Kind.DISK)) && world.core.volumesGuarded()) {
            return "the mirror did not end in order: it is " + giver.side.sync;
        }
        giver.side.offered = offer;
        giver.side.claim = offer;
        giver.side.role = Role.SECONDARY;
        return "";
    }

    /** The receiver's mirror, replicating from its first write. */
    String connect(Part receiver, Claim claim) {
        Part giver = other(receiver);
        if (!giver.node.power
                || giver.node.frozen
                || giver.side.broken
                || receiver.side.broken
                || !giver.side.offered.equals(claim)
                || !world.network.bothWays(Network.STORAGE, receiver.number, giver.number)) {
            return "no connection to the target";
        }
        String link = world.freshId();
        receiver.side.link = link;
        giver.side.link = link;
        receiver.side.peer = giver.name;
        giver.side.peer = receiver.name;
        receiver.side.written = false;
        receiver.side.held = receiver.side.armed;
        receiver.side.is(Sync.REPLICATING, receiver.node.wall());
        giver.side.is(Sync.REPLICATING, giver.node.wall());
        stalledSince = -1;
        return "";
    }
}
