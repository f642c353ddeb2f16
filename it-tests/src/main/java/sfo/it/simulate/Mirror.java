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

    /**
     * The shortest time that writes stall after the link is lost. A real primary goes standalone between 400 ms before
     * and 500 ms after its timeout.
     */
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
        List<Participant> ends = group.participants()
                .filter(participant -> group.isMember(participant) || participant.copy.role != Role.IDLE)
                .toList();
        for (Participant primary : ends) {
            if (primary.node.power
                    && !primary.node.frozen
                    && primary.copy.role == Role.PRIMARY
                    && !primary.faults.has(Fault.Kind.DAEMON)) {
                updatePrimary(primary, other(primary));
            }
        }
        for (Participant participant : ends) {
            examine(participant);
            participant.replication.noticeChanges();
        }
    }

    /** The other end of the mirror, according to this participant's definition. */
    private Participant other(Participant participant) {
        GroupDefinition known = participant.definition().orElseGet(group::definition);
        List<String> members = known.members();
        if (members.size() == 2 && known.replicas().isEmpty()) {
            return group.on(members.get(members.get(0).equals(participant.name) ? 1 : 0));
        }
        // An existing link keeps its peer even if the definition changes. Without a standby, return the participant
        // itself, which never counts as linked.
        return !participant.copy.link.isEmpty() && !participant.copy.peer.isEmpty()
                ? group.on(participant.copy.peer)
                : known.standbyOf(participant.name).map(group::on).orElse(participant);
    }

    /**
     * Whether the active appliance is mirroring to its standby. Also true if mirroring cannot start until an operator
     * acts.
     */
    boolean isRedundant(Participant active) {
        GroupDefinition known = active.definition().orElseThrow();
        Optional<Participant> standby = known.standbyOf(active.name).map(group::on);
        if (standby.isEmpty()) {
            return known.members().stream()
                    .filter(member -> !member.equals(active.name))
                    .allMatch(
                            member -> known.maintenance().contains(member) || group.on(member).copy.sync == Sync.SOLO);
        }

        return standby.get().copy.sync == Sync.SOLO || linked(active, standby.get());
    }

    /** Whether the link works. A failure of the primary's own disk fails client writes but leaves the link up. */
    private boolean linked(Participant primary, Participant secondary) {
        return !secondary.copy.broken && carriesRequests(primary, secondary);
    }

    private boolean carriesRequests(Participant primary, Participant secondary) {
        return !primary.copy.link.isEmpty()
                && primary.copy.link.equals(secondary.copy.link)
                && secondary.node.power
                && secondary.copy.role == Role.SECONDARY
                && world.network.bothWays(Network.STORAGE, primary.number, secondary.number);
    }

    private void updatePrimary(Participant p, Participant s) {
        boolean mirrors = p.copy.sync == Sync.REPLICATING || p.copy.sync == Sync.SYNCING;
        if (mirrors && (!linked(p, s) || s.node.frozen)) {
            stall(p);
        } else if (p.copy.sync == Sync.SYNCING && world.now() >= copiedAt && !p.copy.broken) {
            s.copy.data = new TreeSet<>(p.copy.data);
            p.copy.written = false;
            p.copy.setSync(Sync.REPLICATING, p.node.wall());
        }
        if (linked(p, s) && !s.node.frozen) {
            stalledSince = -1;
            p.copy.lost = false;
            p.copy.linkAliveAt = p.node.wall();
        }
    }

    private void stall(Participant p) {
        if (p.copy.held && p.copy.sync == Sync.REPLICATING) {
            // The primary notices the loss at a random time: at once after a TCP reset, or within a few seconds.
            p.copy.lost |= p.node.answers() && world.chance(0.2);
        } else if (stalledSince < 0) {
            stalledSince = world.now();
            // Assume the worst case, in which a TCP reset starts the primary's write hold at once.
            boolean holds = p.copy.timedHold && p.copy.sync == Sync.REPLICATING;
            stallEnds = world.now()
                    + (holds ? Timings.WRITE_HOLD.toMillis() : SHORTEST_STALL + world.randomInt(STALL_SPREAD));
        } else if (world.now() >= stallEnds) {
            stalledSince = -1;
            p.copy.link = "";
            p.copy.setSync(Sync.SOLO, p.node.wall());
        }
    }

    /** Disconnects the primary once its write hold is released. The replica detects that on its own. */
    void end(Participant p, Consumer<String> then) {
        p.copy.waiters++;
        awaitRelease(p, world.now() + VOTE_TIMEOUT, then);
    }

    private void awaitRelease(Participant p, long deadline, Consumer<String> then) {
        if (p.copy.held && world.now() < deadline) {
            p.node.later(50, () -> awaitRelease(p, deadline, then));
            return;
        }
        p.copy.waiters--;
        if (p.isPrimary() && !p.copy.held) {
            p.copy.link = "";
            p.copy.setSync(Sync.SOLO, p.node.wall());
        }
        then.accept(p.copy.held ? "no majority" : "");
    }

    void endAtOnce(Participant p, String link) {
        if (p.isPrimary() && p.copy.link.equals(link)) {
            world.log(p.name + " ends its link for a shutdown");
            p.copy.link = "";
            p.copy.setSync(Sync.SOLO, p.node.wall());
            p.copy.release();
            stalledSince = -1;
        }
    }

    void release(Participant p, String link, boolean discardable) {
        if (p.isPrimary() && p.copy.link.equals(link)) {
            if (p.copy.lost) {
                p.copy.link = "";
                p.copy.setSync(discardable ? Sync.LOST : Sync.SOLO, p.copy.linkAliveAt);
            }
            p.copy.release();
        }
    }

    // The adapter's part in the handshake. Each method returns an error, or an empty string.

    String open(Participant replica, MirrorMessage.OpenTarget request) {
        VolumeCopy copy = replica.copy;
        if (copy.broken || copy.role == Role.PRIMARY || copy.claim.outranks(request.claim())) {
            return "the replica cannot be opened";
        }
        Participant primary = group.on(request.from());
        if (copy.sync == Sync.SOLO
                && !primary.copy.data.containsAll(copy.data)
                && !primary.mayDiscard(request.claim())) {
            throw new World.Violation("I4", replica.name + " gives up diverged writes without an operator's consent");
        }
        boolean inUse = copy.role == Role.SECONDARY
                && copy.claim.equals(request.claim())
                && !copy.export.isEmpty()
                && (copy.link.isEmpty() || isConnected(primary, replica));
        if (!inUse) {
            close(replica);
            copy.peerComplete = false;
            copy.sync = copy.sync == Sync.CLEAN ? Sync.LOST : copy.sync;
            copy.role = Role.SECONDARY;
            copy.claim = request.claim();
            copy.offered = Claim.NONE;
            copy.export = world.freshId();
        }
        return "";
    }

    void distrust(Participant replica, boolean ahead) {
        group.restores.onDistrusted();
        if (ahead) {
            close(replica);
            replica.copy.setSync(Sync.SOLO, replica.node.wall());
            replica.copy.written = true;
        }
    }

    String dial(Participant primary, MirrorMessage.TargetOpened opened) {
        Participant replica = group.on(opened.from());
        if (!isStandalone(primary, opened.claim()) || !reaches(primary, replica, opened.target())) {
            return "no connection to the target";
        }
        primary.copy.connectingTo = opened.target().export();
        return "";
    }

    String begin(Participant replica, MirrorMessage.Begins request) {
        VolumeCopy copy = replica.copy;
        Participant primary = group.on(request.from());
        if (!copy.link.isEmpty()
                || !reaches(primary, replica, request.target())
                || !primary.copy.connectingTo.equals(copy.export)) {
            return "the primary is not connected";
        }
        group.restores.checkOverwrite(replica, primary, request.claim());
        copy.link = copy.export;
        copy.peer = primary.name;
        copy.written = false;
        copy.heard = world.now();
        copy.setSync(Sync.INCONSISTENT, replica.node.wall());
        return "";
    }

    String startResync(Participant primary, MirrorMessage.TargetOpened opened) {
        if (!isStandalone(primary, opened.claim()) || !reaches(primary, group.on(opened.from()), opened.target())) {
            return "the connection to the target was lost";
        }
        primary.copy.link = opened.target().export();
        primary.copy.peer = opened.from();
        primary.copy.claim = opened.claim();
        primary.copy.held = primary.copy.armed;
        primary.copy.setSync(Sync.SYNCING, primary.node.wall());
        stalledSince = -1;
        copiedAt = world.now() + 200 + world.randomInt(4_000);
        return "";
    }

    String confirm(Participant replica, Claim claim, String link) {
        VolumeCopy copy = replica.copy;
        if (!copy.claim.equals(claim) || !copy.link.equals(link) || !linked(other(replica), replica)) {
            return "the replica is not connected on this link";
        }
        if (copy.sync == Sync.INCONSISTENT) {
            copy.setSync(Sync.REPLICATING, replica.node.wall());
            copy.linkAliveAt = replica.node.wall();
        }
        return "";
    }

    void close(Participant replica) {
        VolumeCopy copy = replica.copy;
        if (copy.role == Role.SECONDARY) {
            if (copy.sync == Sync.REPLICATING) {
                copy.setSync(Sync.LOST, copy.linkAliveAt);
            }
            copy.role = Role.IDLE;
            copy.link = "";
            copy.export = "";
        }
    }

    private static boolean isStandalone(Participant primary, Claim claim) {
        VolumeCopy copy = primary.copy;
        return copy.role == Role.PRIMARY
                && copy.sync == Sync.SOLO
                && (copy.claim.equals(claim) || claim.outranks(copy.claim))
                && !copy.broken;
    }

    private boolean reaches(Participant primary, Participant replica, Target target) {
        return replica.copy.role == Role.SECONDARY
                && replica.copy.export.equals(target.export())
                && !replica.copy.broken
                && !replica.node.frozen
                && world.network.bothWays(Network.STORAGE, primary.number, replica.number);
    }

    private boolean isConnected(Participant primary, Participant replica) {
        return primary.node.power
                && !primary.faults.has(Fault.Kind.DAEMON)
                && (primary.copy.link.equals(replica.copy.link) || primary.copy.connectingTo.equals(replica.copy.link))
                && world.network.bothWays(Network.STORAGE, primary.number, replica.number);
    }

    /** Lets a secondary detect the loss of its primary at a random time within the replica timeout. */
    void examine(Participant s) {
        boolean awaitsPrimary = s.copy.link.isEmpty() && !s.copy.export.isEmpty();
        if (s.node.power && s.copy.role == Role.SECONDARY && !s.node.frozen && !awaitsPrimary) {
            boolean gone = s.copy.broken || !isConnected(other(s), s);
            if (!gone) {
                s.copy.linkAliveAt = s.node.wall();
                s.copy.heard = world.now();
            } else if (world.chance(0.2) || world.now() - s.copy.heard >= Timings.REPLICA_TIMEOUT.toMillis()) {
                if (s.copy.sync == Sync.REPLICATING) {
                    s.copy.setSync(Sync.LOST, s.copy.linkAliveAt);
                    s.copy.link = ""; // The adapter closes the export, also after a handover.
                }
                if (s.copy.offered.isNone()) {
                    close(s);
                }
            }
        }
    }

    /**
     * Whether a write to this primary could persist. False while writes are held after a link loss. Also false if the
     * copy is LOST and the interface is down.
     */
    boolean keepsWrites(Participant primary) {
        VolumeCopy copy = primary.copy;
        boolean holds = copy.held && copy.sync == Sync.REPLICATING && !linked(primary, other(primary));
        return !holds && (copy.sync != Sync.LOST || primary.isOpen());
    }

    /** Simulates a client's write and flush, and returns whether it is acknowledged. */
    boolean write(Participant participant, int record) {
        VolumeCopy mine = participant.copy;
        if (!group.hasVolume() || mine.broken || mine.role != Role.PRIMARY || !participant.isMounted()) {
            return false;
        }
        Participant s = other(participant);
        if (s.copy.broken && !s.faults.hasHungDisk() && !s.node.frozen && carriesRequests(participant, s)) {
            continueAfterReplicaError(participant);
        }
        boolean both = linked(participant, s) && !s.node.frozen;
        return switch (mine.sync) {
            case REPLICATING -> {
                if (both) {
                    mine.data.add(record);
                    s.copy.data.add(record);
                }
                yield both;
            }
            case SYNCING -> {
                if (both) {
                    mine.data.add(record);
                }
                yield both;
            }
            case SOLO, LOST -> {
                mine.data.add(record);
                mine.written = true;
                yield true;
            }
            default -> false;
        };
    }

    /** Neither engine holds writes when the replica answers one with an I/O error. */
    private void continueAfterReplicaError(Participant primary) {
        world.log(primary.name + " continues alone after a write error of its replica");
        if (primary.copy.sync == Sync.REPLICATING) {
            group.onReplicaError(primary);
        }
        primary.copy.link = "";
        primary.copy.setSync(Sync.SOLO, primary.node.wall());
        primary.copy.release();
        stalledSince = -1;
    }

    // --- plan steps

    /** Returns an error, or an empty string. */
    String promote(Participant participant, Claim claim) {
        VolumeCopy copy = participant.copy;
        if (copy.broken) {
            return "the replica cannot be read: input/output error";
        }
        if (world.rules.volumesGuarded()) {
            if (copy.claim.outranks(claim)) {
                return "the volume has seen claim " + copy.claim.tag();
            }
            if (copy.sync == Sync.INCONSISTENT) {
                return "the replica is inconsistent";
            }
        }
        copy.release();
        copy.peerComplete = false;
        copy.role = Role.PRIMARY;
        copy.claim = claim;
        copy.link = "";
        copy.export = "";
        copy.offered = Claim.NONE;
        copy.setSync(Sync.SOLO, participant.node.wall());
        return "";
    }

    /** Stops a primary. A clean stop while replicating leaves both replicas identical. */
    void demote(Participant participant, java.util.Map<String, String> before) {
        VolumeCopy copy = participant.copy;
        // Also demote a copy that was promoted but lost power before any write. A real mirror can do this too, because
        // its record of the state before the promotion survives a power cut.
        boolean unwritten = copy.sync == Sync.SOLO && !copy.written && !before.containsKey("served");
        boolean unused = copy.role == Role.IDLE && unwritten;
        if (copy.role != Role.PRIMARY && !unused) {
            return;
        }
        Participant s = other(participant);
        boolean cutOff = participant.faults.has(Fault.Kind.DISK) || participant.faults.has(Fault.Kind.DAEMON);
        participant.faults.onStopped();
        if (cutOff && copy.sync == Sync.REPLICATING) {
            copy.setSync(Sync.LOST, copy.linkAliveAt);
            copy.peerComplete = true;
        } else if (copy.sync == Sync.REPLICATING && linked(participant, s) && !s.node.frozen) {
            copy.setSync(Sync.CLEAN, participant.node.wall());
            if (s.copy.sync == Sync.REPLICATING) {
                s.copy.setSync(Sync.CLEAN, s.node.wall());
            }
            close(s);
        } else if (copy.sync == Sync.LOST || (copy.sync == Sync.REPLICATING && copy.held)) {
            copy.setSync(Sync.LOST, copy.linkAliveAt); // The replica has every acknowledged write.
        } else if (unwritten && before.containsKey("sync")) {
            Sync was = Sync.valueOf(before.getOrDefault("sync", "SOLO"));
            copy.sync = was == Sync.REPLICATING ? Sync.LOST : was;
            String since = before.getOrDefault("since", "");
            copy.since = since.isEmpty() ? copy.since : java.util.Optional.of(java.time.Instant.parse(since));
            copy.earlier = unused || Boolean.parseBoolean(before.get("earlier"));
        } else {
            copy.setSync(Sync.SOLO, participant.node.wall());
        }
        copy.release();
        copy.role = Role.IDLE;
        copy.link = "";
    }

    /**
     * Makes the source of a handover the secondary of the owner of {@code offer}. The mirror must have stopped cleanly,
     * so that both replicas are identical.
     */
    String offer(Participant giver, Claim offer) {
        boolean equal = giver.copy.sync == Sync.CLEAN || giver.copy.claim.equals(offer);
        if ((!equal || giver.faults.has(Fault.Kind.DISK)) && world.rules.volumesGuarded()) {
            return "the mirror did not end in order: it is " + giver.copy.sync;
        }
        giver.copy.offered = offer;
        giver.copy.claim = offer;
        giver.copy.role = Role.SECONDARY;
        return "";
    }

    /** Connects the receiver of a handover to the source, without a resync. */
    String connect(Participant receiver, Claim claim) {
        Participant giver = other(receiver);
        if (!giver.node.power
                || giver.node.frozen
                || giver.copy.broken
                || receiver.copy.broken
                || !giver.copy.offered.equals(claim)
                || !world.network.bothWays(Network.STORAGE, receiver.number, giver.number)) {
            return "no connection to the target";
        }
        String link = world.freshId();
        receiver.copy.link = link;
        giver.copy.link = link;
        receiver.copy.peer = giver.name;
        giver.copy.peer = receiver.name;
        receiver.copy.written = false;
        receiver.copy.held = receiver.copy.armed;
        receiver.copy.setSync(Sync.REPLICATING, receiver.node.wall());
        giver.copy.setSync(Sync.REPLICATING, giver.node.wall());
        stalledSince = -1;
        return "";
    }
}
