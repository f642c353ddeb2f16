package sfo.ops.volume.qemu;

import java.util.concurrent.atomic.AtomicBoolean;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.LinkEvidence;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.RetryPause;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.facts.WriteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** Keeps one volume's record in step with its daemons. Call with the volume locked. */
final class QemuInspection {
    /** A healthy mirror gets a full examination once in this many probes. */
    private static final int PROBES_PER_EXAMINATION = 5;

    private final RecordFile file;
    private final AtomicBoolean told;
    private final CoreDaemon core;
    private final MirrorJobs jobs;
    private final VoteHold vote;
    private final WriteHold hold;
    private final RetryPause retries;
    private final LinkEvidence evidence;
    private final QemuObserver observer;
    private final QemuHost host;

    private int looks;

    /** @param told whether the core daemon has sent an event since the last examination */
    QemuInspection(
            RecordFile file,
            AtomicBoolean told,
            CoreDaemon core,
            MirrorJobs jobs,
            VoteHold vote,
            WriteHold hold,
            RetryPause retries,
            LinkEvidence evidence,
            QemuObserver observer,
            QemuHost host) {
        this.file = file;
        this.told = told;
        this.core = core;
        this.jobs = jobs;
        this.vote = vote;
        this.hold = hold;
        this.retries = retries;
        this.evidence = evidence;
        this.observer = observer;
        this.host = host;
    }

    /**
     * A cheaper {@link #examine} for a healthy mirror. Job changes and the daemon's exit arrive as events, so most
     * probes check only the connection.
     */
    void look(Call call) throws HostException {
        boolean well =
                file.record().filter(now -> now.sync() == Sync.REPLICATING).isPresent();
        if (well
                && !told.get()
                && !vote.needsLook()
                && core.isMonitored()
                && ++looks % PROBES_PER_EXAMINATION != 0
                && observer.stillConnected()) {
            return;
        }
        told.set(false);
        try {
            examine(call);
        } catch (HostException | RuntimeException e) {
            told.set(true);
            throw e;
        }
    }

    /** Updates the record from the current state of the daemons and their connections. */
    void examine(Call call) throws HostException {
        MirrorRecord now = file.record().orElse(null);
        if (now == null) {
            return;
        }
        boolean hears = observer.probe();
        if (now.role() == Role.SECONDARY) {
            host.execute(SecondaryRules.observe(observer.facts(), hears, observer.everLinked()), call);
        } else if (now.role() == Role.PRIMARY && core.running()) {
            boolean blocked = false;
            if (observer.isStalled(now, call)) {
                Decision<Command> stall = PrimaryRules.onStall(observer.facts());
                host.execute(stall, call);
                blocked = !stall.hasCommands();
            }
            examinePrimary(observer.connected() && !blocked, call);
            observer.onPrimaryExamined(hears);
        } else if (now.role() == Role.PRIMARY) {
            evidence.onStopped(System.nanoTime());
        }
    }

    private void examinePrimary(boolean up, Call call) throws HostException {
        if (host.isResyncing()) {
            if (up) {
                return;
            }
            host.execute(ResyncRules.stop(observer.facts()), call);
        }
        Job job = jobs.mirror(call);
        CopyFacts facts = observer.facts();
        if (facts.mirrors()) {
            retries.reset();
        } else if (facts.record().sync() == Sync.SYNCING) {
            jobs.pace(job, call);
        }
        boolean voted = vote.isHeld();
        boolean timed = hold.lasts(!voted && PrimaryRules.holdsWrites(facts, up, job), System.nanoTime());
        PrimaryRules.LinkFacts seen = new PrimaryRules.LinkFacts(
                up,
                voted && up && facts.mirrors() && observer.isUnanswered(),
                job,
                voted ? PrimaryRules.Hold.VOTE : timed ? PrimaryRules.Hold.TIMED : PrimaryRules.Hold.NONE,
                PrimaryRules.needsBitmaps(facts, job) ? observer.bitmaps(call) : Bitmaps.UNKNOWN);
        host.execute(PrimaryRules.observe(facts, seen), call);
    }
}
