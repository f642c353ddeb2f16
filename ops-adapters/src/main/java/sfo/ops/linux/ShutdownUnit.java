package sfo.ops.linux;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Systemd;

/** A transient systemd unit that releases the volumes at a system shutdown if the agent is not running then. */
final class ShutdownUnit {
    private static final Logger LOG = LoggerFactory.getLogger(ShutdownUnit.class);
    private static final String UNIT = "sfo-shutdown.service";
    private static final String SCRIPT = "release-volumes.sh";

    private ShutdownUnit() {}

    /** Updates the script, and starts the unit unless an earlier agent has. A failure is only logged. */
    static void install(Exec exec, Path run, Path mounts) {
        // Install the unit only under sfo-agent.service, which sets this variable. An agent that was started by hand
        // must not leave a unit behind.
        if (!Systemd.isRunning() || System.getenv("SFO_GATE_FILE") == null) {
            return;
        }
        Path script = run.resolve(SCRIPT).toAbsolutePath();
        Call call = Call.within(Duration.ofSeconds(10));
        try (InputStream in = ShutdownUnit.class.getResourceAsStream(SCRIPT)) {
            if (in == null) {
                throw new IOException("the bundled script " + SCRIPT + " is missing");
            }
            Durable.write(script, in.readAllBytes());
            if (!exec.run(call, "systemctl", "is-active", UNIT).ok()) {
                // Units stop in reverse order: the agent, this unit, and then the network and the mounts.
                exec.need(
                        call,
                        "systemd-run",
                        "--quiet",
                        "--collect",
                        "--no-block",
                        "--remain-after-exit",
                        "--unit=" + UNIT,
                        "--description=simple-failover volume release at shutdown",
                        "--property=Before=sfo-agent.service",
                        "--property=After=network-online.target network.target local-fs.target remote-fs.target",
                        "--property=TimeoutStopSec=3min",
                        "--property=ExecStop=/bin/sh \"" + script + "\" " + mounts,
                        "true");
            }
        } catch (IOException | HostException e) {
            LOG.warn(
                    "Cannot start {}, so only a running agent releases the volumes at a shutdown: {}",
                    UNIT,
                    e.getMessage());
        }
    }
}
