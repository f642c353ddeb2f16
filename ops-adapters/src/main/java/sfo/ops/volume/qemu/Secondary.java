package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Native;
import sfo.ops.volume.Backing;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** The mirror operations on the replica. Call with the {@link QemuVolume} locked. */
final class Secondary {
    private static final Logger LOG = LoggerFactory.getLogger(Secondary.class);
    /**
     * The base of an empty replica. The base is the part of an export's name that says which session the replica's data
     * is from.
     */
    private static final String NO_BASE = "-";
    /** The base of a replica that has data from an unknown session. */
    static final String SOME = "?";

    /** A daemon that takes longer than this to close its export is considered hung. */
    private static final Duration STOP = Duration.ofSeconds(1);
    /**
     * The longer limit during a resync, when the disk is busy and killing the daemon would lose the {@link OlderCopy}.
     */
    private static final Duration STOP_DURING_RESYNC = Duration.ofSeconds(10);

    private Secondary() {}

    static Target open(QemuMirror mirror, QemuVolume side, Volume volume, Claim claim, boolean equal, Call call)
            throws HostException {
        MirrorRecord before = side.needRecord();
        if (before.role() == Role.PRIMARY && (side.coreDaemon.running() || side.front.running())) {
            throw new HostException("volume " + volume.name() + " is primary on this appliance under claim "
                    + before.claim().tag() + " and cannot accept writes from another primary; release it first");
        }
        Claims.refuseStale(before, claim);
        before.refuseFormerDisk(mirror.appliance(), volume);
        mirror.guard(side, volume).verify(call);
        if (!equal) {
            Backing backing = mirror.backing(side.group, volume);
            side.protection.needOpenable(backing);
            side.protection.refresh(backing, call);
        }
        side.examine(call);
        before = side.needRecord();
        if (!equal && takes(side, before, claim)) {
            // Return the current export. This may be a delayed request that was sent before the primary connected, and
            // it must not reset a replica that is in use.
            String export = export(side, claim, before.session(), before.base());
            return new Target(volume.name(), mirror.address(), volume.port(), export);
        }
        boolean sameAddress = before.target().map(Target::host).equals(Optional.of(mirror.address()));
        if (!equal && before.volume().bytes() == volume.bytes() && sameAddress && offers(side, before, claim, call)) {
            // A repeated request. Keep the export, because closing it while the primary connects may hang the daemon.
            return before.target().orElseThrow();
        }
        if (!equal && hasDivergedWrites(before)) {
            saveSplitBrainCopy(mirror, side, before.of(volume), call);
        }
        boolean waits = !equal && mayWait(before, volume, claim);
        String session = waits ? before.session() : RecordStamps.newSession();
        boolean rewrite = !equal && new QemuHealth(mirror, side, volume).hasFailed(DiskErrors.Failure.WRITE, call);
        String base = waits ? before.base() : rewrite ? "" : base(side, before);
        Target target = new Target(volume.name(), mirror.address(), volume.port(), export(side, claim, session, base));
        MirrorRecord next = before.of(volume).under(claim).after(Optional.empty());
        if (equal) {
            next = next.linked(session, base, Optional.empty())
                    .as(Role.SECONDARY, Sync.REPLICATING, RecordStamps.now());
        } else if (!waits) {
            // The session starts when the primary begins the resync. Until then, the replica keeps its state.
            next = offered(side, next).linked("", base, Optional.of(target));
        }
        side.save(next);
        side.evidence.reset();
        stopExport(side, call);
        mirror.startCore(side, volume, call);
        boolean writeThrough = volume.mode() == Volume.Mode.SYNCHRONOUS;
        side.core.exportTcp(target.host(), target.port(), target.export(), writeThrough, call);
        boundSilence(side);
        return target;
    }

    private static boolean offers(QemuVolume side, MirrorRecord record, Claim claim, Call call) throws HostException {
        return record.role() == Role.SECONDARY
                && record.claim().equals(claim)
                && record.target()
                        .filter(target -> coversEverything(target) || !side.protection.needsComparison())
                        .isPresent()
                && side.coreDaemon.running()
                && side.core.servesPrimary(call)
                && side.core.keys().holdsCurrent(DaemonKeys.SERVER);
    }

