package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import sfo.agent.rules.definition.AutoRules;
import sfo.agent.rules.definition.Timetable;
import sfo.agent.rules.definition.Timetable.Entry;
import sfo.agent.rules.definition.Timetable.Key;
import sfo.agent.rules.service.OverdueRules;
import sfo.config.load.Settings;
import sfo.ops.api.ServiceRuns;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views.ServiceState;
import sfo.protocol.control.Views.ServiceView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;

/**
 * Runs the jobs of the groups that this appliance serves, as scheduled by the {@link Timetable}. Each
 * service's history is stored on its volume, so the history survives a failover.
 */
public final class Services extends AbstractBehavior<Services.Command> {
    /** The retry interval if a service's history cannot be read, or the service is not yet allowed to run. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);
    /**
     * The longest time between checks for due services. Polling is needed because no event reports that the clock has
     * changed or that a destination is reachable again.
     */
    private static final Duration MAX_CHECK_INTERVAL = Duration.ofMinutes(1);

    sealed interface Command {}

    /** The definition that this appliance now serves; empty if it does not serve the group. */
    record Serving(String group, Optional<GroupDefinition> definition) implements Command {}

    /** Runs a service now, and replies when the run has ended. */
    public record RunNow(String group, String name, Consumer<String> progress, CompletableFuture<Answer> reply)
            implements Command {}

    /** @param wrong the services' problems, by group */
    public record Shown(List<ServiceView> services, Map<String, List<Reason>> wrong) {
        public static final Shown NOTHING = new Shown(List.of(), Map.of());
    }

    public record Show(CompletableFuture<Shown> reply) implements Command {}

    private record Loaded(Key key, AutoService service, ServiceRunner.Read read) implements Command {}

    /** @param taken true if this appliance has lost the right to run the service */
    private record Ended(Key key, AutoService service, ServiceHistory history, boolean taken) implements Command {}

    private record Progressed(Key key, AutoService service, String text) implements Command {}

    private record Load(Key key, AutoService service) implements Command {}

    private record LoadedForRun(Loaded loaded, RunNow run) implements Command {}

    private record CheckDue() implements Command {}

    /**
     * A service of a group that is served here.
     *
     * @param history empty until the history has been read
     * @param tried whether a read was attempted
     * @param trouble why the history could not be read
     */
    private record Known(
            AutoService service, Optional<ServiceHistory> history, boolean running, boolean tried, String trouble) {
        static Known unread(AutoService service, boolean tried, String trouble) {
            return new Known(service, Optional.empty(), false, tried, trouble);
        }

        static Known of(AutoService service, ServiceHistory history, boolean running) {
            return new Known(service, Optional.of(history), running, true, "");
        }
    }

    private final String appliance;
    private final List<Settings.Peer> peers;
    private final Predicate<String> isSilent;
    private final Clock clock;
    private final ActorRef<Command> self;
    private final ServiceRunner runner;
    private final TimerScheduler<Command> timers;
    private final Map<String, GroupDefinition> groups = new HashMap<>();
    private final Map<Key, Known> known = new LinkedHashMap<>();
    private final Map<Key, RunNow> waiting = new HashMap<>();

