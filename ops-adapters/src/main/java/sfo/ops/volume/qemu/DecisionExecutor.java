package sfo.ops.volume.qemu;

import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.Decision;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Volume;

/**
 * Carries out one {@link Decision} of the rules. Call with the {@link QemuVolume} locked.
 *
 * @param replica answers the primary's requests when a link begins
 */
record DecisionExecutor(QemuMirror mirror, QemuVolume side, Decision decision, Mirror.OtherSide replica, Call call) {

    void run() throws HostException {
        if (decision.refusal().isPresent()) {
            throw new HostException(decision.refusal().get());
        }
        if (runAll(decision.preparations())) {
            side.save(decision.record());
            runAll(decision.commands());
        }
    }

    /** Returns false if the decision is abandoned. */
    private boolean runAll(List<Command> commands) throws HostException {
        for (Command command : commands) {
            MirrorRecord next = decision.record();
            Volume volume = next.volume();
            switch (command.kind()) {
                case SAVE_SPLIT_BRAIN_COPY -> Secondary.saveSplitBrainCopy(mirror, side, volume, call);
                case OPEN_EXPORT -> Secondary.openExport(mirror, side, volume, command.name(), call);
                case CLOSE_EXPORT -> Secondary.stopExport(side, call);
                case FORGET_OUTSIDE_CHANGES -> side.protection.changes.reset();
                case FORGET_FRONT_END -> side.front.forget(call);
                case STOP_OUTDATED_DAEMON -> stopOutdatedDaemon();
                case RESUME_TRACKING -> resumeTracking(volume, command.name());
                case SERVE -> new PrimaryAdapter(mirror).serve(side, volume, call);
                case CUT_OTHER_LINKS -> side.goesAlone();
                case CUT_OTHER_LINKS_OR_WAIT -> {
                    if (!side.goesAlone()) {
                        return false;
                    }
                }
                case CONNECT ->
                    Primary.openLink(mirror, side, volume, next.target().orElseThrow(), call);
                case ASK_REPLICA -> askReplica();
                case DRAIN_MIRROR -> Primary.drainMirror(side, volume, call);
                case CANCEL_JOBS -> side.jobs.endJobs(call);
                case END_LINK -> side.endLink(call);
                case REPORT_LINK_DOWN -> side.vote.onLink(true);
                case REPORT_LINK_UP -> side.vote.onLink(false);
                case RELEASE_VOTE_HOLD -> side.vote.release();
                case ADD_BITMAP -> side.core.addBitmap(command.name(), call);
                case DROP_BITMAP -> side.core.dropBitmap(command.name(), call);
                case COPY_BITMAP -> side.core.copyBitmap(command.name(), Bitmaps.DIFFERENT, call);
                case START_MIRROR -> side.jobs.startMirror(false, volume.mode(), call);
                case START_FULL_COPY -> side.jobs.startMirror(true, volume.mode(), call);
                case START_DELTA, START_COMPARISON -> {
                    Differences differences = new Differences(mirror.backing(side.group, volume), side.errors, replica);
                    side.startResync(new Resync(
                            mirror.exec(), side, next, differences, command.kind() == Command.Kind.START_COMPARISON));
                }
                case STOP_RESYNC -> side.stopResync(call);
                case COUNT_FAILURE -> side.retries.onFailure(System.nanoTime());
            }
        }
        return true;
    }

    private void stopOutdatedDaemon() throws HostException {
        if (side.coreDaemon.hasWorkingUpdate(call)) {
            side.coreDaemon.end(call);
        }
    }

    private void resumeTracking(Volume volume, String bitmap) throws HostException {
        mirror.startCore(side, volume, call);
        if (side.protection.isUnchanged() == Evidence.YES) {
            side.core.addBitmap(bitmap, call);
        }
    }

    private void askReplica() throws HostException {
        try {
            replica.begins();
        } catch (HostException e) {
            side.core.dropRemote(call);
            throw e;
        }
    }
}
