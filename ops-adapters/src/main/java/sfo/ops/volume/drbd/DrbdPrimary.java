package sfo.ops.volume.drbd;

import java.util.List;
import java.util.function.Function;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Promotion;
import sfo.ops.volume.state.Claims;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Promotes a DRBD resource to primary, and isolates it from a former primary that is down but may return. */
record DrbdPrimary(Function<PrimaryVolume, DrbdOperations> volumes) implements Adapter<PrimaryVolume> {
    @Override
    public Class<PrimaryVolume> kind() {
        return PrimaryVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        return Drbdadm.lacks();
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary")
                && facts.get("serving").equals("yes")
                && Claims.continues(Json.read(facts.get("claim"), Claim.class), resource.claim());
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        return volumes.apply(resource).inspectRole(resource.volume(), call);
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        volumes.apply(resource)
                .applyUnder(
                        resource.claim(),
                        resource.volume(),
                        new Promotion(resource.claim(), resource.lossAccepted()),
                        call);
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        volumes.apply(resource).revertPromotion(resource.volume(), before, call);
    }
}
