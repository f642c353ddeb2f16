package sfo.ops.volume.qemu;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;

/**
 * Keeps a group's replicas crash-consistent with each other. A write to one volume may depend on an earlier write to
 * another, as a database's tables depend on its log. If one replica continued after another had stopped, it would refer
 * to data that the other never received.
 */
final class GroupConsistency {
    private static final Logger LOG = LoggerFactory.getLogger(GroupConsistency.class);
    /**
     * Replicas that lost their links within this interval of each other form a set. Before a replica in a set is
     * resynced, it waits at most this long for the primaries of the other replicas to return.
     */
    private static final Duration SET_WINDOW = Duration.ofMinutes(1);
    /** A primary that has returned responds within this time. */
    private static final Duration RESPONSE_WAIT = Duration.ofSeconds(3);

    private static final Duration NFT_TIMEOUT = Duration.ofSeconds(1);

    private static final Poll POLL = Poll.every(Duration.ofMillis(20));

    private final QemuVolumes sides;
    private final Exec exec;
    private final Map<QemuVolume, Waiting> waiting = new ConcurrentHashMap<>();

    /** When a replica's resync was first and last postponed. */
    private record Waiting(long since, long last) {}

    GroupConsistency(QemuVolumes sides, Exec exec) {
        this.sides = sides;
        this.exec = exec;
    }

    /**
     * Atomically blocks the links of the group's other volumes before the given volume continues standalone. Both ends
     * see a blocked link as a network failure. Each link stays blocked until it is created again.
     *
     * @return whether the links were blocked
     */
    boolean end(QemuVolume alone) {
        List<Target> others = sides.others(alone)
                .flatMap(side -> side.replicatesTo().stream())
                .toList();
        try {
            if (!others.isEmpty()) {
                nft(cuts(alone.group, others));
                sides.others(alone)
                        .filter(side -> side.replicatesTo().isPresent() && side.vote.isHeld())
                        .forEach(side -> {
                            side.vote.onCut();
                            sides.look(side);
                        });
            }
            return true;
        } catch (HostException e) {
            LOG.warn(
                    "Cannot stop replication of the group's other volumes together with {}/{}: {}",
                    alone.group,
                    alone.name,
                    e.getMessage());
            return false;
        }
    }

    /** Cuts the link of one volume until {@link #mend}. */
    void cut(QemuVolume side, Target replica) throws HostException {
        nft(cuts(side.group, List.of(replica)));
    }

    private static String cuts(String group, List<Target> others) {
        StringBuilder cuts = new StringBuilder();
        for (Target other : others) {
            String table = table(group, other.volume());
            cuts.append("add table " + table + "\n");
            // Flush the table, because it already has a rule if the link is blocked.
            cuts.append("flush table " + table + "\n");
            cuts.append("add chain " + table + " out { type filter hook output priority 0; }\n");
            cuts.append("add rule " + table + " out " + (other.host().contains(":") ? "ip6" : "ip") + " daddr "
                    + other.host() + " tcp dport " + other.port() + " drop\n");
        }
        return cuts.toString();
    }

    /**
     * Unblocks a link before it is created again or abandoned. A failure is only logged, because the next connection
     * attempt reveals it.
     */
    void mend(QemuVolume side) {
        String table = table(side.group, side.name);
        try {
            nft("add table " + table + "\ndelete table " + table + "\n");
        } catch (HostException e) {
            LOG.warn(
                    "Cannot determine whether the mirror link of {}/{} is blocked: {}",
                    side.group,
                    side.name,
                    e.getMessage());
        }
    }

    /** Applies an nft script atomically, with a short timeout because clients are waiting. */
    private void nft(String script) throws HostException {
        exec.need(Call.within(NFT_TIMEOUT), List.of("nft", "-f", "-"), script);
    }

    private static String table(String group, String volume) {
        return "inet mirror_" + group + "/" + volume;
    }

    /**
     * Called before a resync. Keeps a set of replicas that were lost together unchanged until all their primaries have
     * returned, for at most a minute.
     */
    void begin(QemuVolume replica, Call call) throws HostException {
        Optional<Instant> end = ask(replica, GroupConsistency::wholeUntil);
        Waiting before = waiting.remove(replica);
        long now = System.nanoTime();
        long since = before == null || now - before.last() > SET_WINDOW.toNanos() ? now : before.since();
        if (end.isEmpty() || now - since > SET_WINDOW.toNanos()) {
            return;
        }
        Instant asked = RecordStamps.now();
        for (QemuVolume other : sides.others(replica).toList()) {
            while (!ask(other, side -> isBack(side, end.get(), asked, call))) {
                if (System.nanoTime() - now > RESPONSE_WAIT.toNanos()) {
                    waiting.put(replica, new Waiting(since, System.nanoTime()));
                    throw new HostException(
                            "volume " + replica.name + " is waiting up to " + SET_WINDOW.toSeconds()
                                    + " s for volume " + other.name
                                    + ", whose primary has not reconnected; a group's replicas must stay crash-consistent with each other");
                }
                POLL.pause();
            }
        }
    }

    private interface Question<T> {
        T of(QemuVolume side) throws HostException;
    }

    /**
     * Queries a volume under its lock. Only one volume is locked at a time, because two volumes that query each other
     * could otherwise deadlock.
     */
    private <T> T ask(QemuVolume side, Question<T> question) throws HostException {
        List<T> answer = new ArrayList<>();
        sides.with(side.group, side.name, locked -> answer.add(question.of(locked)));
        return answer.get(0);
    }

    /**
     * Whether the resync can stop waiting for {@code other}: its primary has returned, or it is not in the same set of
     * lost replicas.
     *
     * @param end when the replica that is to be resynced lost its link
     */
    private static boolean isBack(QemuVolume other, Instant end, Instant asked, Call call) throws HostException {
        other.examine(call);
        boolean together = wholeUntil(other)
                .filter(its -> Duration.between(its, end).abs().compareTo(SET_WINDOW) < 0)
                .isPresent();
        return !together
                || (other.connected() && other.lastAlive(other.needRecord()).isAfter(asked));
    }

    /** The time up to which the replica has its primary's writes; empty if it is incomplete. */
    private static Optional<Instant> wholeUntil(QemuVolume side) throws HostException {
        return side.record()
                .filter(now -> now.role() == Role.SECONDARY)
                .filter(now -> now.sync() == Sync.REPLICATING || now.sync() == Sync.LOST)
                .map(now -> now.sync() == Sync.LOST ? now.since() : Instant.now());
    }
}