    /**
     * Closes the export. Kills the daemon if it hangs, as QEMU does after a primary's connection broke during the
     * handshake. Killing it loses only the {@link OlderCopy} of a running resync.
     */
    static void stopExport(QemuVolume side, Call call) throws HostException {
        if (side.coreDaemon.running()) {
            boolean resyncing = side.record()
                    .filter(record -> record.sync() == Sync.INCONSISTENT)
                    .isPresent();
            try {
                side.core.stopExport(Call.within(resyncing ? STOP_DURING_RESYNC : STOP));
            } catch (HostException hangs) {
                LOG.warn("Killing the storage daemon of {}/{}: {}", side.group, side.name, hangs.getMessage());
                side.coreDaemon.kill(call);
            }
        }
    }

    /**
     * Whether this side may have writes that its peer lacks. An asynchronous primary is always ahead of its replica,
     * unless its mirror stopped cleanly.
     */
    private static boolean hasDivergedWrites(MirrorRecord record) {
        boolean ahead = record.volume().mirrorsAsynchronously()
                && (record.role() == Role.PRIMARY || record.sync() == Sync.LOST);
        return record.role() != Role.SECONDARY
                && (ahead || record.sync() == Sync.SOLO || record.sync() == Sync.SYNCING);
    }

    /** Starts saving a split-brain copy if necessary. Throws while the copy is incomplete, so the caller must retry. */
    private static void saveSplitBrainCopy(QemuMirror mirror, QemuVolume side, MirrorRecord before, Call call)
            throws HostException {
        SplitBrainCopy kept = side.kept();
        if (kept == null || kept.failed() || !kept.isOf(before)) {
            Path folder = mirror.keptFolder(side.group, before.volume());
            side.kept(null);
            kept = SplitBrainCopy.begin(
                    mirror.exec(), mirror.backing(side.group, before.volume()), folder, before, call);
            side.kept(kept);
        }
        kept.need(call);
        side.kept(null);
    }

    private static MirrorRecord offered(QemuVolume side, MirrorRecord before) {
        MirrorRecord is = before.role() == Role.PRIMARY ? side.ended(before) : before;
        boolean whole = is.sync() == Sync.REPLICATING || is.sync() == Sync.CLEAN;
        return is.was(Role.SECONDARY, whole ? Sync.LOST : is.sync(), is.since(), is.boot());
    }

