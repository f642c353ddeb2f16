package sfo.ops.volume.qemu.commands;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.SplitBrainCopies;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.BackingGuard;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.StallWatch;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.facts.WriteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Volume;

/**
 * Carries out the commands about one volume's role and link on the real host.
 *
 * @param address this appliance's address in the storage network
 */
public record QemuHost(
        String address,
        Exec exec,
        VolumeLock lock,
        RecordFile file,
        Path folder,
        CoreDaemon core,
        MirrorJobs jobs,
        FrontEnd front,
        FileSystemFreeze frozen,
        ErrorHold errorHold,
        WriteHold hold,
        VoteHold vote,
        StallWatch stalls,
        QemuDisk local,
        QemuObserver observer,
        Records records,
        BackingProtection protection,
        QemuLink link,
        Function<Volume, OlderCopy> older,
        SplitBrainCopies copies,
        AtomicReference<Optional<Resync>> lastResync) {
    private static final Logger LOG = LoggerFactory.getLogger(QemuHost.class);

    /** A Unix socket's path is limited to 108 bytes, including the terminator. */
    private static final int LONGEST_SOCKET = 107;

    /** A daemon that takes longer than this to close its export is considered hung. */
    private static final Duration STOP = Duration.ofSeconds(1);

    /**
     * The longer limit during a resync, when the disk is busy and killing the daemon would lose the {@link OlderCopy}.
     */
    private static final Duration STOP_DURING_RESYNC = Duration.ofSeconds(10);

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
            case OPEN_EXPORT -> openExport(volume, command.argument(), call);
            case CLOSE_EXPORT -> stopExport(call);
            case FORGET_OUTSIDE_CHANGES -> protection.forgetChanges();
            case FORGET_FRONT_END -> front.forget(call);
            case STOP_OUTDATED_DAEMON -> stopOutdatedDaemon(call);
            case RESUME_TRACKING -> resumeTracking(volume, command.argument(), call);
            case SERVE -> serve(volume, call);
            case STOP_SERVING -> core.stopExport(call);
            case START_DAEMON -> startCore(volume, call);
            case RESTART_FROZEN ->
                frozen.during(call, () -> {
                    core.stopExport(call);
                    serve(volume, call);
                    return volume;
                });
            case STOP_FRONT_END -> stopFrontEnd(call);
            case ABORT_FRONT_END -> front.abort(call);
            case STOP_DAEMONS -> stopDaemons(call);
            case RESTART_AS_REPLICA -> restartAsReplica(call);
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

    /** Starts the core daemon. A running daemon is restarted only if the volume has grown and is not in use. */
    public void startCore(Volume volume, Call call) throws HostException {
        if (folder.resolve("front.qmp").toString().length() > LONGEST_SOCKET) {
            throw new HostException("the path of " + folder + " is too long to contain a Unix socket; expected at most "
                    + (LONGEST_SOCKET - 10) + " characters: choose a shorter run directory");
        }
        Volume sized = local.neverShrunk(volume);
        if (core.running() && core.bytes(call) < sized.bytes() && !core.servesFront(call)) {
            core.end(call);
        }
        Backing backing = local.backing(sized);
        boolean reserved = local.reservation(sized).isHeld();
        Map<String, String> environment = errorHold.environment(CoreDaemon.NODE, backing.path(), sized.bytes());
        protection.open(backing, call, () -> core.start(CoreDaemon.arguments(backing, reserved), environment, call));
    }

    private void serve(Volume volume, Call call) throws HostException {
        hold.onRestart();
        startCore(volume, call);
        if (!core.servesFront(call)) {
            core.stopExport(call); // A killed agent may have left an export.
            removeSocket();
            core.exportUnix(call);
        }
        front.start(volume, call);
    }

    private void restartAsReplica(Call call) throws HostException {
        Volume volume = file.need().volume();
        BackingGuard guard = local.guard(volume);
        boolean verified = guard.isOpenByDaemon();
        stopDaemons(call);
        if (!verified) {
            guard.verify(call);
        }
        startCore(volume, call);
    }

    private void stopDaemons(Call call) throws HostException {
        stopFrontEnd(call);
        core.end(call);
        link.mend();
        removeSocket();
    }

    private void removeSocket() throws HostException {
        Io.TERSE.run("cannot remove " + front.socket(), () -> Files.deleteIfExists(front.socket()));
    }

    /**
     * Stops the front end.
     *
     * @throws HostException naming the mount point, if the volume is still mounted
     */
    private void stopFrontEnd(Call call) throws HostException {
        List<Mounts.Mount> mounts = Mounts.of(front.disk());
        if (!mounts.isEmpty()) {
            throw new HostException("volume " + file.volume + " is still mounted at "
                    + mounts.get(0).point() + "; unmount it first: umount "
                    + mounts.get(0).point());
        }
        front.end(call);
    }

    private void openExport(Volume volume, String name, Call call) throws HostException {
        hold.onRestart();
        startCore(volume, call);
        boolean writeThrough = volume.mode() == Volume.Mode.SYNCHRONOUS;
        String primary = file.need().claim().appliance();
        core.exportTcp(address, volume.port(), name, primary, writeThrough, call);
        core.boundSilence(file.volume);
    }

    /**
     * Closes the export. Kills the daemon if it hangs, as QEMU does after a primary's connection broke during the
     * handshake. Killing it loses only the {@link OlderCopy} of a running resync.
     */
    public void stopExport(Call call) throws HostException {
        if (core.running()) {
            boolean resyncing = file.record()
                    .filter(record -> record.sync() == Sync.INCONSISTENT)
                    .isPresent();
            try {
                core.stopExport(Call.within(resyncing ? STOP_DURING_RESYNC : STOP));
            } catch (HostException hangs) {
                LOG.warn("Killing the storage daemon of {}: {}", file, hangs.getMessage());
                core.kill(call);
            }
        }
    }

    private void stopOutdatedDaemon(Call call) throws HostException {
        if (core.hasWorkingUpdate(call)) {
            core.end(call);
        }
    }

    private void resumeTracking(Volume volume, String bitmap, Call call) throws HostException {
        startCore(volume, call);
        if (protection.isUnchanged() == Evidence.YES) {
            core.addBitmap(bitmap, call);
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
        MirrorRecord before = file.need().of(volume);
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
        Optional<Resync> last = Objects.requireNonNull(lastResync.get());
        if (last.isPresent()) {
            last.get().stop(call);
            lastResync.set(Optional.empty());
        }
    }

    private Optional<Resync> runningResync() {
        return Objects.requireNonNull(lastResync.get()).filter(Resync::underWay);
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
