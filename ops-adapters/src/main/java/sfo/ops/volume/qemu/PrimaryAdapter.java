package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.RoleRules;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Promotes a volume to primary: disconnects other writers, writes the record and exposes the volume as a file. */
final class PrimaryAdapter implements Adapter<PrimaryVolume> {
    private final QemuMirror mirror;

    PrimaryAdapter(QemuMirror mirror) {
        this.mirror = mirror;
    }

    @Override
    public Class<PrimaryVolume> kind() {
        return PrimaryVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        List<Lack> tools = Tools.lacks(
                Map.of(
                        "qemu-storage-daemon",
                        "qemu-system-common",
                        "qemu-io",
                        "qemu-utils",
                        "setsid",
                        "util-linux",
                        "blkid",
                        "util-linux",
                        "wipefs",
                        "util-linux"),
                true);
        return Stream.concat(tools.stream(), mirror.fuseLack(false).stream()).toList();
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        Facts[] found = {Facts.NOTHING};
        mirror.with(resource.group(), resource.volume().name(), side -> {
            Optional<MirrorRecord> record = side.record();
            if (record.isPresent() && record.get().role() == Role.PRIMARY) {
                found[0] = Facts.of(
                        "role",
                        "primary",
                        "claim",
                        Json.text(record.get().claim()),
                        "serving",
                        serves(side, call) ? "yes" : "no");
            } else if (record.isPresent()) {
                found[0] = Facts.of(
                        "role",
                        "replica",
                        "content",
                        content(record.get().sync()),
                        "daemon",
                        side.coreDaemon.running() ? "yes" : "no");
            }
        });
        return found[0];
    }

    /**
     * Summarizes the state for the result of an inspection. Several states share one summary, so that the result does
     * not change when a replica loses its primary between two inspections.
     */
    private static String content(Sync sync) {
        return switch (sync) {
            case REPLICATING, LOST, CLEAN -> "fit";
            default -> sync.name().toLowerCase(Locale.ROOT);
        };
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary")
                && facts.get("serving").equals("yes")
                && Claims.continues(Json.read(facts.get("claim"), Claim.class), resource.claim());
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        Duration limit = call.left();
        promote(resource, resource.lossAccepted() && restoreOlder(resource, call) ? Call.of(call.tag(), limit) : call);
    }

    /**
     * Restores the replica's state from before an interrupted resync, and returns whether a restore was attempted. A
     * restore takes about as long as that resync had spent writing.
     */
    private boolean restoreOlder(PrimaryVolume resource, Call call) throws HostException {
        QemuVolume side = mirror.side(resource.group(), resource.volume().name());
        boolean inconsistent = side.needRecord().sync() == Sync.INCONSISTENT;
        mirror.with(side.group, side.name, locked -> {
            MirrorRecord record = side.needRecord();
            if (record.sync() == Sync.INCONSISTENT) {
                Claims.refuseStale(record, resource.claim());
                mirror.guard(side, resource.volume()).verify(call);
                mirror.older(side, resource.volume()).restore(call);
            }
        });
        return inconsistent;
    }

    private void promote(PrimaryVolume resource, Call call) throws HostException {
        mirror.with(resource.group(), resource.volume().name(), side -> {
            side.examine(call);
            if (RoleRules.awaitsVote(side.facts())) {
                side.vote.awaitRelease();
            }
            CopyFacts facts = side.facts();
            MirrorRecord record = facts.record();
            boolean restarts = record.role() == Role.PRIMARY
                    && facts.isOfThisBoot()
                    && Claims.continues(record.claim(), resource.claim());
            Claim claim = restarts ? record.claim() : resource.claim();
            Claims.refuseStale(record, claim);
            if (!facts.isRunningPrimary()) {
                mirror.guard(side, resource.volume()).verify(call);
            }
            Evidence shutDownEqual = side.cleanShutdown.consume(record) ? Evidence.YES : Evidence.UNKNOWN;
            side.execute(RoleRules.promote(facts, resource.volume(), claim, shutDownEqual), call);
        });
    }

