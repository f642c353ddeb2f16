package sfo.agent.boot;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import sfo.agent.control.ControlPart;
import sfo.agent.group.GroupsPart;
import sfo.agent.history.History;
import sfo.agent.monitor.ActionLog;
import sfo.agent.monitor.Monitor;
import sfo.agent.monitor.SettingsSync;
import sfo.agent.operations.Operations;
import sfo.agent.operations.local.LocalOperations;
import sfo.agent.runtime.AgentContext;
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
        Host host = host(settings);
        History history = new History(settings.appliance(), settings.data());
        GroupsPart groups = new GroupsPart(host, history);
        JoinPart join = new JoinPart();
        Monitor monitor = new Monitor(settings, history);
        SettingsSync sync = new SettingsSync(settings.data());
        ActionLog actions = new ActionLog(settings.data(), history);
        // All parts share one Operations instance, because it tracks the operations in progress.
        Map<AgentContext, Operations> shared = new HashMap<>();
        Function<AgentContext, Supplier<Operations>> operations = agent -> {
            Operations local = shared.computeIfAbsent(
                    agent, own -> LocalOperations.of(own, groups, join.service(), monitor, sync, actions));
            return () -> {
                groups.registry();
                return local;
            };
        };
        return List.of(
                groups,
                join,
                new ControlPart(operations),
                new LogLimitPart(host),
                new MonitoringPart(monitor, sync, actions, history, operations),
                new ShutdownHandover(host, operations));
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
