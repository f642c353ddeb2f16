package sfo.it.simulate.qemu;

import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.HostException;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.ops.volume.qemu.rules.GrowthRules;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.qemu.rules.RoleRules;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;

/**
 * Takes the place of {@code QemuMirror} in one run of an agent. It gathers facts from the model, calls the product's
 * rules, and carries out their decisions.
 */
final class Engine {
    /** Where the agent dies in the next decision that changes the record. */
    enum Crash {
        NEVER,
        BEFORE_STORING,
        AFTER_STORING
    }

    private final Machine machine;
    private final Pair pair;
    private boolean runs = true;
    private boolean connected;
    private boolean everLinked;
    private @Nullable Resync resync;

    Crash crash = Crash.NEVER;
    /** Whether the link was reported as down to the replica vote. */
    boolean writesHeld;
    /** Whether the agent last saw this primary mirroring. */
    boolean seenMirroring;

    Engine(Machine machine) {
        this.machine = machine;
        this.pair = machine.pair;
    }

    boolean runs() {
        return runs;
    }

    void stop() {
        runs = false;
    }

    void onLinkAlive() {
        if (runs) {
            machine.lastAlive = pair.now();
        }
    }

    CopyFacts facts() {
        MirrorRecord record = machine.record;
        Instant lastAlive = machine.lastAlive.isAfter(record.since()) ? machine.lastAlive : record.since();
        return new CopyFacts(record, pair.now(), machine.boot, lastAlive, machine.daemon != null, connected);
    }

    /** The record as peers see it. */
    MirrorRecord state() throws Refused {
        examine();
        return machine.record.role() == Role.PRIMARY && machine.daemon == null ? facts().ended() : machine.record;
    }

    void examine() throws Refused {
        if (!runs) {
            throw new Refused("the agent is not running");
        }
        Daemon daemon = machine.daemon;
        connected = daemon != null && daemon.connected;
        if (connected) {
            everLinked = true;
            onLinkAlive();
        }
        if (machine.record.role() == Role.SECONDARY) {
            execute(SecondaryRules.observe(facts(), connected, everLinked));
        } else if (machine.record.role() == Role.PRIMARY && daemon != null && (resync == null || !connected)) {
            execute(ResyncRules.stop(facts()));
            CopyFacts facts = facts();
            execute(PrimaryRules.observe(
                    facts,
                    new PrimaryRules.LinkFacts(
                            connected,
                            false,
                            daemon.job,
                            machine.voteHolds ? PrimaryRules.Hold.VOTE : PrimaryRules.Hold.NONE,
                            PrimaryRules.needsBitmaps(facts, daemon.job) ? daemon.bitmaps() : Bitmaps.UNKNOWN)));
        }
    }

    // --- Roles

    void promote(Claim claim) throws Refused {
        examine();
        Evidence equal = machine.shutDownEqual ? Evidence.YES : Evidence.UNKNOWN;
        machine.shutDownEqual = false;
        execute(RoleRules.promote(facts(), pair.volume, claim, equal));
    }

    void demote(boolean served) throws Refused {
        examine();
        machine.mounted = false;
        if (machine.record.role() == Role.PRIMARY) {
            execute(RoleRules.prepareToDemote(facts(), false, false));
            if (machine.daemon != null && machine.record.sync() == Sync.REPLICATING) {
                disconnect();
            }
            execute(RoleRules.demote(facts(), served, bitmaps()));
        }
        if (machine.daemon != null && machine.daemon.servesClients) {
            execute(RoleRules.stopServing(facts(), false, false, machine.diskFails));
        }
    }

    /** Writes the marker of a clean shutdown. */
    void shutDown() {
        Daemon daemon = machine.daemon;
        machine.shutDownEqual = runs
                && RoleRules.mirrorsSynchronously(machine.record)
                && daemon != null
                && daemon.job == Job.READY
                && !daemon.isWriteWaiting();
    }

    // --- The primary

