package sfo.agent.boot;

import akka.actor.typed.javadsl.ActorContext;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.ReadOnlyCommands;
import sfo.agent.monitor.Monitor;
import sfo.agent.operations.Operations;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.agent.web.Routes;
import sfo.agent.web.WebServer;
import sfo.config.load.Monitoring;
import sfo.protocol.peer.RemoteCommand;

/** Runs the monitor and the HTTP server. Both outlive the actor systems. */
final class MonitoringPart implements Part {
    private static final Logger LOG = LoggerFactory.getLogger(MonitoringPart.class);

    private final Monitor monitor;
    private final Function<AgentContext, Supplier<Operations>> operations;
    private Optional<WebServer> server = Optional.empty();

    MonitoringPart(Monitor monitor, Function<AgentContext, Supplier<Operations>> operations) {
        this.monitor = monitor;
        this.operations = operations;
    }

    @Override
    public void open(AgentContext agent) {
        Supplier<Operations> source = operations.apply(agent);
        monitor.start(() -> source.get().monitoring());
        Routes routes = new Routes(
                source,
                monitor::latest,
                arguments -> ReadOnlyCommands.run(new RemoteCommand(arguments, 80), source, "http"));
        agent.settings().monitoring().http().ifPresent(http -> listen(http, routes));
    }

    /** The groups need their agent more than a dashboard, so a failure here does not stop the start. */
    private void listen(Monitoring.Http http, Routes routes) {
        String address = http.listen().getHostString() + ":" + http.listen().getPort();
        try {
            server = Optional.of(WebServer.start(http, routes));
            LOG.info("Serving the dashboard and metrics on {}", address);
        } catch (IOException e) {
            String why = "cannot serve HTTP on " + address + ": " + e;
            LOG.error("{}", why);
            monitor.reportFault(why);
        }
    }

    @Override
    public void start(ActorContext<?> context, AgentContext agent) {
        // It has no actors.
    }

    @Override
    public void close() {
        server.ifPresent(WebServer::close);
        monitor.close();
    }
}
