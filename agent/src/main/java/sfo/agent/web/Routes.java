package sfo.agent.web;

import com.fasterxml.jackson.annotation.JsonRawValue;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.agent.monitor.ActionLog;
import sfo.agent.monitor.ClusterView;
import sfo.agent.operations.Operations;
import sfo.agent.rules.access.Reach;
import sfo.agent.rules.alert.Observation;
import sfo.agent.rules.alert.Outlook;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.peer.Finding;
import sfo.protocol.peer.RemoteCommand;

/**
 * Maps paths to responses.
 *
 * @param operations throws while the actor system is not running
 * @param commands runs a read-only command line
 */
public record Routes(
        Supplier<Operations> operations,
        Supplier<Optional<Observation>> observation,
        Function<List<String>, RemoteCommand.Output> commands,
        Actions actions,
        ClusterView cluster) {
    private static final Duration STATUS_LIMIT = Duration.ofSeconds(12);
    private static final String API = "/api/v1/";
    private static final Pattern FILE = Pattern.compile("/[a-z0-9-]+\\.(html|css|js|svg)");
    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml");
    /** A path segment that the CLI parser cannot mistake for an option or an argument file. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][\\w.-]{0,252}");
    /** The routes that the group's active appliance answers. */
    private static final Set<String> ON_ACTIVE = Set.of("services 1", "clients 1", "quotas 1");

    private static final String SNAPSHOTS = "snapshots 1";
    /**
     * The command for each route, keyed by the first path segment and the number of further segments, which become its
     * arguments.
     */
    private static final Map<String, String> COMMANDS = Map.ofEntries(
            Map.entry("status 0", "status"),
            Map.entry("status 1", "status"),
            Map.entry("members 0", "members"),
            Map.entry("history 0", "history"),
            Map.entry("history 1", "history"),
            Map.entry("check 1", "check"),
            Map.entry("plan 1", "plan"),
            Map.entry("volumes 0", "volume show"),
            Map.entry("shares 0", "share list"),
            Map.entry("targets 0", "target list"),
            Map.entry("services 0", "job list"),
            // Sent to the active appliance, whose release may know only this name of the command.
            Map.entry("services 1", "auto list"),
            Map.entry("clients 1", "clients"),
            Map.entry("quotas 1", "share usage"),
            Map.entry(SNAPSHOTS, "snapshot list"),
            Map.entry("backups 0", "backup list"),
            Map.entry("backups 3", "backup diff"),
            Map.entry("plugins 0", "plugin list"),
            Map.entry("certificates 0", "cert show"),
            Map.entry("alerts 0", "alert list"));

    private record Overview(
            @com.fasterxml.jackson.annotation.JsonUnwrapped Observation observation, List<Finding> alerts) {}

    /** @param warnings why the list may be incomplete */
    private record Snapshots(@JsonRawValue String snapshots, List<String> warnings) {}

    Response get(String path) throws IOException {
        return switch (path) {
            case "/" -> file("/index.html");
            case "/healthz" -> observed(seen -> Response.text(200, "ok"));
            case "/metrics" ->
                observed(seen -> new Response(
                        200,
                        "text/plain; version=0.0.4; charset=utf-8",
                        Metrics.render(
                                seen, findings(), operations.get().alerts().deliveries())));
            case API + "outlook" -> Response.json(outlook());
            case API + "cluster" -> Response.json(cluster.summary());
            case API + "cluster/lists" -> Response.json(cluster.lists());
            case API + "overview" -> observed(seen -> Response.json(new Overview(seen, findings())));
            default ->
                path.startsWith(API)
                        ? command(List.of(path.substring(API.length()).split("/", -1)))
                        : file(path);
        };
    }

    private Outlook outlook() {
        Operations agent = operations.get();
        Views.StatusView status = agent.appliance()
                .status()
                .thenCombine(
                        agent.backups().listPromptly(), (view, backups) -> view.withBackups(backups.orElse(List.of())))
                .toCompletableFuture()
                .orTimeout(STATUS_LIMIT.toSeconds(), TimeUnit.SECONDS)
                .join();
        return Outlook.of(
                status, observation.get(), findings(), agent.failovers().sharedHistory(), Instant.now());
    }

    /** Whether the path is one of the dashboard's own files, which are the same on every appliance. */
    static boolean isFile(String path) {
        return path.equals("/") || FILE.matcher(path).matches();
    }

    private List<Finding> findings() {
        return operations.get().alerts().findings().orElse(List.of());
    }

    private Response observed(Function<Observation, Response> answer) {
        return observation
                .get()
                .map(answer)
                .orElseGet(
                        () -> Response.text(503, "The agent is starting, or cannot determine its state. See its log."));
    }

    private Response command(List<String> segments) {
        String route = segments.get(0) + " " + (segments.size() - 1);
        if (route.equals("charts 2")) {
            return Response.json(cluster.charts(segments.get(1) + "/" + segments.get(2)));
        }
        if (route.equals("actions 1")) {
            Optional<ActionLog.Entry> entry = actions.find(segments.get(1));
            // The page that waits for this action shows its effect next.
            entry.flatMap(ActionLog.Entry::ended).ifPresent(_ -> cluster.askNow());
            return entry.map(Response::json).orElseGet(Routes::notFound);
        }
        if (route.equals("access 3")) {
            return access(segments.get(1), segments.get(2), segments.get(3));
        }
        String command = COMMANDS.get(route);
        if (command == null
                || !segments.stream().allMatch(segment -> NAME.matcher(segment).matches())) {
            return notFound();
        }
        List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
        arguments.addAll(segments.subList(1, segments.size()));
        arguments.add("--json");
        RemoteCommand.Output output =
                ON_ACTIVE.contains(route) ? onActive(segments.get(1), arguments) : commands.apply(arguments);
        if (output.out().isBlank()) {
            return Response.text(503, output.err().strip());
        }
        if (route.equals(SNAPSHOTS) && output.exit() == ExitCode.DONE.code()) {
            return Response.json(new Snapshots(
                    output.out().strip(),
                    output.err()
                            .lines()
                            .map(line -> line.replaceFirst("^warning: ", ""))
                            .toList()));
        }
        // A refusal is a valid result of a check, so it also gets status 200.
        boolean answered = output.exit() == ExitCode.DONE.code() || output.exit() == ExitCode.REFUSED.code();
        int status = answered ? 200 : output.exit() == ExitCode.USAGE.code() ? 404 : 503;
        return new Response(status, Response.JSON, output.out().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Who can reach a share's files. The read token suffices, because the answer follows from the lists of shares and
     * users, which that token shows.
     */
    private Response access(String group, String protocol, String encodedName) {
        String name = URI.create("/" + encodedName).getPath().substring(1);
        return operations.get().appliance().status().toCompletableFuture().join().groups().stream()
                .map(Views.GroupView::definition)
                .filter(definition -> definition.name().equals(group))
                .flatMap(definition -> definition.shares().stream()
                        .filter(share -> share.name().equals(name)
                                && share.protocol().name().equalsIgnoreCase(protocol))
                        .map(share -> Response.json(Reach.of(definition, share))))
                .findFirst()
                .orElseGet(() -> Response.text(404, "This appliance knows no such share."));
    }

    private RemoteCommand.Output onActive(String group, List<String> arguments) {
        return observation.get().stream()
                .flatMap(seen -> seen.status().groups().stream()
                        .filter(view -> view.definition().name().equals(group)
                                && !view.claim().isNone())
                        .map(view -> view.claim().appliance())
                        .filter(active -> !active.equals(seen.status().appliance())))
                .findFirst()
                .map(active -> operations
                        .get()
                        .peers()
                        .run(active, new RemoteCommand(arguments, 80))
                        .toCompletableFuture()
                        .join()
                        .output())
                .orElseGet(() -> commands.apply(arguments));
    }

    private static Response file(String path) throws IOException {
        Matcher name = FILE.matcher(path);
        try (InputStream in = name.matches() ? Routes.class.getResourceAsStream("/web" + path) : null) {
            return in == null
                    ? notFound()
                    : new Response(200, Objects.requireNonNull(TYPES.get(name.group(1))), in.readAllBytes());
        }
    }

    private static Response notFound() {
        return Response.text(404, "Not found. Try /, /healthz, /metrics or /api/v1/status.");
    }
}
