package sfo.ops.volume.qemu.facts;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.IoCounters;
import sfo.ops.exec.Native;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Gathers the facts of one volume and its link. Unless noted otherwise, call with the volume locked. */
public final class QemuObserver {
    /** The interval between probes. */
    public static final Duration TICK = Duration.ofSeconds(1);

    /** A healthy mirror gets a full examination once in this many probes. */
    private static final int PROBES_PER_EXAMINATION = 5;

    private static final String BOOT = RecordStamps.boot();

    /** The mirror's connection: a socket of the core daemon. */
    public record Link(long pid, Native.Tcp tcp) {
        String socket() {
            return ProcFs.target(Path.of("/proc/" + pid + "/fd/" + tcp.fd())).toString();
        }
    }

    private final RecordFile file;
    private final CoreDaemon core;
    private final MirrorJobs jobs;
    private final VoteHold vote;
    private final StallWatch stalls;
    private final WriteHold hold;
    private final Consumer<Duration> lookAfter;

    private @Nullable Link link;
    private int looks;
    private boolean linked;
    private boolean connected;
    private volatile boolean waitsForReplica;
    private volatile String detail = "";
    private String broke = "";

    public QemuObserver(
            RecordFile file,
            CoreDaemon core,
            MirrorJobs jobs,
            VoteHold vote,
            StallWatch stalls,
            WriteHold hold,
            Consumer<Duration> lookAfter) {
        this.file = file;
        this.core = core;
        this.jobs = jobs;
        this.vote = vote;
        this.stalls = stalls;
        this.hold = hold;
        this.lookAfter = lookAfter;
    }

    /** What the rules know about this copy, as of the last examination. Sends no request to a daemon. */
    public CopyFacts facts() throws HostException {
        MirrorRecord record = file.need();
        return new CopyFacts(record, RecordStamps.now(), BOOT, file.lastAlive(record), core.running(), connected);
    }

    /** The daemon's I/O so far. The counters of the disk below a backing file would include its other users. */
    public long progress() {
        return core.pid().stream().map(IoCounters::ofProcess).sum();
    }

    /**
     * Whether a probe may skip the full examination. Job changes and the daemon's exit arrive as events, so most probes of a
     * healthy mirror check only the last known connection.
     */
    public boolean seemsHealthy() throws HostException {
        if (file.record().filter(now -> now.sync() == Sync.REPLICATING).isEmpty()
                || vote.needsLook()
                || !core.isMonitored()
                || ++looks % PROBES_PER_EXAMINATION == 0
                || link == null) {
            return false;
        }
        try {
            Optional<Native.Tcp> tcp =
                    Native.boundSilence(link.pid(), link.tcp().fd(), Timings.PRIMARY_TIMEOUT);
            boolean sending = tcp.filter(socket -> socket.sinceSent().compareTo(Timings.PRIMARY_TIMEOUT) < 0)
                    .isPresent();
            if (file.need().role() == Role.PRIMARY && (sending || stalls.isWaiting())) {
                // Force a full examination, because this check cannot detect a stalled replica.
                return false;
            }
            return hears(tcp.flatMap(Native.Tcp::silence));
        } catch (IOException e) {
            return false; // The full examination reports the cause.
        }
    }

    /** Notes when the peer was last heard, and returns whether that was recently. */
    private boolean hears(Optional<Duration> silence) throws HostException {
        if (silence.isPresent()) {
            alive(Instant.now().minus(silence.get()));
        }
        return silence.filter(s -> s.compareTo(Timings.REPLICA_TIMEOUT) < 0).isPresent();
    }

    /** Whether writes are waiting for the replica. May be called on any thread. */
    public boolean waitsForReplica() {
        return waitsForReplica;
    }

    /** Notes whether the link is established, without the lock and without asking the daemon. */
    public void noteLink() throws HostException {
        if (findLink().isPresent()) {
            hold.onLinkSeen(System.nanoTime());
        }
    }

