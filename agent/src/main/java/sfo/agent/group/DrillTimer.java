package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/** Starts the scheduled drills of the groups for which this appliance is the standby, one at a time. */
final class DrillTimer extends AbstractBehavior<DrillTimer.Command> {
    private static final Duration TICK = Duration.ofSeconds(10);

    sealed interface Command {}

    /** A group's state after a change. */
    record Changed(String group, GroupState state, ActorRef<GroupMember.Command> member) implements Command {}

    private record Tick() implements Command {}

    private record Ended(String group, Optional<Answer> answer, String error) implements Command {}

    private final GroupEnvironment around;
    private final TimerScheduler<Command> timers;
    private final Map<String, Changed> scheduled = new TreeMap<>();
    private final Set<String> running = new HashSet<>();
    /** Why each group's scheduled drill was last refused. Used to avoid logging the same reason repeatedly. */
    private final Map<String, String> refusals = new HashMap<>();

    static Behavior<Command> create(GroupEnvironment around) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new DrillTimer(context, timers, around)));
    }

    private DrillTimer(ActorContext<Command> context, TimerScheduler<Command> timers, GroupEnvironment around) {
        super(context);
        context.setLoggerName(DrillTimer.class);
        this.around = around;
        this.timers = timers;
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Changed.class, this::changed)
                .onMessage(Tick.class, tick -> tick())
                .onMessage(Ended.class, this::ended)
                .build();
    }

    private Behavior<Command> changed(Changed c) {
        scheduled.remove(c.group());
        if (!c.state().destroyed()
                && DrillRules.isStandby(c.state(), around.self())
                && c.state().definition().flatMap(GroupDefinition::drills).isPresent()) {
            scheduled.put(c.group(), c);
        }
        if (scheduled.isEmpty()) {
            timers.cancelAll();
        } else if (!timers.isTimerActive(new Tick())) {
            timers.startTimerWithFixedDelay(new Tick(), TICK);
        }
        return this;
    }

    private Behavior<Command> tick() {
        if (running.isEmpty()) {
            startNext(scheduled.keySet().stream());
        }
        return this;
    }

    private void startNext(Stream<String> groups) {
        groups.map(scheduled::get).filter(this::isDue).findFirst().ifPresent(due -> {
            running.add(due.group());
            CompletableFuture<GroupViews.Known> known = new CompletableFuture<>();
            due.member().tell(new GroupMember.Show(known));
            getContext()
                    .pipeToSelf(
                            known.orTimeout(TICK.toSeconds(), TimeUnit.SECONDS)
                                    .thenCompose(it -> new DrillRunner(around.runner(), around.history(), around.self())
                                            .run(it, new Requests.Operator(0, "agent", "scheduled"), step -> {})),
                            (answer, e) -> new Ended(
                                    due.group(), Optional.ofNullable(answer), e == null ? "" : Failures.why(e)));
        });
    }

    private boolean isDue(Changed group) {
        return DrillRules.isDue(
                group.state().definition().flatMap(GroupDefinition::drills).orElseThrow(),
                around.host().drills().flatMap(drills -> drills.last(group.group())),
                Instant.now());
    }

    /** Handles the end of a drill. A refused drill stays due, but does not delay the other groups' drills. */
    private Behavior<Command> ended(Ended c) {
        running.remove(c.group());
        if (c.answer().isEmpty()) {
            getContext().getLog().warn("cannot run the scheduled drill of group {}: {}", c.group(), c.error());
        } else if (c.answer().get().body().isPresent()) {
            refusals.remove(c.group());
            getContext().getLog().info("{}", c.answer().get().text());
        } else {
            String why = c.answer().get().reasons().stream()
                    .map(Reason::text)
                    .findFirst()
                    .orElse(c.answer().get().text());
            if (!why.equals(refusals.put(c.group(), why))) {
                getContext().getLog().warn("the scheduled drill of group {} is postponed: {}", c.group(), why);
            }
        }
        startNext(scheduled.keySet().stream().filter(group -> group.compareTo(c.group()) > 0));
        return this;
    }
}