    /**
     * @param peers the other appliances, which can be a service's destination
     * @param isSilent tests whether a peer is currently unresponsive
     */
    static Behavior<Command> create(
            String self,
            List<Settings.Peer> peers,
            Predicate<String> isSilent,
            ServiceRuns host,
            ReplicaComparer sides,
            Clock clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new Services(
                self, peers, isSilent, new ServiceRunner(host, sides, self, clock, _ -> {}), clock, context, timers)));
    }

    private Services(
            String appliance,
            List<Settings.Peer> peers,
            Predicate<String> isSilent,
            ServiceRunner runner,
            Clock clock,
            ActorContext<Command> context,
            TimerScheduler<Command> timers) {
        super(context);
        this.appliance = appliance;
        this.peers = peers;
        this.isSilent = isSilent;
        this.runner = runner;
        this.clock = clock;
        this.self = context.getSelf();
        this.timers = timers;
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Serving.class, this::serving)
                .onMessage(Load.class, this::load)
                .onMessage(Loaded.class, this::loaded)
                .onMessage(CheckDue.class, tick -> startDue())
                .onMessage(RunNow.class, this::loadAndRun)
                .onMessage(LoadedForRun.class, c -> {
                    loaded(c.loaded());
                    return runNow(c.run());
                })
                .onMessage(Progressed.class, this::progressed)
                .onMessage(Ended.class, this::ended)
                .onMessage(Show.class, this::show)
                .build();
    }

    private Behavior<Command> serving(Serving c) {
        c.definition().ifPresentOrElse(d -> groups.put(c.group(), d), () -> groups.remove(c.group()));
        List<AutoService> services =
                c.definition().map(GroupDefinition::services).orElse(List.of());
        known.entrySet()
                .removeIf(e -> e.getKey().group().equals(c.group())
                        && !services.contains(e.getValue().service()));
        for (AutoService service : services) {
            Key key = new Key(c.group(), service.name());
            if (!known.containsKey(key)) {
                known.put(key, Known.unread(service, false, ""));
                self.tell(new Load(key, service));
            }
        }
        return startDue();
    }

    /** Whether the service is unchanged and its group is still served here. */
    private boolean isKnown(Key key, AutoService service) {
        Known now = known.get(key);
        return now != null && now.service().equals(service);
    }

    private boolean isLoaded(Key key) {
        Known now = known.get(key);
        return now != null && now.history().isPresent();
    }

    private Behavior<Command> load(Load c) {
        if (isKnown(c.key(), c.service()) && !isLoaded(c.key())) {
            var _ = runner.history(c.key().group(), c.service())
                    .thenAccept(read -> self.tell(new Loaded(c.key(), c.service(), read)));
        }
        return this;
    }

    private Behavior<Command> loaded(Loaded c) {
        if (!isKnown(c.key(), c.service()) || isLoaded(c.key())) {
            return this;
        }
        Optional<ServiceHistory> history = c.read().history();
        if (history.isEmpty()) {
            // Do not report the first refusal: the operation that enables the service may still be running.
            boolean tried =
                    Optional.ofNullable(known.get(c.key())).map(Known::tried).orElse(false);
            boolean said = c.read().allowed() || tried;
            return retryLater(c.key(), c.service(), said ? c.read().trouble() : "");
        }
        known.put(c.key(), Known.of(c.service(), history.get().settled(), false));
        return startDue();
    }

    private Behavior<Command> retryLater(Key key, AutoService service, String trouble) {
        known.put(key, Known.unread(service, true, trouble));
        timers.startSingleTimer(key, new Load(key, service), RETRY_INTERVAL);
        return this;
    }

    private List<Entry> entries() {
        List<Entry> entries = new ArrayList<>();
        known.forEach((key, k) -> k.history()
                .ifPresent(history -> entries.add(new Entry(
                        key.group(),
                        k.service(),
                        history.last().map(ServiceRun::started),
                        k.running(),
                        AutoRules.suspended(key.group(), k.service(), unseen(k.service()))
                                .isPresent()))));
        return entries;
    }

    private Optional<String> unseen(AutoService service) {
        Map<String, List<String>> addresses = new HashMap<>();
        peers.forEach(peer -> addresses.put(peer.appliance(), List.of(peer.host(), peer.mirrorAddress())));
        return AutoRules.unseen(service, addresses, isSilent);
    }

    private Behavior<Command> startDue() {
        Instant now = clock.instant();
        Timetable.Turn turn = Timetable.turn(entries(), now);
        turn.start().forEach(key -> start(key, now));
        if (known.isEmpty()) {
            timers.cancel(CheckDue.class);
        } else {
            Duration until = turn.look().map(at -> Duration.between(now, at)).orElse(MAX_CHECK_INTERVAL);
            Duration wait = until.compareTo(MAX_CHECK_INTERVAL) < 0 ? until.plusMillis(1) : MAX_CHECK_INTERVAL;
            timers.startSingleTimer(CheckDue.class, new CheckDue(), wait);
        }
        return this;
    }

    private void start(Key key, Instant now) {
        Known k = known.get(key);
        GroupDefinition group = groups.get(key.group());
        if (k == null || k.history().isEmpty() || group == null) {
            return;
        }
        ServiceHistory begun = k.history()
                .get()
                .and(new ServiceRun(
                        appliance,
                        now,
                        Optional.empty(),
                        ServiceRun.Outcome.RUNNING,
                        "",
                        ServiceRun.taskOf(k.service())));
        known.put(key, Known.of(k.service(), begun, true));
        var _ = runner.reportingTo(text -> self.tell(new Progressed(key, k.service(), text)))
                .run(group, k.service(), begun)
                .thenAccept(end -> self.tell(new Ended(key, k.service(), end.history(), end.taken())));
    }

    /**
     * Runs the service. First reads its history if that is not loaded yet, for example just after the service was
     * created or taken over.
     */
    private Behavior<Command> loadAndRun(RunNow c) {
        Key key = new Key(c.group(), c.name());
        Known unread = known.get(key);
        if (unread == null || isLoaded(key)) {
            return runNow(c);
        }
        var _ = runner.history(c.group(), unread.service())
                .thenAccept(read -> self.tell(new LoadedForRun(new Loaded(key, unread.service(), read), c)));
        return this;
    }

    private Behavior<Command> runNow(RunNow c) {
        Instant now = clock.instant();
        Key key = new Key(c.group(), c.name());
        Optional<Entry> entry =
                entries().stream().filter(e -> e.key().equals(key)).findFirst();
        if (entry.isEmpty()) {
            String trouble =
                    Optional.ofNullable(known.get(key)).map(Known::trouble).orElse("");
            c.reply()
                    .complete(Answer.refused(
                            "jobs of group " + c.group() + " have not resumed on this appliance"
                                    + (trouble.isEmpty() ? "" : ": " + trouble) + "; see: sfo status " + c.group(),
                            List.of()));
            return this;
        }
        Optional<String> busy = AutoRules.busy(entries(), entry.get());
        Optional<String> unseen = unseen(entry.get().service());
        if (busy.isPresent()) {
            c.reply().complete(Answer.of(ExitCode.BUSY, busy.get()));
        } else if (unseen.isPresent()) {
            c.reply()
                    .complete(Answer.refused(
                            "the destination is on " + unseen.get() + ", which is unreachable", List.of()));
        } else {
            waiting.put(key, c);
            start(key, now);
        }
        return this;
    }

    /** Shows the progress as the text of the run. It is not stored. */
    private Behavior<Command> progressed(Progressed c) {
        Known now = known.get(c.key());
        if (now != null && now.running() && now.service().equals(c.service())) {
            ServiceHistory history = now.history().orElseThrow();
            ServiceRun run = history.last().orElseThrow();
            var shown = new ServiceRun(run.appliance(), run.started(), run.ended(), run.outcome(), c.text());
            known.put(c.key(), Known.of(c.service(), history.endedBy(shown), true));
            Optional.ofNullable(waiting.get(c.key()))
                    .ifPresent(asked -> asked.progress().accept(c.text()));
        }
        return this;
    }

    private Behavior<Command> ended(Ended c) {
        Optional.ofNullable(waiting.remove(c.key()))
                .ifPresent(asked -> asked.reply().complete(answer(c)));
        if (!isKnown(c.key(), c.service())) {
            return startDue();
        }
        if (c.taken()) {
            return retryLater(c.key(), c.service(), "");
        }
        known.put(c.key(), Known.of(c.service(), c.history(), false));
        c.history()
                .last()
                .filter(r -> r.outcome() == ServiceRun.Outcome.FAILED)
                .ifPresent(r -> getContext()
                        .getLog()
                        .warn("job {} of group {}: {}", c.key().name(), c.key().group(), r.text()));
        return startDue();
    }

    private static Answer answer(Ended c) {
        ServiceRun run = c.history().last().orElseThrow();
        String what = "job " + c.key().name();
        return run.outcome() == ServiceRun.Outcome.DONE
                ? Answer.done(what + ": " + run.text(), run)
                : Answer.of(
                                ExitCode.NEEDS_ATTENTION,
                                what
                                        + (run.outcome() == ServiceRun.Outcome.FAILED
                                                ? " failed: "
                                                : " did not finish: ")
                                        + run.text())
                        .with(run);
    }

    private Behavior<Command> show(Show c) {
        Instant now = clock.instant();
        List<ServiceView> views = new ArrayList<>();
        Map<Key, Reason> problems = new HashMap<>();
        for (Entry entry : entries()) {
            Known k = known.get(entry.key());
            ServiceHistory history =
                    k == null ? ServiceHistory.NONE : k.history().orElse(ServiceHistory.NONE);
            views.add(OverdueRules.withDeadline(AutoRules.view(entry, history, now), now));
            AutoRules.wrong(entry.group(), entry.service(), history, unseen(entry.service()))
                    .ifPresent(reason -> problems.put(entry.key(), reason));
        }
        known.forEach((key, k) -> {
            if (k.history().isEmpty()) {
                ServiceView resuming = AutoRules.unknown(key.group(), k.service(), ServiceState.RESUMING);
                if (k.trouble().isEmpty()) {
                    views.add(resuming);
                } else {
                    views.add(OverdueRules.withDeadline(resuming, now));
                    problems.put(key, AutoRules.unread(key.group(), k.service(), k.trouble()));
                }
            }
        });
        views.sort(Comparator.comparing(ServiceView::group)
                .thenComparing(v -> v.service().name()));
        Map<String, List<Reason>> wrong = new HashMap<>();
        for (ServiceView view : views) {
            Optional.ofNullable(
                            problems.get(new Key(view.group(), view.service().name())))
                    .or(() -> OverdueRules.of(view, views, now).map(OverdueRules.Overdue::reason))
                    .ifPresent(reason -> wrong.computeIfAbsent(view.group(), g -> new ArrayList<>())
                            .add(reason));
        }
        c.reply().complete(new Shown(List.copyOf(views), wrong));
        return this;
    }
}
