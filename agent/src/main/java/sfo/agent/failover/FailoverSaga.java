package sfo.agent.failover;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.SignalHandler;
import akka.serialization.SerializationExtension;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import sfo.agent.failover.StepRunner.Outcome;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.Adjustment;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.RepairRules;
import sfo.agent.rules.saga.SagaDecision;
import sfo.agent.rules.saga.SagaEffect;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaRequest.Adjust;
import sfo.agent.rules.saga.SagaRequest.Look;
import sfo.agent.rules.saga.SagaRequest.MayOpen;
import sfo.agent.rules.saga.SagaRequest.Open;
import sfo.agent.rules.saga.SagaRequest.Prepare;
import sfo.agent.rules.saga.SagaRules;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Reason;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * Applies or reverts one plan. {@link SagaRules} makes the decisions; this actor stores each decision, and then has the
 * {@link StepRunner} carry it out. After a restart, the actor inspects the host and resumes applying or reverting.
 */
public final class FailoverSaga extends EventSourcedBehavior<FailoverSaga.Command, SagaEvent, SagaState> {
    /** The delay before a failed revert is retried, multiplied by the number of failures. */
    private static final Duration RETRY = Duration.ofMillis(300);

    /** A later {@link Prepare} belongs to a new attempt. */
    private static final Duration SAME_ATTEMPT = Duration.ofSeconds(10);

    public sealed interface Command {}

    /** Carries a request from the group's member, or the outcome of a step. */
    public record Submit(SagaRequest order) implements Command {}

    public record Show(Consumer<SagaState> reply) implements Command {}

    /** An inspection or a repair has ended. */
    private record Finished(Told result) implements Command {}

    private record RevertNow(Step step) implements Command {}

    /** The saga's notifications to its parent. */
    public sealed interface Told {
        String saga();

        record Moved(String saga, SagaState state) implements Told {}

        /**
         * All resources are stopped, so the group can be handed over. If a handover permit was stored before a restart,
         * the state contains it.
         */
        record WantsHandOver(String saga, SagaState state) implements Told {}

        record PermitStored(String saga, SagaEvent.Permitted permit) implements Told {}

        /** @param id identifies the completed {@link Adjust} */
        record Adjusted(String saga, String id, AdjustResult result, SagaState state) implements Told {}

        /** The result of a probe, with a message for each broken resource. */
        record Looked(String saga, List<Step> missing, List<String> broken) implements Told {}

        record Reapplied(String saga, List<String> errors) implements Told {}

        /** @param error empty if every step succeeded */
        record Repaired(String saga, String error) implements Told {}

        record Ended(String saga, SagaState state) implements Told {}

        /** The saga's first event was never stored, so nothing was changed. */
        record NeverOpened(String saga) implements Told {}
    }

    private final String saga;
    private final String boot;
    private final Optional<Instant> repaired;
    private final StepRunner runner;
    private final ActorRef<Told> parent;
    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private volatile BooleanSupplier mayOpen = () -> false;
    /** Set when another appliance owns the group. Queued steps must then not open an interface. */
    private volatile boolean released;

    private Optional<SagaRequest> reversal = Optional.empty();

    /** Set when the saga begins to revert. Repairs must then not apply any resource. */
    private volatile boolean goesBack;

    /** True while the saga is inspecting resources or reapplying those found missing. */
    private boolean looking;

    /** Whether a {@link Look} is stashed. One is enough, and a queue of them would keep a repair waiting. */
    private boolean lookWaits;

    private boolean repairing;

    /** Whether this actor has already recovered once. It recovers again only after a journal failure. */
    private boolean readBefore;
    /** False until the recovered state has been processed. Other commands wait until then. */
    private boolean ready;

    /** The {@link Adjust} that awaits a reply. A request from before a restart is not answered. */
    private Optional<Adjust> asked = Optional.empty();

    private Ahead ahead = Ahead.NOTHING;

