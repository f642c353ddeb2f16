package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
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
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.Decision;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Gathers the facts for {@link SecondaryRules}, and acts on a replica. Call with the {@link QemuVolume} locked. */
final class Secondary {
    private static final Logger LOG = LoggerFactory.getLogger(Secondary.class);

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
        mirror.guard(side, volume).verifyTarget(call);
        if (!equal) {
            Backing backing = mirror.backing(side.group, volume);
            side.protection.needOpenable(backing);
            side.protection.refresh(backing, call);
        }
        side.examine(call);
        CopyFacts facts = side.facts();
        SecondaryRules.Request request =
                new SecondaryRules.Request(volume, claim, mirror.address(), RecordStamps.newSession());
        Decision decision = equal
                ? SecondaryRules.openEqual(facts, request, side.protection.isUnchanged())
                : SecondaryRules.open(facts, request, diskFacts(mirror, side, volume, call));
        side.execute(decision, call);
        return ExportName.target(decision.record(), mirror.address());
    }

    private static SecondaryRules.DiskFacts diskFacts(QemuMirror mirror, QemuVolume side, Volume volume, Call call)
            throws HostException {
        return new SecondaryRules.DiskFacts(
                isExportOpen(side, call),
                side.protection.isUnchanged(),
                Evidence.of(!new QemuHealth(mirror, side, volume).hasFailed(DiskErrors.Failure.WRITE, call)));
    }

    private static Evidence isExportOpen(QemuVolume side, Call call) throws HostException {
        if (!SecondaryRules.needsExport(side.facts())) {
            return Evidence.UNKNOWN;
        }
        return Evidence.of(side.core.servesPrimary(call) && side.core.keys().holdsCurrent(DaemonKeys.SERVER));
    }

    static void openExport(QemuMirror mirror, QemuVolume side, Volume volume, String name, Call call)
            throws HostException {
        side.evidence.reset();
        mirror.startCore(side, volume, call);
        boolean writeThrough = volume.mode() == Volume.Mode.SYNCHRONOUS;
        String primary = side.needRecord().claim().appliance();
        side.core.exportTcp(mirror.address(), volume.port(), name, primary, writeThrough, call);
        boundSilence(side);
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

    /** Starts saving a split-brain copy if necessary. Throws while the copy is incomplete, so the caller must retry. */
    static void saveSplitBrainCopy(QemuMirror mirror, QemuVolume side, Volume volume, Call call) throws HostException {
        MirrorRecord before = side.needRecord().of(volume);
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
}
