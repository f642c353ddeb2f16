package sfo.ops.iscsi;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringTargets;

/**
 * Verifies every LUN by logging in to the failover address from inside the group's network namespace. This works while
 * the interface is still down. There is no retry, because a configured server already has all its targets.
 *
 * <p>Facts: {@code silent}, the targets and LUNs that did not answer.
 *
 * @param mountPoints the mount point for a group and volume, below which the CHAP secrets are stored
 */
public record AnsweringTargetsAdapter(BiFunction<String, String, Path> mountPoints)
        implements Adapter<AnsweringTargets> {
    @Override
    public Class<AnsweringTargets> kind() {
        return AnsweringTargets.class;
    }

    @Override
    public List<Lack> lacks() {
        return Tools.lacks(Map.of());
    }

    @Override
    public Facts inspect(AnsweringTargets resource, Call call) throws HostException {
        if (!Files.exists(GroupServers.namespace(resource.group()))) {
            return Facts.NOTHING;
        }
        return Facts.of("silent", silent(resource, call));
    }

    @Override
    public boolean holds(AnsweringTargets resource, Facts facts) {
        return "".equals(facts.values().get("silent"));
    }

    /** @throws HostException naming the targets that do not answer */
    @Override
    public void apply(AnsweringTargets resource, Call call) throws HostException {
        String silent = silent(resource, call);
        if (!silent.isEmpty()) {
            throw new HostException("iSCSI targets of " + resource.group()
                    + " are not responding in the group's network namespace at " + resource.address() + ": " + silent);
        }
    }

    /** Does nothing, because the check makes no changes. */
    @Override
    public void revert(AnsweringTargets resource, Facts before, Call call) {}

    private String silent(AnsweringTargets resource, Call call) throws HostException {
        Map<String, String> secrets = new HashMap<>();
        for (IscsiTarget target : resource.targets()) {
            secrets.put(target.name(), TargetLogin.secret(resource.group(), target, mountPoints));
        }
        Map<String, String> silent =
                IscsiProbe.silent(resource.group(), resource.address(), resource.targets(), secrets, call);
        return silent.entrySet().stream()
                .map(one -> one.getKey() + " (" + one.getValue() + ")")
                .collect(Collectors.joining(", "));
    }
}