    void serve(QemuVolume side, Volume volume, Call call) throws HostException {
        side.evidence.reset();
        mirror.startCore(side, volume, call);
        if (!side.core.servesFront(call)) {
            side.core.stopExport(call); // A killed agent may have left an export.
            try {
                Files.deleteIfExists(side.front.socket());
            } catch (IOException e) {
                throw new HostException("cannot remove " + side.front.socket() + ": " + e.getMessage(), e);
            }
            side.core.exportUnix(side.front.socket(), call);
        }
        side.front.start(volume, call);
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        mirror.with(resource.group(), resource.volume().name(), side -> {
            Optional<MirrorRecord> record = side.record();
            if (record.isEmpty()) {
                return;
            }
            side.examine(call);
            boolean left = before.get("role").equals("primary");
            if (left && !before.get("served").equals("yes")) {
                restorePrimary(side, before, call);
            } else {
                demote(side, before, call);
            }
        });
    }

    private void restorePrimary(QemuVolume side, Facts before, Call call) throws HostException {
        MirrorRecord record = side.needRecord();
        if (record.role() == Role.PRIMARY) {
            side.save(record.under(Json.read(before.get("claim"), Claim.class)));
            if (before.get("serving").equals("no")) {
                end(side, call);
            }
        }
    }

    /**
     * Demotes the volume. If a daemon was running for the replica before the promotion, starts a fresh daemon without
     * the primary's state. After a reboot, this start is deferred until a primary connects, because the backing may now
     * be missing, be mounted by the host, or be a different disk.
     */
    private void demote(QemuVolume side, Facts before, Call call) throws HostException {
        boolean rebooted = !side.needRecord().ofThisBoot() && !side.coreDaemon.running();
        if (side.needRecord().role() == Role.PRIMARY) {
            if (!Mounts.of(side.front.disk()).isEmpty()) {
                // The volume is still mounted, so this call throws an error that names the mount point.
                side.takeDown(call);
            }
            side.stopResync(call);
            if (side.coreDaemon.running() && side.needRecord().sync() == Sync.REPLICATING) {
                if (side.front.daemon.running()
                        && new QemuHealth(mirror, side, side.needRecord().volume())
                                .hasFailed(DiskErrors.Failure.READ, call)) {
                    // Stop the FUSE daemon first. It may still be retrying a read-ahead, and QEMU 10 aborts if it
                    // reconnects while the mirror ends.
                    side.front.abort(call);
                }
                Primary.disconnect(side, true, call);
            }
            CopyFacts facts = side.facts();
            Bitmaps bitmaps = facts.daemonRuns() ? side.bitmaps(call) : Bitmaps.UNKNOWN;
            side.execute(RoleRules.demote(facts, before.get("served").equals("yes"), bitmaps), call);
        }
        if (side.front.running() || !side.coreDaemon.running() || side.core.servesFront(call)) {
            boolean wasReplica =
                    before.get("daemon").equals("yes") && !before.get("role").equals("primary");
            if (wasReplica && !rebooted && side.failedDisk().isEmpty()) {
                restartAsReplica(side, call);
            } else {
                end(side, call);
            }
        }
    }

    private void restartAsReplica(QemuVolume side, Call call) throws HostException {
        Volume volume = side.needRecord().volume();
        BackingGuard guard = mirror.guard(side, volume);
        boolean verified = guard.isOpenByDaemon();
        end(side, call);
        if (!verified) {
            guard.verify(call);
        }
        mirror.startCore(side, volume, call);
    }

    private void end(QemuVolume side, Call call) throws HostException {
        side.takeDown(call);
        side.coreDaemon.end(call);
        mirror.instant().mend(side);
        try {
            Files.deleteIfExists(side.front.socket());
        } catch (IOException e) {
            throw new HostException("cannot remove " + side.front.socket() + ": " + e.getMessage(), e);
        }
    }

    private static boolean serves(QemuVolume side, Call call) throws HostException {
        return side.coreDaemon.running() && side.front.running() && side.core.servesFront(call);
    }
}
