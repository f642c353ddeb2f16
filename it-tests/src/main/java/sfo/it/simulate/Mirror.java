package sfo.it.simulate;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import sfo.agent.rules.member.core.Input;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Timings;

/** The mirror between the two sides of a pair: replicating, stalled, alone, mid-resync; a model of what daemons do. */
final class Mirror {
    private static final long TICK = 250;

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
            if (primary.node.power && !primary.node.frozen && primary.side.role == Role.PRIMARY) {
                keep(primary, other(primary));
            }
        }
        for (Part side : sides) {
            examine(side);
            side.tellMirrors();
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
        // The model starts no mirror after an override that was rolled back.
        return standby.get().side.sync == Sync.SOLO
                || !active.side.claim.equals(active.claim())
                || linked(active, standby.get());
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
            s.side.is(Sync.REPLICATING, s.node.wall());
        } else if (p.side.sync == Sync.SOLO && mayBegin(p, s)) {
            String link = world.freshId();
            p.side.link = link;
            s.side.link = link;
            p.side.peer = s.name;
            s.side.peer = p.name;
            s.side.role = Role.SECONDARY;
            s.side.claim = p.side.claim;
            s.side.written = false;
            s.side.is(Sync.INCONSISTENT, s.node.wall());
            p.side.is(Sync.SYNCING, p.node.wall());
            copiedAt = world.now() + 200 + world.dice(4_000);
        }
        if (linked(p, s) && !s.node.frozen) {
            stalledSince = -1;
            p.side.linkLived = p.node.wall();
        }
    }

    private void stall(Part p) {
        if (stalledSince < 0) {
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

    /** On an operator's word; the other side notices by itself. */
    void end(Part p) {
        if (p.isPrimary()) {
            p.side.link = "";
            p.side.is(Sync.SOLO, p.node.wall());
        }
    }

    /** As the keepers of both sides agree, over the agents' network. */
    private boolean mayBegin(Part p, Part s) {
        boolean told = world.network.bothWays(Network.LAN, p.number, s.number)
                && world.network.bothWays(Network.STORAGE, p.number, s.number)
                && p.isServing()
                && s.node.answers();
        boolean takes = p.mirrors()
                && s.side.role != Role.PRIMARY
                && !p.side.broken
                && !s.side.broken
                && s.claim().equals(p.side.claim)
                && (s.side.sync != Sync.SOLO || p.lossAccepted());
        return told && takes;
    }

    /** A secondary notices in its own time that its primary is gone, at the latest when it has been silent for too long. */
    void examine(Part s) {
        if (s.node.power && s.side.role == Role.SECONDARY && !s.node.frozen) {
            Part p = other(s);
            boolean gone = !p.node.power
                    || s.side.broken
                    || !p.side.link.equals(s.side.link)
                    || !world.network.bothWays(Network.STORAGE, p.number, s.number);
            if (!gone) {
                s.side.linkLived = s.node.wall();
                s.side.heard = world.now();
            } else if (world.chance(0.2) || world.now() - s.side.heard >= Timings.REPLICA_TIMEOUT.toMillis()) {
                if (s.side.sync == Sync.REPLICATING) {
                    s.side.is(Sync.LOST, s.side.linkLived);
                }
                if (s.side.offered.isNone()) {
                    s.side.role = Role.IDLE;
                    s.side.link = "";
                }
            }
        }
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
            case SOLO -> {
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
        side.role = Role.PRIMARY;
        side.claim = claim;
        side.link = "";
        side.offered = Claim.NONE;
        side.is(Sync.SOLO, part.node.wall());
        return "";
    }

    /** In order: what is replicating leaves both sides equal. */
    void demote(Part part, java.util.Map<String, String> before) {
        Side side = part.side;
        if (side.role != Role.PRIMARY) {
            return;
        }
        Part s = other(part);
        if (side.sync == Sync.REPLICATING && linked(part, s) && !s.node.frozen) {
            side.is(Sync.CLEAN, part.node.wall());
            s.side.is(Sync.CLEAN, s.node.wall());
            s.side.role = Role.IDLE;
            s.side.link = "";
        } else if (side.sync == Sync.SOLO && !side.written && before.containsKey("sync")) {
            Sync was = Sync.valueOf(before.getOrDefault("sync", "SOLO"));
            side.sync = was == Sync.REPLICATING ? Sync.LOST : was;
            String since = before.getOrDefault("since", "");
            side.since = since.isEmpty() ? side.since : java.util.Optional.of(java.time.Instant.parse(since));
            side.earlier = Boolean.parseBoolean(before.get("earlier"));
        } else {
            side.is(Sync.SOLO, part.node.wall());
        }
        side.role = Role.IDLE;
        side.link = "";
    }

    /** The giver takes the writes of the holder of {@code offer}: only a mirror that ended in order left both equal. */
    String offer(Part giver, Claim offer) {
        boolean equal = giver.side.sync == Sync.CLEAN || giver.side.claim.equals(offer);
        if (!equal && world.core.volumesGuarded()) {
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
        receiver.side.is(Sync.REPLICATING, receiver.node.wall());
        giver.side.is(Sync.REPLICATING, giver.node.wall());
        stalledSince = -1;
        return "";
    }

    /** A change of the mirror, for the member. */
    static Input states(Part part) {
        return new Input.Mirrors(List.of(part.side.state(part.group.name(), Group.VOLUME)));
    }
}
