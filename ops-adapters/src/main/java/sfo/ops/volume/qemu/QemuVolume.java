package sfo.ops.volume.qemu;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FailedRequests;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.qemu.link.LinkEvidence;
import sfo.ops.volume.qemu.link.RetryPause;
import sfo.ops.volume.qemu.link.StallWatch;
import sfo.ops.volume.qemu.link.VoteHold;
import sfo.ops.volume.qemu.link.WriteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.Decision;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/**
 * One volume of the built-in mirror on this appliance: its record and its daemons. Keeps the record in step with the
 * daemons' actual state. Unless noted otherwise, call the methods with {@link #lock} held.
 */
final class QemuVolume {
    private static final Logger LOG = LoggerFactory.getLogger(QemuVolume.class);
    private static final String BOOT = RecordStamps.boot();
    /** A healthy mirror gets a full examination once in this many probes. */
    private static final int PROBES_PER_EXAMINATION = 5;

    final ReentrantLock lock = new ReentrantLock();
    final String group;
    final String name;
    final StorageDaemon coreDaemon;
    final FrontEnd front;
    final FileSystemFreeze frozen;
    final CoreDaemon core;
    final WriteHold hold;
    final VoteHold vote;
    final ErrorHold errorHold;
    final MirrorJobs jobs;
    final FailedRequests failedRequests;
    final DiskErrors errors;
    final CleanShutdown cleanShutdown;
    final BackingProtection protection;
    final StallWatch stalls = new StallWatch();
    final RetryPause retries = new RetryPause();
    final LinkEvidence evidence = new LinkEvidence();

    final RecordFile file;
    private final Path folder;
    private final QemuMirror mirror;
    private final QemuVolumes sides;
    private volatile @Nullable Resync resync;
    private @Nullable SplitBrainCopy kept;
    private boolean linked;
    private boolean connected;
    private @Nullable Link link;
    /** Whether the core daemon has sent an event since the last examination. */
    private volatile boolean told = true;

    private volatile boolean waitsForReplica;
    private volatile Optional<DiskProbe> failedDisk = Optional.empty();
    private boolean exportChecked;
    private int looks;
    private volatile String detail = "";
    private String broke = "";

    /**
     * @param records the directory of the group's mirror records
     * @param folder the directory for sockets and pid files
     */
    QemuVolume(
            QemuMirror mirror,
            StorageNetwork network,
            String group,
            String name,
            Path records,
            Path folder,
            QemuVolumes sides) {
        Exec exec = mirror.exec();
        this.mirror = mirror;
        this.group = group;
        this.name = name;
        this.folder = folder;
        this.sides = sides;
        this.file = new RecordFile(group, name, records);
        this.errors = new DiskErrors(exec, file.sibling("disk-errors"));
        this.failedRequests = new FailedRequests(folder.resolve("core.log"));
        this.coreDaemon = new StorageDaemon(exec, folder, "core", e -> {
            failedRequests.onEvent(e);
            if (isNews(e)) {
                told = true;
                sides.look(this);
            }
        });
        this.front = new FrontEnd(exec, folder, network.kernelNbd(), e -> {
            if (e.isMissingNode()) {
                sides.look(this);
            }
        });
        Suspension freeze = new Suspension(exec, folder.resolve("frozen"));
        freeze.recover();
        this.frozen = new FileSystemFreeze(freeze, front::disk);
        this.errorHold = new ErrorHold(folder);
        this.hold = new WriteHold(folder.resolve("hold"));
        this.vote = new VoteHold(
                records.resolve(name + ".hold"), folder.resolve("held"), lock.newCondition(), () -> sides.tell(this));
        this.core = new CoreDaemon(coreDaemon, new DaemonKeys(network.keys(), folder));
        this.jobs = new MirrorJobs(coreDaemon, network.resyncLimit());
        this.cleanShutdown = new CleanShutdown(this, records);
        this.protection = new BackingProtection(exec, this, file);
    }

    /** The mirror's connection: a socket of the core daemon. */
    private record Link(long pid, Native.Tcp tcp) {
        String socket() {
            try {
                return Files.readSymbolicLink(Path.of("/proc/" + pid + "/fd/" + tcp.fd()))
                        .toString();
            } catch (IOException closedMeanwhile) {
                return "";
            }
        }
    }

    private static boolean isNews(JsonNode event) {
        return event.isMissingNode() || event.path("event").asText().startsWith("BLOCK_JOB_");
    }

    Path folder() {
        return folder;
    }

    Optional<MirrorRecord> record() throws HostException {
        return file.record();
    }

    MirrorRecord needRecord() throws HostException {
        return file.need();
    }

