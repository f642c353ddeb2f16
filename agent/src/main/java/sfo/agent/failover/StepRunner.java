package sfo.agent.failover;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * Runs adapter calls on a bounded thread pool, one at a time per resource. The runner outlives the actor system, so
 * after an actor system restart, new calls still wait for an earlier step on the same resource.
 */
public final class StepRunner implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(StepRunner.class);

    /**
     * The pool size. It is large so that a lease renewal finds a free thread while steps and liveness probes are
     * running. Each group runs three probes at once, and they spend most of their time waiting.
     */
    private static final int THREADS = 32;

    private static final int WAITING_THREADS = 16;

    private static final Duration IDLE = Duration.ofSeconds(5);
    private static final Duration PREPARATION = Duration.ofSeconds(10);

    private final Host host;
    private final Map<Class<?>, Adapter<?>> adapters = new LinkedHashMap<>();
    private final Map<String, CompletableFuture<?>> lastAsked = new ConcurrentHashMap<>();
    private final ExecutorService pool = pool(THREADS);
    private final ExecutorService waits = pool(WAITING_THREADS);
    final SystemShutdown shutdown = new SystemShutdown();

    /** The result of an apply or revert. {@code error} is empty on success. */
    public record Outcome(String error, long millis, List<String> evicted) {
        public boolean ok() {
            return error.isEmpty();
        }

        /** The error with the title of the step's resource; empty on success. */
        String errorOf(Step step) {
            return ok() ? "" : step.resource().title() + ": " + error;
        }
    }

    public StepRunner(Host host) {
        this.host = host;
        host.adapters().forEach(adapter -> adapters.put(adapter.kind(), adapter));
    }

    /**
     * Creates a pool that reuses the most recently idle thread, so that surplus threads expire; each costs 80 KiB. The
     * pool does not add threads to make up for blocked threads.
     */
    private static ExecutorService pool(int threads) {
        return new ForkJoinPool(
                threads,
                StepRunner::thread,
                null,
                true,
                0,
                threads,
                0,
                full -> true,
                IDLE.toSeconds(),
                TimeUnit.SECONDS);
    }

    private static ForkJoinWorkerThread thread(ForkJoinPool pool) {
        ForkJoinWorkerThread thread = ForkJoinPool.defaultForkJoinWorkerThreadFactory.newThread(pool);
        thread.setName("step");
        return thread;
    }

    public Host host() {
        return host;
    }

    /** Runs arbitrary blocking work on the steps' thread pool. */
    public <T> CompletionStage<T> blocking(Callable<T> work) {
        return on(pool, work);
    }

    /**
     * Runs work that may wait for another appliance. It uses a separate pool, to avoid delaying steps and lease
     * renewals.
     */
    public <T> CompletionStage<T> waiting(Callable<T> work) {
        return on(waits, work);
    }

    private static <T> CompletionStage<T> on(ExecutorService pool, Callable<T> work) {
        CompletableFuture<T> future = new CompletableFuture<>();
        start(pool, work, future);
        return future;
    }

    private static <T> void start(ExecutorService pool, Callable<T> work, CompletableFuture<T> future) {
        try {
            pool.execute(() -> {
                try {
                    future.complete(work.call());
                } catch (Throwable e) {
                    future.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException closed) {
            future.completeExceptionally(closed);
        }
    }

    public CompletionStage<Facts> inspect(Resource resource, Duration limit) {
        return blocking(() -> adapter(resource).inspect(resource, Call.within(limit)));
    }

    /** See {@link Adapter#warmUp}. A failure is only logged here; the step reports it when it runs. */
    void warmUp(Resource resource) {
        blocking(() -> {
            try {
                adapter(resource).warmUp(resource);
            } catch (HostException e) {
                log.debug("cannot warm up {}: {}", resource.title(), e.getMessage());
            }
            return resource;
        });
    }

    /** See {@link Adapter#prepare}. */
    CompletionStage<Boolean> prepare(Resource resource) {
        return exclusively(resource, () -> {
            if (!shutdown.hasBegun()) {
                adapter(resource).prepare(resource, Call.within(PREPARATION));
            }
            return true;
        });
    }

    CompletionStage<Boolean> discard(Resource resource) {
        return exclusively(resource, () -> {
            adapter(resource).discard(resource, Call.within(PREPARATION));
            return true;
        });
    }

    /** Applies the step. After an error or timeout, an inspection decides whether it succeeded. */
    public CompletionStage<Outcome> apply(String saga, Step step) {
        return apply(saga, step, () -> "");
    }

    /** @param unless called just before the step; if it returns a non-empty reason, the step does not run */
    public CompletionStage<Outcome> apply(String saga, Step step, Supplier<String> unless) {
        return acting(step, false, () -> actUnless(saga, step, unless));
    }

    /**
     * Recovers a step after a restart: ends its leftover processes, inspects the resource and applies it if necessary.
     */
    public CompletionStage<Outcome> settle(String saga, Step step, Supplier<String> unless) {
        return acting(step, false, () -> {
            host.endOrphans(tag(saga, step), working(saga, step));
            if (!holds(saga, step)) {
                actUnless(saga, step, unless);
            }
            return null;
        });
    }

    public CompletionStage<Boolean> stillHolds(String saga, Step step) {
        return probe(saga, step).thenApply(found -> found == Condition.HOLDS);
    }

    enum Condition {
        HOLDS,
        UPDATE_PLANNED,
        BROKEN
    }

    CompletionStage<Condition> probe(String saga, Step step) {
        return exclusively(step.resource(), () -> {
            Adapter<Resource> adapter = adapter(step.resource());
            Facts facts = adapter.inspect(step.resource(), call(saga, step));
            if (!adapter.holds(step.resource(), facts)) {
                return facts.hasPlannedUpdate() ? Condition.UPDATE_PLANNED : Condition.BROKEN;
            }
            adapter.keep(step.resource(), call(saga, step));
            return Condition.HOLDS;
        });
    }

    /** Ends the step's leftover processes, and reverts to {@code before}. */
    public CompletionStage<Outcome> revert(String saga, Step step, Facts before) {
        return revert(saga, step, before, call -> {});
    }

    private CompletionStage<Outcome> revert(String saga, Step step, Facts before, Consumer<Call> onStart) {
        List<String> evicted = new CopyOnWriteArrayList<>();
        Consumer<String> onEviction = holder -> {
            log.warn(
                    "{}: ending {}, which holds {}",
                    saga,
                    holder,
                    step.resource().title());
            evicted.add(holder);
        };
        return acting(step, true, () -> {
                    host.endOrphans(tag(saga, step), working(saga, step));
                    Call call = working(saga, step);
                    onStart.accept(call);
                    adapter(step.resource())
                            .revert(
                                    step.resource(),
                                    before,
                                    before.forcesUnmount() ? call.reportingTo(onEviction) : call);
                    return null;
                })
                .thenApply(outcome -> new Outcome(outcome.error(), outcome.millis(), List.copyOf(evicted)));
    }

    /**
     * Like {@link #revert}, but first disconnects failed volumes, because processes blocked on them cannot be stopped.
     */
    CompletionStage<Outcome> release(String saga, Plan plan, Step step, Facts before) {
        if (step.phase() == Phase.OPEN
                || step.phase() == Phase.SERVICES
                || step.resource().isProof()) {
            // Do not disconnect volumes yet: the address may still be up, and clients must not see I/O errors (I6).
            return revert(saga, step, before);
        }
        return blocking(() -> {
                    try {
                        host.health().cutOffFailed(step.resource().group(), saga, call(saga, step));
                    } catch (HostException e) {
                        log.warn("{}: cannot disconnect a failed volume: {}", saga, e.getMessage());
                    }
                    return step;
                })
                .thenCompose(next -> revertOrFreeVolumes(saga, plan, next, before));
    }

    /**
     * Frees hung volumes if the step fails or misses its deadline. A step that is blocked in a system call on such a
     * volume does not return, even with an error, until the volume is freed.
     */
    private CompletionStage<Outcome> revertOrFreeVolumes(String saga, Plan plan, Step step, Facts before) {
        AtomicReference<Call> call = new AtomicReference<>(call(saga, step));
        CompletionStage<Outcome> reverted = revert(saga, step, before, call::set);
        return succeedsInTime(reverted, call::get)
                .thenCompose(succeeded -> succeeded
                        ? reverted
                        : blocking(() -> {
                                    freeHungVolumes(saga, plan, step);
                                    return step;
                                })
                                .thenCompose(freed -> reverted));
    }

    /** Completes with the outcome or at the call's deadline, which moves while the step makes progress. */
    private static CompletionStage<Boolean> succeedsInTime(CompletionStage<Outcome> outcome, Supplier<Call> call) {
        return outcome.thenApply(Optional::of)
                .toCompletableFuture()
                .completeOnTimeout(Optional.empty(), call.get().left().toNanos(), TimeUnit.NANOSECONDS)
                .thenCompose(ended -> ended.isPresent() || call.get().left().isZero()
                        ? CompletableFuture.completedFuture(
                                ended.filter(Outcome::ok).isPresent())
                        : succeedsInTime(outcome, call));
    }

    /** See {@link Host#drainClients}. Errors are only logged, because the failover address must go down in any case. */
    CompletionStage<Step> drain(String saga, Step step, BooleanSupplier abandoned) {
        return blocking(() -> {
                    host.drainClients(step.resource().group(), abandoned, call(saga, step));
                    return step;
                })
                .exceptionally(e -> {
                    log.warn("{}: cannot drain the clients: {}", saga, e.getMessage());
                    return step;
                });
    }

    /**
     * Kills or disconnects hung daemons and disks, which would otherwise fail every retry. The health probes cannot do
     * this, because they do not run during an operation.
     */
    private void freeHungVolumes(String saga, Plan plan, Step step) {
        List<Volume> volumes = plan.steps().stream()
                .flatMap(each ->
                        each.resource() instanceof Resource.OfVolume of ? Stream.of(of.volume()) : Stream.empty())
                .distinct()
                .toList();
        try {
            host.health().freeHungVolumes(plan.group(), volumes, Call.of(tag(saga, step), Duration.ofMinutes(1)));
        } catch (HostException e) {
            log.warn("{}: cannot free a hung volume: {}", saga, e.getMessage());
        }
    }

    private CompletionStage<Outcome> acting(Step step, boolean inverse, Callable<Void> act) {
        return exclusively(step.resource(), () -> {
            CrashPoint.AFTER_INTENT.pass(step.id(), inverse);
            Outcome outcome = timed(step, act);
            CrashPoint.AFTER_ACT.pass(step.id(), inverse);
            return outcome;
        });
    }

    private Void actUnless(String saga, Step step, Supplier<String> unless) throws HostException {
        String why = shutdown.hasBegun() ? "the system is shutting down" : unless.get();
        if (!why.isEmpty()) {
            throw new HostException(why);
        }
        return act(saga, step);
    }

    private Void act(String saga, Step step) throws HostException {
        try {
            adapter(step.resource()).apply(step.resource(), working(saga, step));
        } catch (HostException | RuntimeException e) {
            boolean holdsAfterAll;
            try {
                holdsAfterAll = holds(saga, step);
            } catch (HostException | RuntimeException unknown) {
                e.addSuppressed(unknown);
                throw e;
            }
            if (!holdsAfterAll) {
                throw e;
            }
            log.info(
                    "{} {} reported an error ({}), but the resource is in the expected state",
                    saga,
                    step.id(),
                    e.getMessage());
        }
        return null;
    }

    private boolean holds(String saga, Step step) throws HostException {
        Adapter<Resource> adapter = adapter(step.resource());
        return adapter.holds(step.resource(), adapter.inspect(step.resource(), call(saga, step)));
    }

    private static Outcome timed(Step step, Callable<Void> act) {
        long start = System.nanoTime();
        String error = "";
        try {
            act.call();
        } catch (Exception e) {
            error = e.getMessage() == null ? e.toString() : e.getMessage();
            log.warn("{}: {}", step.id(), error, e instanceof HostException ? null : e);
        }
        return new Outcome(error, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start), List.of());
    }

    /** Queues the work behind earlier calls for the same resource, without blocking a thread. */
    private <T> CompletionStage<T> exclusively(Resource resource, Callable<T> work) {
        // A group has one server of each kind, whose title changes with its shares.
        String which = resource.isServer() ? "" : resource.title();
        String key = resource.getClass().getSimpleName() + " " + resource.group() + " " + which;
        CompletableFuture<T> mine = new CompletableFuture<>();
        CompletableFuture<?> before = lastAsked.put(key, mine);
        if (before == null) {
            start(pool, work, mine);
        } else {
            var _ = before.whenComplete((done, error) -> start(pool, work, mine));
        }
        return mine.whenComplete((done, error) -> lastAsked.remove(key, mine));
    }

    @SuppressWarnings("unchecked") // each adapter is registered for its kind
    private Adapter<Resource> adapter(Resource resource) {
        Adapter<?> adapter = adapters.get(resource.getClass());
        if (adapter == null) {
            throw new IllegalStateException(
                    "no adapter for " + resource.getClass().getSimpleName());
        }
        return (Adapter<Resource>) adapter;
    }

    private static Call call(String saga, Step step) {
        return Call.of(tag(saga, step), Duration.ofMillis(step.limitMillis()));
    }

    /**
     * Creates the Call with which a step changes its resource. For a step on a volume, the deadline is extended as long
     * as the step makes progress.
     */
    private Call working(String saga, Step step) {
        Call call = call(saga, step);
        // Exclude mount steps, which measure progress on the device being mounted. I/O on the backing disk may come
        // from a resync, so it does not show that a mount is progressing.
        return step.resource() instanceof Resource.OfVolume storage && !(storage instanceof Resource.MountedVolume)
                ? host.mirror().whileProgressing(step.resource().group(), storage.volume(), call)
                : call;
    }

    static String tag(String saga, Step step) {
        return saga + "/" + step.id();
    }

    /** If the operating system is shutting down, stops the groups and blocks until that is done. */
    public void stopGroupsAtShutdown() {
        shutdown.run(this);
    }

    @Override
    public void close() {
        pool.shutdownNow();
        waits.shutdownNow();
    }
}
