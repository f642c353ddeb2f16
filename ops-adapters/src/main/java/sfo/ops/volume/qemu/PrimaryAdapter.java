package sfo.ops.volume.qemu;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.state.Claims;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Promotes a volume to primary: disconnects other writers, writes the record and exposes the volume as a file. */
record PrimaryAdapter(
        FrontEndNeeds needs, Function<PrimaryVolume, VolumeLock> locks, Function<PrimaryVolume, QemuOperations> roles)
        implements Adapter<PrimaryVolume> {
    @Override
    public Class<PrimaryVolume> kind() {
        return PrimaryVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        List<Lack> tools = Tools.lacks(
                Map.of(
                        "qemu-storage-daemon", "qemu-system-common",
                        "qemu-io", "qemu-utils",
                        "setsid", "util-linux",
                        "blkid", "util-linux",
                        "wipefs", "util-linux"),
                true);
        return Stream.concat(tools.stream(), needs.fuseLack(false).stream()).toList();
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary")
                && facts.get("serving").equals("yes")
                && Claims.continues(Json.read(facts.get("claim"), Claim.class), resource.claim());
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        return locks.apply(resource).get(() -> roles.apply(resource).inspect(call));
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        locks.apply(resource).run(() -> roles.apply(resource).apply(resource, call));
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        locks.apply(resource).run(() -> roles.apply(resource).revert(before, call));
    }
}