    /** Keeps the larger size, so that a definition from before the volume grew cannot truncate its file system. */
    Volume neverShrunk(Volume volume) throws HostException {
        return volume.withBytes(Math.max(volume.bytes(), needRecord().volume().bytes()));
    }

    /** What the rules know about this copy, as of the last examination. Sends no request to a daemon. */
    CopyFacts facts() throws HostException {
        MirrorRecord record = needRecord();
        return new CopyFacts(record, RecordStamps.now(), BOOT, lastAlive(record), coreDaemon.running(), connected);
    }

    Bitmaps bitmaps(Call call) throws HostException {
        return new Bitmaps(core.bitmaps(call));
    }

    /** Carries out a decision that does not begin a link. */
    void execute(Decision decision, Call call) throws HostException {
        new DecisionExecutor(mirror, this, decision, Mirror.OtherSide.EQUAL, call).run();
    }

    /** Stores the record durably. Call this before making the change that it describes. */
    void save(MirrorRecord next) throws HostException {
        MirrorRecord last = record().orElse(null);
        file.save(next);
        if (!next.session().equals(last == null ? "" : last.session())) {
            linked = false;
        }
        if (last == null || last.sync() != next.sync() || last.role() != next.role()) {
            sides.tell(this);
            updateErrorHold();
        }
    }

    void updateErrorHold() throws HostException {
        errorHold.update(
                record().filter(now -> now.role() == Role.PRIMARY
                                && now.sync() == Sync.REPLICATING
                                && !now.volume().mirrorsAsynchronously())
                        .isPresent(),
                System.nanoTime());
    }

    /** Restricts the export of a daemon that an earlier release started. */
    void checkAdoptedExport() throws HostException {
        if (!exportChecked && coreDaemon.running()) {
            core.sealUnrestrictedExport(Call.within(QemuMirror.TICK));
        }
        exportChecked = true;
    }

    void forget() throws HostException {
        errors.forget();
        file.forget();
    }

    /**
     * A cheaper {@link #examine} for a healthy mirror. Job changes and the daemon's exit arrive as events, so most
     * probes check only the connection.
     */
    void look(Call call) throws HostException {
        boolean well = record().filter(now -> now.sync() == Sync.REPLICATING).isPresent();
        if (well
                && !told
                && !vote.needsLook()
                && coreDaemon.isMonitored()
                && ++looks % PROBES_PER_EXAMINATION != 0
                && stillConnected()) {
            return;
        }
        told = false;
        try {
            examine(call);
        } catch (HostException | RuntimeException e) {
            told = true;
            throw e;
        }
    }

    /** Checks the last known connection, assuming that the daemon is running. */
    private boolean stillConnected() throws HostException {
        if (link == null) {
            return false;
        }
        try {
            Optional<Native.Tcp> tcp =
                    Native.boundSilence(link.pid(), link.tcp().fd(), Timings.PRIMARY_TIMEOUT);
            boolean sending = tcp.filter(socket -> socket.sinceSent().compareTo(Timings.PRIMARY_TIMEOUT) < 0)
                    .isPresent();
            if (needRecord().role() == Role.PRIMARY && (sending || stalls.isWaiting())) {
                // Force a full examination, because this check cannot detect a stalled replica.
                return false;
            }
            Optional<Duration> silence = tcp.flatMap(Native.Tcp::silence);
            if (silence.isPresent()) {
                alive(Instant.now().minus(silence.get()));
            }
            return hears(silence);
        } catch (IOException e) {
            return false; // The full examination reports the cause.
        }
    }

    private static boolean hears(Optional<Duration> silence) {
        return silence.filter(s -> s.compareTo(Timings.REPLICA_TIMEOUT) < 0).isPresent();
    }

    /** Updates the record from the current state of the daemons and their connections. */
    void examine(Call call) throws HostException {
        MirrorRecord now = record().orElse(null);
        if (now == null) {
            return;
        }
        Optional<Duration> silence = silence();
        connected = silence.isPresent();
        if (silence.isPresent()) {
            alive(Instant.now().minus(silence.get()));
        }
        if (now.role() == Role.SECONDARY) {
            execute(SecondaryRules.observe(facts(), hears(silence), linked), call);
        } else if (now.role() == Role.PRIMARY && coreDaemon.running()) {
            boolean blocked = handleStall(now, call);
            examinePrimary(silence.isPresent() && !blocked, call);
            waitsForReplica =
                    needRecord().sync() != Sync.SOLO && (!hears(silence) || stalls.isWaiting() || vote.isLost());
        } else if (now.role() == Role.PRIMARY) {
            evidence.onStopped(System.nanoTime());
        }
    }

