package sfo.ops.iscsi;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;

/** Finds the initiators that are logged in to a group's targets, in tgt and in LIO. */
public record Initiators(GroupServers servers) {
    /** The initiators of the target that serves this file. Fails if a running server cannot be asked. */
    public List<String> of(String group, Path file, Call call) throws HostException {
        Predicate<ServedTarget> serves = target -> target.disks().values().stream()
                .anyMatch(disk -> Path.of(disk.path()).normalize().equals(file.normalize()));
        Set<String> names = new TreeSet<>();
        GroupServers.Server tgt = servers.server(group, "iscsi");
        if (servers.programs(tgt).containsKey("tgtd")) {
            String shown = IscsiServerAdapter.control(tgt).targets(call);
            for (ServedTarget target :
                    ServedTarget.parse(shown).stream().filter(serves).toList()) {
                ServedTarget.logins(shown).stream()
                        .filter(login -> login.target() == target.id()
                                && !login.address().equals(ServedTarget.INSIDE))
                        .forEach(login -> names.add(login.initiator() + " (" + login.address() + ")"));
            }
        }
        LioTargets lio = new LioTargets(group);
        for (ServedTarget target : lio.all().stream().filter(serves).toList()) {
            names.addAll(lio.initiators(target));
        }

        return List.copyOf(names);
    }
}
