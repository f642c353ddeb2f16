package sfo.ops.volume.qemu.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/**
 * Opens, blocks and ends a primary's link.
 *
 * @param others the group's other volumes
 */
public record QemuLink(
        Exec exec,
        RecordFile file,
        CoreDaemon core,
        MirrorJobs jobs,
        VoteHold vote,
        QemuObserver observer,
        Supplier<Stream<QemuObserver>> others) {
    private static final Logger LOG = LoggerFactory.getLogger(QemuLink.class);
    private static final Duration NFT_TIMEOUT = Duration.ofSeconds(1);

    void open(Volume volume, Target target, Call call) throws HostException {
        boolean held = vote.onNewLink();
        boolean block = volume.onLinkLoss() == Volume.LinkLoss.BLOCK;
        long wait = block || held ? CoreDaemon.FOREVER_SECONDS : Timings.WRITE_HOLD.toSeconds();
        mend();
        core.connectRemote(target, wait, call);
        core.boundSilence(file.volume);
    }

    /**
     * Stops the mirror. A time limit is needed with a write hold: if the link broke now, the last flush would wait
     * forever.
     */
    void drain(Volume volume, Call call) throws HostException {
        boolean bounded = volume.onLinkLoss() == Volume.LinkLoss.SOLO && !volume.mirrorsAsynchronously();
        try {
            jobs.endMirror(bounded ? Call.within(Timings.PRIMARY_TIMEOUT.plus(Timings.WRITE_HOLD)) : call);
        } catch (HostException e) {
            if (bounded) {
                end(call);
            }
            throw e;
        }
    }

    /** The connection is shut down first, because its requests would otherwise wait for its timeout. */
    void end(Call call) throws HostException {
        Optional<QemuObserver.Link> lost = observer.connection().filter(_ -> vote.isLost());
        try {
            if (lost.isPresent()) {
                Native.shutDown(lost.get().pid(), lost.get().tcp().fd());
            }
        } catch (IOException e) {
            observer.onBroken(String.valueOf(e.getMessage()));
        }
        vote.onLinkEnded();
        jobs.endJobs(call).ifPresent(why -> {
            LOG.warn("The mirror job of volume {} failed: {}", file, why);
            observer.onBroken(why);
        });
        core.dropRemote(call);
    }

    /**
     * Atomically blocks the links of the group's other volumes, before this one continues standalone. A write to one volume may
     * depend on an earlier write to another, as a database's tables depend on its log. Both ends see a blocked link as a network
     * failure.
     *
     * @return whether the links were blocked
     */
    boolean cutOthers() {
        List<Target> targets =
                others.get().flatMap(other -> other.replicatesTo().stream()).toList();
        try {
            if (!targets.isEmpty()) {
                cut(targets);
                others.get().forEach(QemuObserver::onCutByOther);
            }
            return true;
        } catch (HostException e) {
            LOG.warn("Cannot stop replication of the group's other volumes together with {}: {}", file, e.getMessage());
            return false;
        }
    }

    /** Blocks each link until it is mended. */
    void cut(List<Target> targets) throws HostException {
        StringBuilder cuts = new StringBuilder();
        for (Target other : targets) {
            String table = table(other.volume());
            cuts.append("add table " + table + "\n");
            // Flush the table, because it already has a rule if the link is blocked.
            cuts.append("flush table " + table + "\n");
            cuts.append("add chain " + table + " out { type filter hook output priority 0; }\n");
            cuts.append("add rule " + table + " out " + (other.host().contains(":") ? "ip6" : "ip") + " daddr "
                    + other.host() + " tcp dport " + other.port() + " drop\n");
        }
        nft(cuts.toString());
    }

    /**
     * Unblocks a link before it is created again or abandoned. A failure is only logged, because the next connection
     * attempt reveals it.
     */
    public void mend() {
        String table = table(file.volume);
        try {
            nft("add table " + table + "\ndelete table " + table + "\n");
        } catch (HostException e) {
            LOG.warn("Cannot determine whether the mirror link of {} is blocked: {}", file, e.getMessage());
        }
    }

    /** Applies an nft script atomically, with a short timeout because clients are waiting. */
    private void nft(String script) throws HostException {
        exec.need(Call.within(NFT_TIMEOUT), List.of("nft", "-f", "-"), script);
    }

    private String table(String volume) {
        return "inet mirror_" + file.group + "/" + volume;
    }
}