    /** @param repaired the time of a journal repair that may have lost events */
    public static Behavior<Command> create(
            String saga, String boot, Optional<Instant> repaired, StepRunner runner, ActorRef<Told> parent) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new FailoverSaga(saga, boot, repaired, runner, parent, context, timers)));
    }

    private FailoverSaga(
            String saga,
            String boot,
            Optional<Instant> repaired,
            StepRunner runner,
            ActorRef<Told> parent,
            ActorContext<Command> context,
            TimerScheduler<Command> timers) {
        super(PersistenceId.ofUniqueId("saga-" + saga), Retry.ofJournal());
        this.saga = saga;
        this.boot = boot;
        this.repaired = repaired;
        this.runner = runner;
        this.parent = parent;
        this.context = context;
        this.timers = timers;
    }

    @Override
    public SagaState emptyState() {
        return SagaState.EMPTY;
    }

    @Override
    public EventHandler<SagaState, SagaEvent> eventHandler() {
        return SagaState::apply;
    }

    @Override
    public SignalHandler<SagaState> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(RecoveryCompleted.instance(), this::recovered)
                .build();
    }

    private void recovered(SagaState state) {
        ready = false;
        tell(new SagaInput.JournalRead(readBefore, state.isOf(boot), repaired, asked.map(Adjust::plan)));
        readBefore = true;
    }

    @Override
    public CommandHandler<Command, SagaEvent, SagaState> commandHandler() {
        return newCommandHandlerBuilder().forAnyState().onAnyCommand(this::command);
    }

    private Effect<SagaEvent, SagaState> command(SagaState state, Command command) {
        if (command instanceof Submit submit && submit.order() instanceof SagaInput.JournalRead read) {
            return journalRead(state, read);
        } else if (!ready) {
            return Effect().stash();
        } else if (command instanceof Submit submit) {
            return submitted(state, submit.order());
        } else if (command instanceof Finished finished) {
            if (finished.result() instanceof Told.Repaired) {
                repairing = false;
            } else {
                looking = false;
                lookWaits = false;
            }
            parent.tell(finished.result());
            return Effect().none().thenUnstashAll();
        } else if (command instanceof RevertNow now) {
            revert(state, now.step());
        } else if (command instanceof Show show) {
            show.reply().accept(state);
        }
        return Effect().none();
    }

    private Effect<SagaEvent, SagaState> submitted(SagaState state, SagaRequest order) {
        released |= order instanceof SagaInput.Release;
        if (reverses(order)) {
            goesBack = true;
            reversal = Optional.of(order);
        }
        if (order instanceof Look && lookWaits) {
            return Effect().none();
        } else if (waits(state, order)) {
            lookWaits |= order instanceof Look;
            return Effect().stash();
        } else if (order instanceof SagaInput input) {
            boolean unrequested = input instanceof SagaInput.AdjustPrepared && asked.isEmpty();
            return unrequested ? Effect().none() : on(state, input);
        } else if (order instanceof Open open) {
            return open(state, open);
        } else if (order instanceof MayOpen longer) {
            mayOpen = before(longer.until());
        } else if (order instanceof Prepare prepare && state.opened().isEmpty()) {
            // A handover prepares again when the address is already down. A second warm-up would only delay it.
            if (ahead.equals(Ahead.NOTHING) || System.nanoTime() - ahead.at() > SAME_ATTEMPT.toNanos()) {
                WarmUp.start(runner, SerializationExtension.get(context.getSystem()), prepare);
            }
            ahead = Ahead.look(runner, prepare.plan().steps(), Duration.ofMillis(prepare.afterMillis()));
        } else if (order instanceof Look) {
            look(state);
        } else if (order instanceof SagaRequest.Reapply reapply) {
            reapply(state, reapply.steps());
        } else if (order instanceof SagaRequest.Repair repair) {
            repair(state, repair);
        } else if (order instanceof Adjust adjust) {
            asked = Optional.of(adjust);
            prepareAdjust(state, adjust.plan());
        }
        return Effect().none();
    }

    private static boolean reverses(SagaRequest order) {
        return order instanceof SagaInput.Undo || order instanceof SagaInput.Release;
    }

    private static BooleanSupplier before(long nanos) {
        return () -> System.nanoTime() - nanos < 0;
    }

    /** Whether the request must wait for a running probe, repair or change, because their steps would conflict. */
    private boolean waits(SagaState state, SagaRequest order) {
        boolean changes = state.adjusting().isPresent();
        return ((order instanceof Look || order instanceof SagaRequest.Reapply) && looking)
                || (order instanceof Adjust && (looking || repairing || changes || asked.isPresent()))
                || (reverses(order) && changes);
    }

    private Effect<SagaEvent, SagaState> journalRead(SagaState state, SagaInput input) {
        ready = true;
        SagaDecision decision = decide(state, input);
        return Effect()
                .persist(decision.events())
                .thenRun((SagaState s) -> carryOut(s, decision))
                .thenUnstashAll();
    }

    private boolean serves(SagaState state) {
        return state.ended().isPresent() && !state.back() && state.adjusting().isEmpty() && !goesBack;
    }

    private String whyNotRepair() {
        return goesBack ? "the group is no longer active on this appliance" : "";
    }

    private void repair(SagaState state, SagaRequest.Repair request) {
        if (!serves(state) || repairing) {
            parent.tell(new Told.Repaired(saga, "another operation is in progress"));
            return;
        }
        repairing = true;
        context.pipeToSelf(
                FaultRepair.run(runner, saga, state.plan(), request, this::whyNotRepair),
                (error, e) -> new Finished(new Told.Repaired(saga, e == null ? error : cause(e))));
    }

    private void look(SagaState state) {
        if (!serves(state) || looking || repairing) {
            return;
        }
        looking = true;
        List<Step> done = state.marked(SagaState.Mark.DONE).stream()
                .filter(RepairRules::isLookedAt)
                .toList();
        context.pipeToSelf(
                ResourceProbe.at(runner, saga, done),
                (seen, e) -> new Finished(
                        e == null
                                ? new Told.Looked(saga, seen.missing(), seen.broken())
                                : new Told.Looked(saga, List.of(), List.of(cause(e)))));
    }

    private void reapply(SagaState state, List<Step> steps) {
        if (!serves(state) || looking || repairing) {
            return;
        }
        looking = true;
        context.pipeToSelf(
                FaultRepair.reapply(runner, saga, RepairRules.inRepairOrder(steps, state.plan()), this::whyNotRepair),
                (errors, e) -> new Finished(new Told.Reapplied(saga, e == null ? errors : List.of(cause(e)))));
    }

    private Effect<SagaEvent, SagaState> open(SagaState state, Open c) {
        if (state.opened().isEmpty()) {
            mayOpen =
                    c.openUntil().isEmpty() ? () -> true : before(c.openUntil().getAsLong());
        }
        return on(
                state,
                new SagaInput.Open(new SagaEvent.Opened(
                        1,
                        saga,
                        c.kind(),
                        c.plan(),
                        c.claim(),
                        boot,
                        c.by().user(),
                        c.by().reason(),
                        c.dossier(),
                        Instant.now())));
    }

    private Effect<SagaEvent, SagaState> on(SagaState state, SagaInput input) {
        SagaDecision decision = decide(state, input);
        return Effect()
                .persist(decision.events())
                .thenRun((SagaState s) -> {
                    if (!decision.events().isEmpty()) {
                        outcomeIsStored(input);
                    }
                    carryOut(s, decision);
                })
                .thenUnstashAll();
    }

    private static void outcomeIsStored(SagaInput input) {
        if (input instanceof SagaInput.Applied a) {
            CrashPoint.AFTER_SUCCESS.pass(a.step(), false);
        } else if (input instanceof SagaInput.Reverted r) {
            CrashPoint.AFTER_SUCCESS.pass(r.step(), true);
        }
    }

    private SagaDecision decide(SagaState state, SagaInput input) {
        boolean anothers = released || !state.isOf(boot);
        SagaDecision decision = SagaRules.on(state, input, mayOpen.getAsBoolean(), anothers, Instant.now());
        for (SagaEvent event : decision.events()) {
            SagaLog.write(saga, event, reversal.isPresent());
            if (event instanceof SagaEvent.StepIntended e) {
                CrashPoint.BEFORE_INTENT.pass(e.step(), false);
            } else if (event instanceof SagaEvent.InverseIntended e) {
                CrashPoint.BEFORE_INTENT.pass(e.step(), true);
            } else if (event instanceof SagaEvent.UndoGivenUp) {
                goesBack = false;
            }
        }
        return decision;
    }

    private void carryOut(SagaState state, SagaDecision decision) {
        if (state.isOf(boot)) {
            runner.shutdown.track(saga, state);
        }
        for (SagaEffect act : decision.effects()) {
            carryOut(state, act);
        }
    }

    private void carryOut(SagaState state, SagaEffect act) {
        switch (act) {
            case SagaEffect.TakeCheckpoint _ ->
                inspectAll(
                        state.plan().steps(),
                        CompletableFuture.completedFuture(List.of()),
                        SagaInput.CheckpointTaken::new);
            case SagaEffect.Apply a -> applied(a.step(), runner.apply(saga, a.step(), unless(state, a.step())));
            case SagaEffect.Settle a -> applied(a.step(), runner.settle(saga, a.step(), unless(state, a.step())));
            case SagaEffect.Revert a -> {
                if (a.failures() == 0) {
                    revert(state, a.step());
                } else {
                    timers.startSingleTimer(a.step().id(), new RevertNow(a.step()), RETRY.multipliedBy(a.failures()));
                }
            }
            case SagaEffect.Check a -> check(a.done());
            case SagaEffect.Adjust _ ->
                adjusted(PlanChange.run(runner, saga, state, state.adjusting().orElseThrow()));
            case SagaEffect.AdjustBack a ->
                adjusted(PlanChange.back(runner, saga, state, state.adjusting().orElseThrow(), a.why()));
            case SagaEffect.TellMoved _ -> parent.tell(new Told.Moved(saga, state));
            case SagaEffect.TellReleased _ -> parent.tell(new Told.WantsHandOver(saga, state));
            case SagaEffect.TellPermitStored a -> parent.tell(new Told.PermitStored(saga, a.permit()));
            case SagaEffect.TellAdjusted a -> {
                if (a.result().rollbackFailed()) {
                    context.getLog()
                            .error(
                                    "{}: part of a failed change may be in effect: {}",
                                    saga,
                                    a.result().error());
                }
                asked.ifPresent(adjust -> parent.tell(new Told.Adjusted(saga, adjust.id(), a.result(), state)));
                asked = Optional.empty();
            }
            case SagaEffect.TellEnded _ -> parent.tell(new Told.Ended(saga, state));
            case SagaEffect.TellNeverOpened _ -> parent.tell(new Told.NeverOpened(saga));
        }
    }

    private void applied(Step step, CompletionStage<Outcome> outcome) {
        context.pipeToSelf(
                outcome,
                (o, e) -> new Submit(
                        e == null
                                ? new SagaInput.Applied(step.id(), o.error(), o.millis())
                                : new SagaInput.Applied(step.id(), cause(e), 0)));
    }

    private void revert(SagaState state, Step step) {
        CompletionStage<Step> drained =
                !released && reversal.isPresent() && SagaRules.drainsBefore(state, step, reversal.get())
                        ? runner.drain(saga, step, () -> released)
                        : CompletableFuture.completedFuture(step);
        context.pipeToSelf(
                drained.thenCompose(next -> runner.release(saga, state.plan(), next, state.goesBackTo(next))),
                (o, e) -> new Submit(
                        e == null
                                ? new SagaInput.Reverted(step.id(), o.error(), o.millis(), o.evicted())
                                : new SagaInput.Reverted(step.id(), cause(e), 0)));
    }

    private void adjusted(CompletionStage<AdjustResult> over) {
        context.pipeToSelf(
                over,
                (result, e) -> new Submit(new SagaInput.AdjustOver(e == null ? result : AdjustResult.of(cause(e)))));
    }

    /**
     * Returns a supplier of the reason why the step must not run, or of "" if it may run. The supplier is called just
     * before the step, because the answer can change while the step waits for fsync or in a queue.
     */
    private Supplier<String> unless(SagaState state, Step step) {
        boolean permitted = state.needsPermit();
        return () -> {
            if (step.phase() != Phase.OPEN) {
                return "";
            }
            return released
                    ? "the group is active on another appliance"
                    : permitted && !mayOpen.getAsBoolean()
                            ? "the permit expired before the failover interface could be opened"
                            : "";
        };
    }

    /** Inspects the steps' resources. The inspection fails if {@code obstacles} yields any reason. */
    private void inspectAll(
            List<Step> steps,
            CompletionStage<List<Reason>> obstacles,
            BiFunction<Map<String, Facts>, String, SagaInput> then) {
        Map<String, CompletableFuture<Facts>> facts = new HashMap<>();
        for (Step step : steps) {
            if (step.resource().isProof()) {
                continue;
            }
            facts.put(
                    step.id(),
                    ahead.seen(step)
                            .map(seen -> seen.exceptionallyCompose(e -> inspect(runner, step)))
                            .orElseGet(() -> inspect(runner, step)));
        }
        ahead = Ahead.NOTHING;
        context.pipeToSelf(
                CompletableFuture.allOf(facts.values().toArray(CompletableFuture[]::new))
                        .thenCompose(all -> obstacles),
                (found, e) -> {
                    if (e != null) {
                        return new Submit(then.apply(Map.of(), cause(e)));
                    }
                    Map<String, Facts> before = new HashMap<>();
                    facts.forEach((step, fact) -> before.put(step, fact.join()));
                    return new Submit(then.apply(
                            before,
                            found.stream()
                                    .map(reason -> reason.text() + "; " + reason.mend())
                                    .collect(Collectors.joining(". "))));
                });
    }

    private static CompletableFuture<Facts> inspect(StepRunner runner, Step step) {
        return runner.inspect(step.resource(), Duration.ofMillis(step.limitMillis()))
                .toCompletableFuture();
    }

    /**
     * The results of inspections that were started early, for use in the checkpoint. An inspection that failed is
     * repeated when the checkpoint is taken.
     */
    private record Ahead(Map<Resource, CompletableFuture<Facts>> seen, long at) {
        private static final Ahead NOTHING = new Ahead(Map.of(), 0);
        private static final Duration FRESH = Duration.ofSeconds(3);

        static Ahead look(StepRunner runner, List<Step> steps, Duration after) {
            Executor then = CompletableFuture.delayedExecutor(after.toMillis(), TimeUnit.MILLISECONDS);
            CompletableFuture<Void> begin = CompletableFuture.runAsync(() -> {}, then);
            Map<Resource, CompletableFuture<Facts>> seen = new HashMap<>();
            for (Step step : steps) {
                if (Planner.mayInspectAhead(step)) {
                    seen.put(step.resource(), begin.thenCompose(now -> inspect(runner, step)));
                }
            }
            return new Ahead(seen, System.nanoTime());
        }

        Optional<CompletableFuture<Facts>> seen(Step step) {
            return Optional.ofNullable(seen.get(step.resource()))
                    .filter(facts -> System.nanoTime() - at < FRESH.toNanos());
        }
    }

    private void prepareAdjust(SagaState state, Plan plan) {
        List<Step> added = plan.steps().stream()
                .filter(s -> state.plan().step(s.id()).isEmpty())
                .toList();
        List<Resource> restarted = Adjustment.between(state.plan(), plan).restarted(state.plan());
        inspectAll(
                added,
                StartPreflight.ofChange(runner, restarted, plan.appliance()),
                (before, error) -> new SagaInput.AdjustPrepared(plan, before, error));
    }

    /** Checks that the completed steps' resources are still in the desired state. Reports only the first mismatch. */
    private void check(List<Step> done) {
        context.pipeToSelf(ResourceProbe.at(runner, saga, done), (seen, e) -> {
            String first = e != null
                    ? cause(e)
                    : seen.missing().stream()
                            .findFirst()
                            .map(step -> step.resource().title())
                            .orElse("");
            return new Submit(new SagaInput.Checked(first));
        });
    }

    private void tell(SagaInput input) {
        context.getSelf().tell(new Submit(input));
    }

    static String cause(Throwable error) {
        Throwable e = error.getCause() == null ? error : error.getCause();
        return e.getMessage() == null ? e.toString() : e.getMessage();
    }
}