    /** Marks the replica as inconsistent before the resync starts. */
    static void begins(QemuVolume side, Claim claim, Target target, Call call) throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        boolean offered = record.claim().equals(claim) && record.target().equals(Optional.of(target));
        if (record.role() != Role.SECONDARY || !offered || !side.connected()) {
            throw new HostException("volume " + side.name + " is " + record.role() + " under claim "
                    + record.claim().tag() + (side.connected() ? "" : ", without a connection from its primary")
                    + "; a copy under claim " + claim.tag() + " is refused");
        }
        boolean behind = record.sync() == Sync.LOST || record.sync() == Sync.INCONSISTENT;
        side.save(record.linked(session(target), base(target).orElse(""), Optional.empty())
                .as(Role.SECONDARY, Sync.INCONSISTENT, behind ? record.since() : RecordStamps.now()));
        if (coversEverything(target)) {
            side.protection.changes.reset();
        }
    }

    /** Whether a resync to this target compares or copies the whole volume. */
    private static boolean coversEverything(Target target) {
        return base(target).orElse(SOME).equals(SOME);
    }

    private static boolean takes(QemuVolume side, MirrorRecord record, Claim claim) {
        return record.role() == Role.SECONDARY
                && record.claim().equals(claim)
                && !record.session().isEmpty()
                && side.coreDaemon.running()
                && side.connected();
    }

    /**
     * Whether the session can continue. With the policy BLOCK, the primary's writes wait for this same export, so the
     * replica has missed no acknowledged write. A primary that did not wait refuses the export; closing the target then
     * ends the session.
     */
    static boolean mayWait(MirrorRecord before, Volume volume, Claim claim) {
        return volume.onLinkLoss() == Volume.LinkLoss.BLOCK
                && before.role() == Role.SECONDARY
                && before.claim().equals(claim)
                && !before.session().isEmpty()
                && (before.sync() == Sync.LOST || before.sync() == Sync.REPLICATING)
                && before.isCertain();
    }

    static void synced(QemuVolume side, Claim claim, String link, Call call) throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        boolean same = record.claim().equals(claim) && record.session().equals(link);
        if (record.role() != Role.SECONDARY || !same) {
            throw new HostException("volume " + side.name + " is " + record.role() + " under claim "
                    + record.claim().tag() + ", link " + record.session() + "; the \"synced\" message for claim "
                    + claim.tag() + ", link " + link + " is refused");
        }
        if (record.sync() == Sync.INCONSISTENT) {
            if (!side.connected()) {
                throw new HostException("volume " + side.name
                        + " has lost the connection to its primary, so the replica may be incomplete");
            }
            side.save(record.in(Sync.REPLICATING, RecordStamps.now()));
            side.alive(RecordStamps.now());
        }
    }

    static void close(QemuVolume side, boolean inOrder, Call call) throws HostException {
        MirrorRecord record = side.needRecord();
        if (record.role() != Role.SECONDARY) {
            if (record.role() == Role.IDLE) {
                stopExport(side, call);
            }
            return;
        }
        boolean had = record.sync() == Sync.REPLICATING || record.sync() == Sync.LOST;
        if (had && inOrder) {
            side.save(record.as(Role.IDLE, Sync.CLEAN, RecordStamps.now()));
        } else {
            Sync sync = record.sync() == Sync.REPLICATING ? Sync.LOST : record.sync();
            side.save(record.in(sync, RecordStamps.now()).linked("", base(side, record), Optional.empty()));
        }
        stopExport(side, call);
    }

    /** See {@link sfo.ops.volume.ReplicaRole#distrustReplica}. */
    static void distrust(QemuVolume side, boolean ahead, Call call) throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        boolean inUse = record.role() == Role.PRIMARY
                ? side.coreDaemon.running() || side.front.running()
                : record.sync() == Sync.INCONSISTENT || takes(side, record, record.claim());
        if (inUse) {
            throw new HostException("volume " + side.name + " is " + record.role() + " and " + record.sync()
                    + " on this appliance, so it cannot be marked as restored");
        }
        MirrorRecord is = record.role() == Role.PRIMARY ? side.ended(record) : record;
        MirrorRecord next = is;
        if (ahead && is.sync() != Sync.SOLO) {
            next = is.was(Role.IDLE, Sync.SOLO, is.since(), is.boot());
        } else if (is.sync() != Sync.SOLO && is.sync() != Sync.NEW && !hasDivergedWrites(is)) {
            next = is.was(is.role(), Sync.OUTDATED, is.since(), is.boot());
        }
        Optional<Target> offer =
                next.role() == Role.SECONDARY ? is.target().filter(Secondary::coversEverything) : Optional.empty();
        side.save(next.linked("", next.sync() == Sync.NEW ? "" : SOME, offer).after(Optional.empty()));
        if (offer.isEmpty()) {
            stopExport(side, call);
        }
    }

    /**
     * The base in an export's name: the session that the replica's data is from, or {@link #SOME}; empty if it has no
     * data.
     */
    static Optional<String> base(Target target) {
        String base = target.export().substring(target.export().lastIndexOf('/') + 1);
        return base.equals(NO_BASE) || base.isEmpty() ? Optional.empty() : Optional.of(base);
    }

    /** The session in an export's name. */
    static String session(Target target) {
        String[] parts = target.export().split("/", -1);
        return parts.length < 2 ? "" : parts[parts.length - 2];
    }

    static void boundSilence(QemuVolume side) throws HostException {
        OptionalLong pid = side.coreDaemon.pid();
        if (pid.isEmpty()) {
            throw new HostException(
                    "the core daemon of volume " + side.name + " exited: " + side.coreDaemon.lastWords());
        }
        try {
            if (Native.boundSilence(pid.getAsLong(), Timings.PRIMARY_TIMEOUT).isEmpty()) {
                throw new HostException("the core daemon of volume " + side.name + " has no TCP socket");
            }
        } catch (IOException e) {
            throw new HostException(
                    "cannot set the TCP timeout for the mirror of " + side.name + " (requires root): " + e.getMessage(),
                    e);
        }
    }

    /**
     * The session that the replica's data is from; {@link #SOME} if that is uncertain, and "" if the replica is empty.
     */
    private static String base(QemuVolume side, MirrorRecord before) {
        String session = "";
        if (before.role() == Role.SECONDARY && before.isCertain() && !side.protection.needsComparison()) {
            session = switch (before.sync()) {
                case LOST, REPLICATING -> before.session().isEmpty() ? before.base() : before.session();
                case INCONSISTENT -> before.base();
                default -> "";
            };
        }
        return session.isEmpty() && before.sync() != Sync.NEW ? SOME : session;
    }

    private static String export(QemuVolume side, Claim claim, String session, String base) {
        return String.join("/", side.group, side.name, claim.tag(), session, base.isEmpty() ? NO_BASE : base);
    }
}