    /**
     * Whether the replica has left data unanswered for longer than {@link Timings#SUSPICION}. The replica vote makes it
     * safe to give up on a replica before the connection times out.
     */
    public boolean isUnanswered() {
        Duration silence = connection()
                .map(Link::tcp)
                .filter(Native.Tcp::unanswered)
                .flatMap(Native.Tcp::silence)
                .orElse(Duration.ZERO);
        Duration left = Timings.SUSPICION.minus(silence);
        if (!left.isNegative() && left.compareTo(TICK) < 0) {
            lookAfter.accept(left.plusMillis(20));
        }
        return left.isNegative();
    }

    /** The current mirror target, if this primary is allowed to continue without it. May be called on any thread. */
    public Optional<Target> replicatesTo() {
        try {
            return file.record()
                    .filter(now -> now.role() == Role.PRIMARY
                            && now.sync() == Sync.REPLICATING
                            && now.volume().onLinkLoss() == Volume.LinkLoss.SOLO
                            && core.running())
                    .flatMap(MirrorRecord::target);
        } catch (HostException unreadable) {
            return Optional.empty(); // The next examination reports the cause.
        }
    }

    /** The daemon's connection that has been silent for the shortest time. Also sets the TCP timeouts. */
    private Optional<Link> findLink() throws HostException {
        OptionalLong pid = core.pid();
        if (pid.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Native.boundSilence(pid.getAsLong(), Timings.PRIMARY_TIMEOUT).stream()
                    .filter(socket -> socket.silence().isPresent())
                    .min(Comparator.comparing(socket -> socket.silence().orElseThrow()))
                    .map(socket -> new Link(pid.getAsLong(), socket));
        } catch (IOException e) {
            if (core.running()) {
                throw new HostException("cannot inspect the link of volume " + file.volume + ": " + e.getMessage(), e);
            }
            return Optional.empty();
        }
    }

    /** Whether the last probe found the link alive. */
    public boolean connected() {
        return connected;
    }

    public void alive(Instant when) throws HostException {
        linked = true;
        hold.onLinkSeen(System.nanoTime());
        file.alive(when);
    }

    /** A description of the most recent problem. */
    public String detail() {
        if (detail.isEmpty() && stalls.stalledRecently(System.nanoTime())) {
            return "the replica recently stopped completing writes; check its disk and the path MTU";
        }
        return !detail.isEmpty() ? detail : broke;
    }

    public void detail(String text) {
        detail = text;
    }

    /** Probes the connection. Returns whether the peer has been heard recently. */
    public boolean probe() throws HostException {
        link = null; // It stays unknown if the search fails.
        link = findLink().orElse(null);
        Optional<Duration> silence = connection().flatMap(found -> found.tcp().silence());
        connected = silence.isPresent();
        return hears(silence);
    }

    /** Whether a connection has been seen in this session. */
    public boolean everLinked() {
        return linked;
    }

    public void onNewSession() {
        linked = false;
    }

    /** Takes a sample of a primary's connection. */
    public boolean isStalled(MirrorRecord now, Call call) throws HostException {
        if (link == null || now.target().isEmpty()) {
            return false;
        }
        boolean waiting =
                link.tcp().unanswered() || (!now.volume().mirrorsAsynchronously() && jobs.hasPendingWrites(call));
        return stalls.sample(link.socket(), link.tcp().transferred(), waiting, System.nanoTime());
    }

    public void onPrimaryExamined(boolean hears) throws HostException {
        waitsForReplica = file.need().sync() != Sync.SOLO && (!hears || stalls.isWaiting() || vote.isLost());
    }

    /** The connection that the last probe found. */
    public Optional<Link> connection() {
        return Optional.ofNullable(link);
    }

    public void onBroken(String why) {
        broke = why;
    }

    /** Called on another volume's thread, when that volume has blocked this one's link. */
    public void onCutByOther() {
        if (replicatesTo().isPresent() && vote.isHeld()) {
            vote.onCut();
            lookAfter.accept(Duration.ZERO);
        }
    }
}
