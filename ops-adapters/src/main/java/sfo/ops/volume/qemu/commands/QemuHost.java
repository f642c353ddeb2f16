package sfo.ops.volume.qemu.commands;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.SplitBrainCopies;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.StallWatch;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Volume;

/** Runs the rules' decisions on the real host. */
public record QemuHost(
        Exec exec,
        VolumeLock lock,
        CoreDaemon core,
        MirrorJobs jobs,
        FrontEnd front,
        FileSystemFreeze frozen,
        VoteHold vote,
        StallWatch stalls,
        QemuDisk local,
        QemuObserver observer,
        Records records,
        BackingProtection protection,
        QemuLink link,
        QemuDaemons daemons,
        Function<Volume, OlderCopy> older,
        SplitBrainCopies copies,
        AtomicReference<Optional<Resync>> lastResync) {
    private static final Logger LOG = LoggerFactory.getLogger(QemuHost.class);

    public void execute(Decision<Command> decision, Call call) throws HostException {
        execute(decision, decision.record().volume(), Mirror.OtherSide.EQUAL, call);
    }

    /**
     * @param volume the definition for the commands
     * @param replica answers the primary's requests when a link begins
     */
    public void execute(Decision<Command> decision, Volume volume, Mirror.OtherSide replica, Call call)
            throws HostException {
        try {
            records.execute(decision, command -> run(command, decision.record(), volume, replica, call));
        } catch (Postponed e) {
            LOG.debug("Volume {} keeps waiting for its replica", volume.name());
        }
    }

    private static final class Postponed extends HostException {
        private static final long serialVersionUID = 1L;

        Postponed() {
            super("the other links cannot be blocked");
        }
    }

    /** @param goal the record that the decision leaves */
    private void run(Command command, MirrorRecord goal, Volume volume, Mirror.OtherSide replica, Call call)
            throws HostException {
        switch (command.kind()) {
            case SAVE_SPLIT_BRAIN_COPY -> saveSplitBrainCopy(volume, call);
            case OPEN_EXPORT -> daemons.openExport(volume, command.argument(), call);
            case CLOSE_EXPORT -> daemons.stopExport(call);
            case FORGET_OUTSIDE_CHANGES -> protection.forgetChanges();
            case FORGET_FRONT_END -> front.forget(call);
            case STOP_OUTDATED_DAEMON -> daemons.stopOutdatedDaemon(call);
            case RESUME_TRACKING -> daemons.resumeTracking(volume, command.argument(), call);
            case SERVE -> daemons.serve(volume, call);
            case STOP_SERVING -> core.stopExport(call);
            case START_DAEMON -> daemons.startCore(volume, call);
            case RESTART_FROZEN ->
                frozen.during(call, () -> {
                    core.stopExport(call);
                    daemons.serve(volume, call);
                    return volume;
                });
            case STOP_FRONT_END -> daemons.takeDown(call);
            case ABORT_FRONT_END -> front.abort(call);
            case STOP_DAEMONS -> daemons.end(call);
            case RESTART_AS_REPLICA -> daemons.restartAsReplica(call);
            case CUT_LINK -> link.cut(List.of(goal.target().orElseThrow()));
            case CUT_OTHER_LINKS -> link.cutOthers();
            case CUT_OTHER_LINKS_OR_WAIT -> {
                if (!link.cutOthers()) {
                    throw new Postponed();
                }
            }
            case CONNECT -> link.open(volume, goal.target().orElseThrow(), call);
            case ASK_REPLICA -> askReplica(replica, call);
            case DRAIN_MIRROR -> link.drain(volume, call);
            case CANCEL_JOBS -> jobs.endJobs(call);
            case END_LINK -> link.end(call);
            case REPORT_CUT -> {
                if (vote.isHeld()) {
                    vote.onCut();
                }
            }
            case REPORT_LINK_DOWN -> vote.onLink(true);
            case REPORT_LINK_UP -> vote.onLink(false);
            case RELEASE_VOTE_HOLD -> vote.release();
            case ADD_BITMAP -> core.addBitmap(command.argument(), call);
            case DROP_BITMAP -> core.dropBitmap(command.argument(), call);
            case COPY_BITMAP -> core.copyBitmap(command.argument(), Bitmaps.DIFFERENT, call);
            case START_MIRROR -> jobs.startMirror(false, volume.mode(), call);
            case START_FULL_COPY -> jobs.startMirror(true, volume.mode(), call);
            case START_DELTA -> startResync(goal, replica, false);
            case START_COMPARISON -> startResync(goal, replica, true);
            case STOP_RESYNC -> stopResync(call);
            case COUNT_FAILURE -> stalls.onResyncFailed(System.nanoTime());
            case KEEP_OLDER_COPY -> older.apply(volume).begin(true, call);
            case RESUME_OLDER_COPY -> older.apply(volume).begin(false, call);
            case DROP_OLDER_COPY -> older.apply(volume).drop(call);
            case RESTORE_OLDER_COPY -> older.apply(volume).restore(call);
        }
    }

    private void askReplica(Mirror.OtherSide replica, Call call) throws HostException {
        try {
            replica.begins();
        } catch (HostException e) {
            core.dropRemote(call);
            throw e;
        }
    }

    private void saveSplitBrainCopy(Volume volume, Call call) throws HostException {
        MirrorRecord before = observer.facts().record().of(volume);
        Backing backing = local.backing(volume);
        copies.need(before, () -> SplitBrainCopy.begin(exec, backing, local.keptFolder(volume), before, call), call);
    }

    private void startResync(MirrorRecord begun, Mirror.OtherSide replica, boolean compares) {
        var resync = new Resync(core, jobs, frozen, lock, local, observer, this::execute, begun, replica, compares);
        lastResync.set(Optional.of(resync));
        resync.start();
    }

    /** The replica stays inconsistent. */
    private void stopResync(Call call) throws HostException {
        Optional<Resync> last = lastResync.get();
        if (last.isPresent()) {
            last.get().stop(call);
            lastResync.set(Optional.empty());
        }
    }

    private Optional<Resync> runningResync() {
        return lastResync.get().filter(Resync::underWay);
    }

    public boolean isResyncing() {
        return runningResync().isPresent();
    }

    /** The progress in state SYNCING: that of the comparison or delta if either is running, and otherwise of the full copy. */
    public Optional<ResyncProgress> resyncProgress(Call call) throws HostException {
        Optional<ResyncProgress> own = runningResync().map(Resync::progress);
        return own.isPresent() ? own : jobs.mirrorProgress(call);
    }

    public boolean hasOlderCopy(Volume volume, Call call) throws HostException {
        return older.apply(volume).exists(call);
    }

    public Optional<String> splitBrainProgress() {
        return copies.progress();
    }

    /** Ends this agent's background work. The daemons and their jobs keep running. Needs no lock. */
    public void release() {
        runningResync().ifPresent(Resync::abandon);
        copies.stop();
    }
}
