package sfo.agent.boot;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.ReadOnlyCommands;
import sfo.agent.history.History;
import sfo.agent.join.Renewals;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.monitor.ActionLog;
import sfo.agent.monitor.ClusterView;
import sfo.agent.monitor.Monitor;
import sfo.agent.monitor.SettingsSync;
import sfo.agent.operations.MonitoringOperations;
import sfo.agent.operations.Operations;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.agent.web.Actions;
import sfo.agent.web.Routes;
import sfo.agent.web.WebServer;
import sfo.config.load.Monitoring;
import sfo.protocol.model.Endpoints;
import sfo.protocol.peer.RemoteCommand;
import sfo.protocol.peer.SharedSettings;

/** Runs the monitor and the HTTP servers. They outlive the actor systems. */
final class MonitoringPart implements Part {
    private static final Logger LOG = LoggerFactory.getLogger(MonitoringPart.class);

    private final Monitor monitor;
    private final SettingsSync sync;
    private final ActionLog actionLog;
    private final History history;
    private final Function<AgentContext, Supplier<Operations>> operations;
    private Optional<WebServer> server = Optional.empty();
    private Optional<RemoteDashboard> remote = Optional.empty();
    private Optional<ClusterView> cluster = Optional.empty();

    MonitoringPart(
            Monitor monitor,
            SettingsSync sync,
            ActionLog actionLog,
            History history,
            Function<AgentContext, Supplier<Operations>> operations) {
        this.monitor = monitor;
        this.sync = sync;
        this.actionLog = actionLog;
        this.history = history;
        this.operations = operations;
    }

    @Override
    public void open(AgentContext agent) {
        Supplier<Operations> source = operations.apply(agent);
        Supplier<MonitoringOperations> observed = () -> source.get().monitoring();
        monitor.use(SharedSettings.NONE, observed);
        monitor.follow(agent.helloClient());
        Actions actions = new Actions(source, actionLog);
        ClusterView view = new ClusterView(() -> source.get().reports());
        cluster = Optional.of(view);
        Routes routes = new Routes(
                source,
                monitor::latest,
                arguments -> ReadOnlyCommands.run(new RemoteCommand(arguments, 80), source, "http"),
                actions,
                view);
        agent.settings().monitoring().http().ifPresent(http -> listen(http, routes));
        RemoteDashboard dashboard =
                new RemoteDashboard(agent.settings(), new Renewals(agent.settings(), agent.helloClient()), routes);
        remote = Optional.of(dashboard);
        sync.start(agent.settings(), agent.helloClient(), shared -> {
            monitor.use(shared, observed);
            actions.useTokens(
                    shared.dashboard().operatorToken(), shared.dashboard().storageToken());
            if (shared.dashboard().remote()
                    || agent.settings().monitoring().http().isPresent()) {
                view.start();
            }
            return follow(dashboard, shared.dashboard());
        });
    }

    private String follow(RemoteDashboard dashboard, SharedSettings.Dashboard wanted) throws IOException {
        try {
            String url = dashboard.follow(wanted);
            monitor.clearFault("https");
            return url;
        } catch (IOException e) {
            monitor.reportFault("https", e.getMessage() + "; the agent tries again every minute", "sfo dashboard set");
            throw e;
        }
    }

    @Override
    public List<PeerEndpoint<?>> endpoints() {
        return Stream.concat(sync.endpoints().stream(), Stream.of(monitor.endpoint()))
                .toList();
    }

    /**
     * Starts the HTTP server. If that fails, the agent keeps running, because the groups need it even without a
     * dashboard.
     */
    private void listen(Monitoring.Http http, Routes routes) {
        String address =
                Endpoints.of(http.listen().getHostString(), http.listen().getPort());
        try {
            server = Optional.of(WebServer.start(http, routes));
            LOG.info("Serving the dashboard and metrics on {}", address);
        } catch (IOException e) {
            String why = "cannot serve HTTP on " + address + ": " + e;
            LOG.error("{}", why);
            monitor.reportFault("http", why + "; correct this, then restart the agent", "systemctl restart sfo-agent");
        }
    }

    @Override
    public void close() {
        sync.close();
        remote.ifPresent(RemoteDashboard::close);
        server.ifPresent(WebServer::close);
        cluster.ifPresent(ClusterView::close);
        monitor.close();
        history.close();
    }
}
