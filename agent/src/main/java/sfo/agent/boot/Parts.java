package sfo.agent.boot;

import java.util.List;
import sfo.agent.control.ControlPart;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.Operations;
import sfo.agent.operations.local.LocalOperations;
import sfo.agent.runtime.Part;
import sfo.agent.startup.StartRefused;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.ops.api.NoHost;
import sfo.ops.embedded.EmbeddedHost;
import sfo.ops.linux.LinuxHost;

/** The single list of the parts that make up an agent. */
final class Parts {
    private Parts() {}

    static List<Part> of(Settings settings) {
        GroupsPart groups = new GroupsPart(host(settings));
        JoinPart join = new JoinPart();
        return List.of(groups, join, new ControlPart(agent -> {
            Operations operations = LocalOperations.of(agent, groups, join.service());
            return () -> {
                groups.registry();
                return operations;
            };
        }));
    }

    private static Host host(Settings settings) {
        if (settings.witness()) {
            return new NoHost();
        }
        if (settings.adapters().embedded().isEmpty()) {
            return new LinuxHost(settings, () -> Tls.context(settings.tls()));
        }
        try {
            return EmbeddedHost.open(settings);
        } catch (HostException e) {
            throw new StartRefused(String.valueOf(e.getMessage()), e);
        }
    }
}