    /** Whether writes are waiting for the replica. May be called on any thread. */
    boolean waitsForReplica() {
        return waitsForReplica;
    }

    /** Notes whether the link is established, without the lock and without asking the daemon. */
    void noteLink() throws HostException {
        OptionalLong pid = coreDaemon.pid();
        try {
            if (pid.isPresent()
                    && Native.boundSilence(pid.getAsLong(), Timings.PRIMARY_TIMEOUT).stream()
                            .anyMatch(socket -> socket.silence().isPresent())) {
                evidence.onLinkSeen(System.nanoTime());
            }
        } catch (IOException e) {
            if (coreDaemon.running()) {
                throw new HostException("cannot inspect the link of volume " + name + ": " + e.getMessage(), e);
            }
        }
    }

    /**
     * The disk whose failure caused the volume to be cut off; empty once the disk responds again. May be called on any
     * thread.
     */
    Optional<DiskProbe> failedDisk() {
        return failedDisk;
    }

    void failedDisk(Optional<DiskProbe> disk) {
        failedDisk = disk;
    }

    /**
     * Cuts the link to a stalled replica. The link then times out like any other broken link, so the replica records
     * the loss before a write is acknowledged without it.
     *
     * @return true if the link is not cut because the policy BLOCK keeps the writes waiting
     */
    private boolean handleStall(MirrorRecord now, Call call) throws HostException {
        if (link == null || now.target().isEmpty()) {
            return false;
        }
        boolean waiting =
                link.tcp().unanswered() || (!now.volume().mirrorsAsynchronously() && jobs.hasPendingWrites(call));
        if (!stalls.sample(link.socket(), link.tcp().transferred(), waiting, System.nanoTime())) {
            return false;
        }
        if (now.volume().onLinkLoss() == Volume.LinkLoss.BLOCK
                && (now.sync() == Sync.REPLICATING || now.sync() == Sync.BLOCKED)) {
            return true;
        }
        sides.instant().cut(this, now.target().get());
        if (vote.isHeld()) {
            vote.onCut();
        }
        return false;
    }

    private void examinePrimary(boolean up, Call call) throws HostException {
        if (resyncing()) {
            if (up) {
                return;
            }
            // Stop the resync, which could otherwise wait days for the link to return.
            stopResync(call);
        }
        Job job = jobs.mirror(call);
        CopyFacts facts = facts();
        if (facts.mirrors()) {
            retries.reset();
        } else if (facts.record().sync() == Sync.SYNCING) {
            jobs.pace(job, call);
        }
        boolean voted = vote.isHeld();
        boolean timed = hold.lasts(!voted && PrimaryRules.holdsWrites(facts, up, job), System.nanoTime());
        PrimaryRules.LinkFacts seen = new PrimaryRules.LinkFacts(
                up,
                voted && up && facts.mirrors() && isUnanswered(),
                job,
                voted ? PrimaryRules.Hold.VOTE : timed ? PrimaryRules.Hold.TIMED : PrimaryRules.Hold.NONE,
                PrimaryRules.needsBitmaps(facts, job) ? bitmaps(call) : Bitmaps.UNKNOWN);
        execute(PrimaryRules.observe(facts, seen), call);
    }

    /**
     * Whether the replica has left data unanswered for longer than {@link Timings#SUSPICION}. The replica vote makes it
     * safe to give up on a replica before the connection times out.
     */
    private boolean isUnanswered() {
        Duration silence = Optional.ofNullable(link)
                .map(Link::tcp)
                .filter(Native.Tcp::unanswered)
                .flatMap(Native.Tcp::silence)
                .orElse(Duration.ZERO);
        Duration left = Timings.SUSPICION.minus(silence);
        if (!left.isNegative() && left.compareTo(QemuMirror.TICK) < 0) {
            sides.lookAfter(this, left.plusMillis(20));
        }
        return left.isNegative();
    }

    /** Ends the link. The connection is shut down first, because its requests would otherwise wait for its timeout. */
    void endLink(Call call) throws HostException {
        if (link != null && vote.isLost()) {
            try {
                Native.shutDown(link.pid(), link.tcp().fd());
            } catch (IOException e) {
                broke = String.valueOf(e.getMessage());
            }
        }
        vote.onLinkEnded();
        jobs.endJobs(call).ifPresent(why -> {
            LOG.warn("The mirror job of volume {}/{} failed: {}", group, name, why);
            broke = why;
        });
        core.dropRemote(call);
    }

