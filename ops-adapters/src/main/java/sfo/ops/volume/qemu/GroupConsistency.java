package sfo.ops.volume.qemu;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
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
    /** So long replicas that were lost within as much of one another wait for one another, before one of them is written over. */
    private static final Duration WAITS = Duration.ofMinutes(1);
    /** A primary that is back is heard within this. */
    private static final Duration HEARD = Duration.ofSeconds(3);

    private static final Duration SOON = Duration.ofSeconds(1);

    private static final Duration POLL = Duration.ofMillis(20);

    private final QemuVolumes sides;
    private final Exec exec;
    private final Map<QemuVolume, Waiting> waiting = new ConcurrentHashMap<>();

    /** Since when a replica was kept waiting, and when last. */
    private record Waiting(long since, long last) {}

    GroupConsistency(QemuVolumes sides, Exec exec) {
        this.sides = sides;
        this.exec = exec;
    }

    /**
     * Before a volume goes on alone: from one instant on, nothing more is sent to the replicas of the group's others, until each
     * link is made anew. To both its ends that is a cable that was pulled.
     *
     * @return whether it is so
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
            cuts.append("flush table " + table + "\n"); // it may be cut already
            cuts.append("add chain " + table + " out { type filter hook output priority 0; }\n");
            cuts.append("add rule " + table + " out " + (other.host().contains(":") ? "ip6" : "ip") + " daddr "
                    + other.host() + " tcp dport " + other.port() + " drop\n");
        }
        return cuts.toString();
    }

    /** Before a link is made anew, or when there will be none. One that stays cut says so by itself: it does not connect. */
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

    /** All of a script at once, or nothing; and soon, since clients wait. */
    private void nft(String script) throws HostException {
        exec.need(Call.within(SOON), List.of("nft", "-f", "-"), script);
    }

    private static String table(String group, String volume) {
        return "inet mirror_" + group + "/" + volume;
    }

    /**
     * Before a replica is written over: a set that was lost together stays as it is until the primaries of all are back; for a
     * minute, should one stay away.
     */
    void begin(QemuVolume replica, Call call) throws HostException {
        Optional<Instant> end = ask(replica, GroupConsistency::wholeUntil);
        Waiting before = waiting.remove(replica);
        long now = System.nanoTime();
        long since = before == null || now - before.last() > WAITS.toNanos() ? now : before.since();
        if (end.isEmpty() || now - since > WAITS.toNanos()) {
            return;
        }
        Instant asked = RecordStamps.now();
        for (QemuVolume other : sides.others(replica).toList()) {
            while (!ask(other, side -> isBack(side, end.get(), asked, call))) {
                if (System.nanoTime() - now > HEARD.toNanos()) {
                    waiting.put(replica, new Waiting(since, System.nanoTime()));
                    throw new HostException(
                            "volume " + replica.name + " is waiting up to " + WAITS.toSeconds()
                                    + " s for volume " + other.name
                                    + ", whose primary has not reconnected; a group's replicas must stay crash-consistent with each other");
                }
                LockSupport.parkNanos(POLL.toNanos());
            }
        }
    }

    private interface Question<T> {
        T of(QemuVolume side) throws HostException;
    }

    /** Never two at once: each may be asked by the other. */
    private <T> T ask(QemuVolume side, Question<T> question) throws HostException {
        List<T> answer = new ArrayList<>();
        sides.with(side.group, side.name, locked -> answer.add(question.of(locked)));
        return answer.get(0);
    }

    /** @param end of the replica that is to be written over */
    private static boolean isBack(QemuVolume other, Instant end, Instant asked, Call call) throws HostException {
        other.examine(call);
        boolean together = wholeUntil(other)
                .filter(its -> Duration.between(its, end).abs().compareTo(WAITS) < 0)
                .isPresent();
        return !together
                || (other.connected() && other.lastAlive(other.needRecord()).isAfter(asked));
    }

    /** Until when a replica has what its primary had; empty if it is not whole. */
    private static Optional<Instant> wholeUntil(QemuVolume side) throws HostException {
        return side.record()
                .filter(now -> now.role() == Role.SECONDARY)
                .filter(now -> now.sync() == Sync.REPLICATING || now.sync() == Sync.LOST)
                .map(now -> now.sync() == Sync.LOST ? now.since() : Instant.now());
    }
}
