package sfo.agent.monitor;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.history.History;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.operations.AlertOperations;
import sfo.agent.operations.MonitoringOperations;
import sfo.agent.rules.alert.Alert;
import sfo.agent.rules.alert.AlertRules;
import sfo.agent.rules.alert.AlertTracker;
import sfo.agent.rules.alert.ClusterFindings;
import sfo.agent.rules.alert.Notice;
import sfo.agent.rules.alert.Observation;
import sfo.agent.rules.history.HistoryRules;
import sfo.config.load.Monitoring;
import sfo.config.load.Settings;
import sfo.ops.exec.Exec;
import sfo.protocol.peer.Finding;
import sfo.protocol.peer.MemberNews;
import sfo.protocol.peer.SharedSettings;

/**
 * Observes the appliance whenever its state changes, and sends the resulting alerts. It runs on its own threads, outside
 * the actor system, so it also reports an agent whose actors are stuck.
 */
public final class Monitor implements AlertOperations, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Monitor.class);
    private static final Duration TICK = Duration.ofMillis(500);
    private static final Duration REFRESH = Duration.ofSeconds(30);
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final Settings settings;
    private final AlertRules rules;
    private final AlertFile file;
    private final NewsExchange peers;
    private final Exec exec = new Exec();
    private final Map<Channel, Outbox> outboxes = new ConcurrentHashMap<>();
    private volatile List<Channel> channels = List.of();
    private volatile Optional<Heartbeat> heartbeat = Optional.empty();
    private volatile boolean on;
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("monitor").factory());
    private final long started = millis();
    private final Instant startedAt = Instant.now();

    private volatile AlertTracker tracker = AlertTracker.of(List.of(), started);
    private volatile Optional<Observation> latest = Optional.empty();

    private volatile long observed;
    private final Map<String, Alert> faults = new ConcurrentHashMap<>();

    // Used only on the clock's thread.
    private final Set<String> ended = new HashSet<>();
    private final Arrivals arrivals = new Arrivals();
    private Object fingerprint = "";
    private List<Alert> conditions = List.of();

    public Monitor(Settings settings, History history) {
        Monitoring monitoring = settings.monitoring();
        this.settings = settings;
        this.rules = new AlertRules(
                monitoring.volumeFullPercent(), settings.backups().every());
        this.file = new AlertFile(settings.data().resolve("alerts.json"));
        this.peers = new NewsExchange(
                settings.peers().stream()
                        .filter(peer -> !peer.witness() && !settings.witness())
                        .toList(),
                history);
    }

    /** Where the other members ask for this appliance's alerts and history. */
    public PeerEndpoint<?> endpoint() {
        return peers.endpoint(() -> tracker.findings(settings.appliance()));
    }

    /** Begins to collect the other members' alerts and history. */
    public void follow(HelloClient client) {
        long millis = NewsExchange.INTERVAL.toMillis();
        NewsExchange.Source source = (peer, request) -> client.post(peer, MemberNews.PATH, request, MemberNews.class);
        Predicate<String> isUp =
                name -> latest.filter(seen -> AlertRules.isUp(seen, name)).isPresent();
        var _ = clock.scheduleWithFixedDelay(() -> peers.ask(source, isUp), millis, millis, TimeUnit.MILLISECONDS);
    }

    /**
     * Sets the alert channels to those in {@code shared} plus those in the settings file. An unchanged channel keeps
     * its queue. Also starts monitoring, if the settings now require it.
     *
     * @param source supplies the operations; throws while the actor system is not running
     */
    public synchronized void use(SharedSettings shared, Supplier<MonitoringOperations> source) {
        List<Channel> wanted = channels(settings.monitoring(), shared.alerts());
        if (!wanted.equals(channels)) {
            wanted.forEach(channel ->
                    outboxes.computeIfAbsent(channel, _ -> new Outbox(channel, Duration.ofSeconds(1)).start()));
            channels.stream()
                    .filter(channel -> !wanted.contains(channel))
                    .forEach(channel ->
                            Objects.requireNonNull(outboxes.remove(channel)).close());
            channels = wanted;
        }
        heartbeat = shared.alerts()
                .heartbeat()
                .map(URI::create)
                .map(url -> heartbeat.filter(same -> same.url().equals(url)).orElseGet(() -> new Heartbeat(url)));
        if (!on
                && (settings.monitoring().isOn()
                        || !wanted.isEmpty()
                        || heartbeat.isPresent()
                        || shared.dashboard().remote())) {
            tracker = AlertTracker.of(file.read(), millis());
            on = true;
            var _ = clock.scheduleWithFixedDelay(
                    () -> tick(source), TICK.toMillis(), TICK.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private List<Channel> channels(Monitoring own, SharedSettings.Alerts shared) {
        Set<Channel> all = new LinkedHashSet<>();
        own.webhooks().forEach(url -> all.add(new Webhook(url)));
        own.mail().ifPresent(mail -> all.add(new Mailer(mail)));
        if (!own.command().isEmpty()) {
            all.add(new LocalCommand(own.command(), exec));
        }
        shared.webhooks().forEach(url -> all.add(new Webhook(URI.create(url))));
        shared.mail().ifPresent(mail -> all.add(Mailer.of(mail)));
        return List.copyOf(all);
    }

    /** The latest observation; empty before the first observation, and while the state cannot be determined. */
    public Optional<Observation> latest() {
        return latest.filter(
                seen -> millis() - observed < REFRESH.plus(LIMIT).plus(LIMIT).toMillis());
    }

    /** Raises an alert about an HTTP listener, which lasts until {@link #clearFault}. */
    public void reportFault(String listener, String why, String command) {
        faults.put(
                listener,
                new Alert(
                        Alert.Kind.MONITORING_FAILED,
                        listener,
                        Alert.Severity.WARNING,
                        "the dashboard and metrics are unavailable",
                        why,
                        command));
    }

    public void clearFault(String listener) {
        faults.remove(listener);
    }

    private void tick(Supplier<MonitoringOperations> source) {
        List<Alert> holding;
        try {
            observe(source.get());
            holding = conditions;
            if (latest.filter(AlertRules::allServed).isPresent()) {
                heartbeat.ifPresent(Heartbeat::beat);
            }
        } catch (ExecutionException | TimeoutException | RuntimeException e) {
            // The state is unknown, so keep the existing alerts raised and add an alert for this failure.
            Alert failure = AlertRules.monitoringFailed(
                    settings.appliance(), String.valueOf(Objects.requireNonNullElse(e.getCause(), e)));
            holding = Stream.concat(conditions.stream(), Stream.of(failure)).toList();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return;
        }
        List<Alert> all = new ArrayList<>(holding);
        all.addAll(faults.values());
        all.addAll(peers.failures());
        deliveries().stream()
                .filter(last -> !last.error().isEmpty())
                .forEach(last -> all.add(AlertRules.channelFailed(last.channel(), last.error())));
        AlertTracker.Result result = tracker.on(
                all,
                alert -> latest.filter(seen -> AlertRules.isExplained(seen, alert, all))
                        .isPresent(),
                millis(),
                Instant.now());
        tracker = result.next();
        result.notices().forEach(this::send);
        if (!result.notices().isEmpty()) {
            file.write(tracker.active());
        }
    }

    private void observe(MonitoringOperations source)
            throws InterruptedException, ExecutionException, TimeoutException {
        Object now = source.fingerprint().toCompletableFuture().get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        if (now.equals(fingerprint) && millis() - observed < REFRESH.toMillis()) {
            return;
        }
        Observation seen = source.observe().toCompletableFuture().get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        fingerprint = now;
        observed = millis();
        latest = Optional.of(seen);
        arrivals.onObserved(seen.status().members(), seen.down(), observed);
        conditions = rules.conditions(seen).stream()
                .filter(alert ->
                        alert.kind() != Alert.Kind.APPLIANCE_DOWN || !arrivals.isAwaited(alert.subject(), observed))
                .toList();
        AlertRules.ended(seen, ended).stream()
                .filter(notice -> notice.since().isAfter(startedAt))
                .forEach(this::send);
        seen.operations().stream()
                .filter(saga -> saga.ended().isPresent())
                .map(HistoryRules::key)
                .forEach(ended::add);
    }

    private void send(Notice notice) {
        Message message = Message.of(settings.appliance(), notice);
        outboxes.values().forEach(outbox -> outbox.add(message));
        LOG.info("{}", message.title());
    }

    @Override
    public Optional<List<Finding>> findings() {
        List<Finding> all = ClusterFindings.of(tracker.findings(settings.appliance()), peers.findings());
        return on || !all.isEmpty() ? Optional.of(all) : Optional.empty();
    }

    /** Channels to one host have the same name, so only the worst of them is listed. */
    @Override
    public List<Delivery> deliveries() {
        Map<String, Delivery> byName = new TreeMap<>();
        Stream.concat(outboxes.values().stream().map(Outbox::last), Stream.of(heartbeat.flatMap(Heartbeat::last)))
                .flatMap(Optional::stream)
                .forEach(last -> byName.merge(
                        last.channel(), last, (one, other) -> one.error().isEmpty() ? other : one));
        return List.copyOf(byName.values());
    }

    @Override
    public CompletionStage<List<AlertOperations.Delivery>> test() {
        Alert alert = new Alert(
                Alert.Kind.TEST,
                settings.appliance(),
                Alert.Severity.INFO,
                "test alert",
                "An administrator ran sfo alert test. Nothing is wrong.",
                "");
        Message message = Message.of(settings.appliance(), new Notice(Notice.State.EVENT, alert, Instant.now()));
        List<CompletableFuture<AlertOperations.Delivery>> all = channels.stream()
                .flatMap(channel -> Stream.ofNullable(outboxes.get(channel)))
                .map(outbox -> CompletableFuture.supplyAsync(
                        () -> outbox.sendNow(message),
                        Thread.ofPlatform().daemon().name("alert test")::start))
                .toList();
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
    }

    private static long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public void close() {
        clock.shutdownNow();
        outboxes.values().forEach(Outbox::close);
    }
}