    void connect(Claim claim, Target target, boolean equal) throws Refused {
        examine();
        ResyncRules.Request request = new ResyncRules.Request(pair.volume, claim, target, equal);
        if (ResyncRules.isRepeated(facts(), request)
                && (resync != null || daemon().job.runs())) {
            return;
        }
        execute(ResyncRules.admit(facts(), request));
        execute(ResyncRules.begin(facts(), request, bitmaps()));
        examine();
    }

    void disconnect() throws Refused {
        examine();
        execute(PrimaryRules.disconnect(facts(), !machine.mounted, writesHeld, bitmaps()));
    }

    void releaseWrites() throws Refused {
        examine();
        execute(PrimaryRules.release(facts(), machine.record.session(), writesHeld, false));
    }

    void stopWaiting() throws Refused {
        examine();
        execute(PrimaryRules.stopWaiting(facts()));
    }

    /** Restarts both daemons with a larger size. The caller has paused the clients, and serves them again. */
    void grow() throws Refused {
        MirrorRecord before = machine.record;
        execute(GrowthRules.pause(facts()));
        try {
            needReplicating();
            disconnect();
            execute(GrowthRules.restart(facts(), pair.volume.withBytes(2 * pair.volume.bytes()), before.session()));
            connect(before.claim(), machine.peer().engine.reopen(before.claim(), before.session()), true);
            needReplicating();
        } catch (Refused e) {
            if (runs) {
                execute(GrowthRules.fail(facts()));
            }
            throw e;
        }
    }

    private void needReplicating() throws Refused {
        if (state().sync() != Sync.REPLICATING) {
            throw new Refused("the replica is not up to date");
        }
    }

    /** Lets the resync thread run for one round. */
    void continueResync() throws Refused {
        if (resync == null || !resync.uses(machine.daemon)) {
            resync = null;
            return;
        }
        Resync.Result result = resync.round();
        if (result != Resync.Result.RUNNING) {
            resync = null;
            execute(
                    result != Resync.Result.FAILED
                            ? ResyncRules.finish(facts(), result == Resync.Result.COMPLETE, bitmaps())
                            : ResyncRules.fail(facts()));
        }
    }

    private void stopResync() {
        if (resync != null && machine.daemon != null) {
            machine.daemon.cancelJob();
        }
        resync = null;
    }

    // --- The replica

    Target openTarget(Claim claim, boolean equal) throws Refused {
        examine();
        if (facts().isRunningPrimary() || machine.diskFails) {
            throw new Refused("the volume is primary here, or its disk fails");
        }
        SecondaryRules.Request request = new SecondaryRules.Request(pair.volume, claim, machine.name, pair.newName());
        SecondaryRules.DiskFacts disk = new SecondaryRules.DiskFacts(
                SecondaryRules.needsExport(facts())
                        ? Evidence.of(!daemon().export.isEmpty())
                        : Evidence.UNKNOWN,
                machine.unchanged,
                Evidence.of(!machine.writeHasFailed));
        execute(
                equal
                        ? SecondaryRules.openEqual(facts(), request, machine.unchanged)
                        : SecondaryRules.open(facts(), request, disk));
        return ExportName.target(machine.record, machine.name);
    }

    private Target reopen(Claim claim, String link) throws Refused {
        examine();
        execute(SecondaryRules.admitReopening(facts(), link));
        return openTarget(claim, true);
    }

    private void targetBegins(Claim claim, Target target) throws Refused {
        examine();
        execute(SecondaryRules.begin(facts(), claim, target));
    }

    void targetSynced(Claim claim, String link) throws Refused {
        examine();
        execute(SecondaryRules.confirm(facts(), claim, link));
        machine.writeHasFailed = false;
    }

    void closeTarget() throws Refused {
        examine();
        execute(SecondaryRules.close(facts(), false, machine.unchanged));
    }

    void distrustReplica(boolean ahead) throws Refused {
        examine();
        execute(SecondaryRules.distrust(facts(), ahead));
    }

    // --- The executor

    private void execute(Decision<Command> correct) throws Refused {
        Decision<Command> decision = pair.mutation.apply(machine.record, correct);
        try {
            Records.execute(decision, this::save, command -> run(command, decision.record()));
        } catch (HostException e) {
            throw new Refused(String.valueOf(e.getMessage()));
        }
    }