    /** Blocks the group's other links. If this returns true, the volume may acknowledge writes without its replica. */
    boolean goesAlone() {
        return sides.instant().end(this);
    }

    /** The current mirror target, if this primary is allowed to continue without it. May be called on any thread. */
    Optional<Target> replicatesTo() {
        try {
            return record().filter(now -> now.role() == Role.PRIMARY
                            && now.sync() == Sync.REPLICATING
                            && now.volume().onLinkLoss() == Volume.LinkLoss.SOLO
                            && coreDaemon.running())
                    .flatMap(MirrorRecord::target);
        } catch (HostException unreadable) {
            return Optional.empty(); // The next examination reports the cause.
        }
    }

    /** How long the mirror's connection has been silent; empty if there is none. Also sets its TCP timeout. */
    private Optional<Duration> silence() throws HostException {
        link = null;
        OptionalLong pid = coreDaemon.pid();
        if (pid.isEmpty()) {
            return Optional.empty();
        }
        try {
            Duration least = null;
            for (Native.Tcp socket : Native.boundSilence(pid.getAsLong(), Timings.PRIMARY_TIMEOUT)) {
                Duration silence = socket.silence().orElse(null);
                if (silence != null && (least == null || silence.compareTo(least) < 0)) {
                    least = silence;
                    link = new Link(pid.getAsLong(), socket);
                }
            }
            return Optional.ofNullable(least);
        } catch (IOException e) {
            if (coreDaemon.running()) {
                throw new HostException(
                        "cannot inspect the connections of process " + pid.getAsLong() + ": " + e.getMessage(), e);
            }
            return Optional.empty();
        }
    }

    /** Whether the last probe found the link alive. */
    boolean connected() {
        return connected;
    }

    void alive(Instant when) throws HostException {
        linked = true;
        evidence.onLinkSeen(System.nanoTime());
        file.alive(when);
    }

    /** When the link was last seen alive. The replicas may differ from then on. */
    Instant lastAlive(MirrorRecord now) {
        return file.lastAlive(now);
    }

    void startResync(Resync next) {
        resync = next;
        next.start();
    }

    /** Ends a resync that is under way; the secondary stays inconsistent. */
    void stopResync(Call call) throws HostException {
        Resync current = resync;
        if (current != null) {
            current.stop(call);
            resync = null;
        }
    }

    boolean resyncing() {
        return resync != null && resync.underWay();
    }

    /**
     * The progress in state SYNCING. Reports the comparison or delta copy if either is running, and otherwise the full
     * copy.
     */
    Optional<ResyncProgress> resyncProgress(Call call) throws HostException {
        return resync != null && resync.underWay() ? Optional.of(resync.progress()) : jobs.mirrorProgress(call);
    }

    /** The split-brain copy in progress, if any. */
    @Nullable
    SplitBrainCopy kept() {
        return kept;
    }

    void kept(@Nullable SplitBrainCopy next) {
        if (kept != null) {
            kept.stop();
        }
        kept = next;
    }

    /** A description of the most recent problem. */
    String detail() {
        if (detail.isEmpty() && stalls.stalledRecently(System.nanoTime())) {
            return "the replica recently stopped completing writes; check its disk and the path MTU";
        }
        return !detail.isEmpty() ? detail : broke;
    }

    void detail(String text) {
        detail = text;
    }

    /** The number of bytes that the replica may lack; 0 if unknown. */
    long behind(Call call) throws HostException {
        Map<String, Long> bitmaps = core.bitmaps(call);
        Long orderly = bitmaps.get(Bitmaps.ORDERLY);
        return orderly != null
                ? orderly
                : bitmaps.values().stream().mapToLong(Long::longValue).max().orElse(0);
    }

    /**
     * Stops the front end.
     *
     * @throws HostException naming the mount point, if the volume is still mounted
     */
    void takeDown(Call call) throws HostException {
        List<Mounts.Mount> mounts = Mounts.of(front.disk());
        if (!mounts.isEmpty()) {
            throw new HostException(
                    "volume " + name + " is still mounted at " + mounts.get(0).point() + "; unmount it first: umount "
                            + mounts.get(0).point());
        }
        front.end(call);
    }

    /** Removes sockets, logs and pid files. */
    void clear() throws IOException {
        if (Files.isDirectory(folder)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
                for (Path file : files) {
                    Files.delete(file);
                }
            }
            Files.delete(folder);
        }
    }

    /** Disconnects from the daemons, which keep running. */
    void release() {
        Resync current = resync;
        if (current != null) {
            current.abandon();
        }
        kept(null);
        coreDaemon.disconnect();
        front.daemon.disconnect();
    }
}
