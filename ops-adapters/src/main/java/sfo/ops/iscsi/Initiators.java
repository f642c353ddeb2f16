package sfo.ops.iscsi;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;
import sfo.protocol.control.ConnectedClient;
import sfo.protocol.model.GroupDefinition;

/** Finds the initiators that are logged in to a group's targets, in tgt and in LIO. */
public record Initiators(GroupServers servers) {
    /** The initiators of the target that serves this file. Fails if a running server cannot be asked. */
    public List<String> of(String group, Path file, Call call) throws HostException {
        Predicate<ServedTarget> serves = target -> target.disks().values().stream()
                .anyMatch(disk -> Path.of(disk.path()).normalize().equals(file.normalize()));
        return logins(group, serves, call).stream()
                .map(login -> login.user() + (login.address().isEmpty() ? "" : " (" + login.address() + ")"))
                .distinct()
                .sorted()
                .toList();
    }

    /** The initiators of all targets. LIO does not report their addresses. */
    public List<ConnectedClient> list(GroupDefinition group, Call call) throws HostException {
        return group.targets().isEmpty() ? List.of() : logins(group.name(), target -> true, call);
    }

    private List<ConnectedClient> logins(String group, Predicate<ServedTarget> wanted, Call call) throws HostException {
        List<ConnectedClient> found = new ArrayList<>();
        GroupServers.Server tgt = servers.server(group, "iscsi");
        if (servers.programs(tgt).containsKey("tgtd")) {
            String shown = IscsiServerAdapter.control(tgt).targets(call);
            for (ServedTarget target :
                    ServedTarget.parse(shown).stream().filter(wanted).toList()) {
                ServedTarget.logins(shown).stream()
                        .filter(login -> login.target() == target.id()
                                && !login.address().equals(ServedTarget.INSIDE))
                        .forEach(login -> found.add(client(target, login.initiator(), login.address())));
            }
        }
        LioTargets lio = new LioTargets(group);
        for (ServedTarget target : lio.all().stream().filter(wanted).toList()) {
            lio.initiators(target).forEach(name -> found.add(client(target, name, "")));
        }
        return found;
    }

    private static ConnectedClient client(ServedTarget target, String initiator, String address) {
        return new ConnectedClient("iSCSI", address, initiator, List.of(target.iqn()));
    }
}