    private void save(MirrorRecord next) throws Refused {
        crashAt(Crash.BEFORE_STORING);
        everLinked &= next.session().equals(machine.record.session());
        machine.record = next;
        pair.ledger.onStored(machine);
        crashAt(Crash.AFTER_STORING);
    }

    private void crashAt(Crash point) throws Refused {
        if (crash == point) {
            stop();
            throw new Refused("the agent died");
        }
    }

    private void run(Command command, MirrorRecord next) throws Refused {
        String name = command.argument();
        switch (command.kind()) {
            case SAVE_SPLIT_BRAIN_COPY -> machine.splitBrainCopies |= machine.disk;
            case OPEN_EXPORT -> machine.startDaemon().export = name;
            case CLOSE_EXPORT -> closeExport();
            case FORGET_OUTSIDE_CHANGES -> machine.unchanged = Evidence.YES;
            case RESUME_TRACKING -> {
                if (machine.unchanged == Evidence.YES) {
                    machine.startDaemon().addBitmap(name, 0);
                }
            }
            case SERVE -> {
                machine.flush();
                machine.startDaemon().servesClients = true;
            }
            case STOP_SERVING -> daemon().servesClients = false;
            case STOP_DAEMONS -> machine.killDaemon();
            case START_DAEMON -> {
                machine.killDaemon();
                machine.startDaemon();
            }
            case CONNECT -> {
                writesHeld = false;
                machine.voteHolds = pair.setup == Setup.VOTE;
                daemon().connect(next.target().orElseThrow().export(), machine.voteHolds || pair.setup == Setup.BLOCK);
            }
            case ASK_REPLICA -> askReplica(next);
            case DRAIN_MIRROR -> drainMirror();
            case CANCEL_JOBS -> daemon().cancelJob();
            case END_LINK -> {
                writesHeld = false;
                daemon().cancelJob();
                daemon().disconnect();
            }
            case REPORT_LINK_DOWN -> writesHeld = true;
            case REPORT_LINK_UP -> writesHeld = false;
            case RELEASE_VOTE_HOLD -> {
                writesHeld = false;
                machine.voteHolds = false;
            }
            case ADD_BITMAP -> daemon().addBitmap(name, 0);
            case DROP_BITMAP -> daemon().dropBitmap(name);
            case COPY_BITMAP -> daemon().addBitmap(Bitmaps.DIFFERENT, daemon().bitmap(name));
            case START_MIRROR -> daemon().startJob(false);
            case START_FULL_COPY -> daemon().startJob(true);
            case START_DELTA -> resync = new Resync(machine, daemon(), false);
            case START_COMPARISON -> resync = new Resync(machine, daemon(), true);
            case STOP_RESYNC -> stopResync();
            // The model has one volume, one version of QEMU, no front end, and no pause between attempts.
            case CUT_OTHER_LINKS, CUT_OTHER_LINKS_OR_WAIT, STOP_OUTDATED_DAEMON, FORGET_FRONT_END, COUNT_FAILURE -> {}
            default -> throw new AssertionError("the model lacks " + command);
        }
    }

    private void drainMirror() throws Refused {
        try {
            daemon().drainJob();
        } catch (Refused e) {
            if (pair.setup == Setup.TIMING || pair.setup == Setup.VOTE) {
                daemon().disconnect();
            }
            throw e;
        }
    }

    private void askReplica(MirrorRecord next) throws Refused {
        try {
            machine.peer().engine.targetBegins(next.claim(), next.target().orElseThrow());
        } catch (Refused e) {
            daemon().disconnect();
            throw e;
        }
    }

    private void closeExport() {
        if (machine.daemon != null) {
            machine.daemon.closeExport();
            machine.daemon.servesClients = false;
        }
    }

    private Daemon daemon() {
        return Objects.requireNonNull(machine.daemon, "the rules need a daemon that is not running");
    }

    private Bitmaps bitmaps() {
        return machine.daemon == null ? Bitmaps.UNKNOWN : machine.daemon.bitmaps();
    }
}
