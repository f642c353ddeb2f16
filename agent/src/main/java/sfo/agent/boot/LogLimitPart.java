package sfo.agent.boot;

import org.slf4j.LoggerFactory;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.linux.LinuxHost;
import sfo.ops.linux.LogLimit;

/**
 * On a Linux host, starts the process that limits the size of the servers' logs. The agent also works without that
 * process.
 */
record LogLimitPart(Host host) implements Part {
    @Override
    public void open(AgentContext agent) {
        try {
            if (host instanceof LinuxHost) {
                LogLimit.start(new Exec(), agent.settings().run());
            }
        } catch (HostException e) {
            LoggerFactory.getLogger(LogLimitPart.class)
                    .warn("Cannot limit the size of the servers' logs: {}", e.getMessage());
        }
    }
}
