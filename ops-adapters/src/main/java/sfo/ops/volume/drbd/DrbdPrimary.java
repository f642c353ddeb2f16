package sfo.ops.volume.drbd;

import java.util.List;
import java.util.Optional;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.volume.drbd.rules.Demotion;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Promotion;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Promotes a DRBD resource to primary, and isolates it from a former primary that is down but may return. */
final class DrbdPrimary implements Adapter<PrimaryVolume> {
    private final DrbdMirror mirror;

    DrbdPrimary(DrbdMirror mirror) {
        this.mirror = mirror;
    }

    @Override
    public Class<PrimaryVolume> kind() {
        return PrimaryVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        return DrbdMirror.lacks();
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        DrbdVolume side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isEmpty()) {
                return Facts.NOTHING;
            }
            boolean primary = side.status(resource.volume(), call)
                    .filter(DrbdStatus::isPrimary)
                    .isPresent();
            return record.get().role() == Role.PRIMARY
                    ? Facts.of(
                            "role",
                            "primary",
                            "claim",
                            Json.text(record.get().claim()),
                            "serving",
                            primary ? "yes" : "no")
                    : Facts.of("role", "replica");
        }
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary")
                && facts.get("serving").equals("yes")
                && Claims.continues(Json.read(facts.get("claim"), Claim.class), resource.claim());
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        DrbdVolume side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            Claims.refuseStale(side.file.need(), resource.claim());
            new DrbdHost(side, resource.volume(), call).apply(new Promotion(resource.claim(), resource.lossAccepted()));
        }
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        DrbdVolume side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isEmpty() || record.get().role() != Role.PRIMARY) {
                return;
            }
            boolean stays = before.get("role").equals("primary")
                    && !before.get("served").equals("yes");
            if (stays) {
                side.file.save(record.get().under(Json.read(before.get("claim"), Claim.class)));
                if (before.get("serving").equals("yes")) {
                    return;
                }
            }
            new DrbdHost(side, resource.volume(), call)
                    .apply(new Demotion(stays, before.get("served").equals("yes")));
        }
    }

    /**
     * Demotes an unmounted resource, so that DRBD does not take the shutdown for a crash and copy its activity log's extents
     * again. The record keeps its role. A complete replica stays connected, because the standby trusts it only if the link
     * ends together with this appliance (ADR 0006). Otherwise the resource is stopped, which stores its bitmap.
     */
    static void shutDown(DrbdVolume side, Volume volume, Call call) throws HostException {
        Optional<DrbdStatus> now = side.status(volume, call).filter(DrbdStatus::isPrimary);
        if (now.isEmpty()) {
            return;
        }
        new DrbdObserver(side).examine(call);
        new DrbdHost(side, volume, call).apply(new Demotion(true, true));
        if (!now.get().peerHasEveryWrite()) {
            side.admin(volume, call, "down");
        }
    }
}
