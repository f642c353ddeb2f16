package sfo.ops.autoservice;

import java.util.Optional;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.json.Json;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AutoServices;

/** Enables and stops a group's jobs on this host. Facts: {@code services}. */
record AutoServicesAdapter(Gate gate) implements Adapter<AutoServices> {
    @Override
    public Class<AutoServices> kind() {
        return AutoServices.class;
    }

    /** Always empty, because a tool that only a job needs must not block a failover. */
    @Override
    public Facts inspect(AutoServices resource, Call call) throws HostException {
        Optional<AutoServices> standing = gate.standing(resource.group());
        return standing.map(s -> Facts.of("services", Json.text(s))).orElse(Facts.NOTHING);
    }

    @Override
    public boolean holds(AutoServices resource, Facts facts) {
        return facts.get("services").equals(Json.text(resource));
    }

    @Override
    public void apply(AutoServices resource, Call call) throws HostException {
        gate.set(resource, call);
    }

    @Override
    public void revert(AutoServices resource, Facts before, Call call) throws HostException {
        if (before.isNothing()) {
            gate.shut(resource, call);
        } else {
            gate.set(Json.read(before.get("services"), AutoServices.class), call);
        }
    }
}
