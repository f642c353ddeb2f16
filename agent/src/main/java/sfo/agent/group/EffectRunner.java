package sfo.agent.group;

import akka.actor.typed.ActorRef;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.failover.StartPreflight;
import sfo.agent.group.isolation.IsolationKeeper;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.readiness.LivenessRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.ReleaseRules;
import sfo.agent.rules.readiness.Verdict;
import sfo.agent.tiebreaker.ShareKeeper;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.Hello;

/** Carries out the effects that a member's rules decided on, and feeds their outcomes back as inputs. Never blocks. */
final class EffectRunner {

    private static final Logger log = LoggerFactory.getLogger(GroupMember.class);
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final Duration LEASE = Duration.ofSeconds(2);

    /**
     * Delays work by half a heartbeat interval. By then the server probes have closed their connections, which would
     * make the cached list of client connections look outdated.
     */
    private static final Executor BETWEEN_TICKS =
            CompletableFuture.delayedExecutor(Timings.HEARTBEAT.toMillis() / 2, TimeUnit.MILLISECONDS, Runnable::run);

    private final Member me;
    private final GroupEnvironment around;
    private final ActorRef<Mirrors.Command> mirrors;
    private final SagaChildren sagas;
    private final PendingRequests operators;
    private final Consumer<Input> comesIn;
    private final BiConsumer<Input, Duration> timer;
    private final Supplier<Memory> memory;
    private final Assessor assessor;
    private final HealthPoller health;
    private final ProgressKeeper progress;
    private final IsolationKeeper isolation;
    private final ShareKeeper share;

    /** The newest lease renewal that is waiting to run. Renewals synchronize on this field to stay in order. */
    private final AtomicReference<MemberEffect.@Nullable PassUntil> renewal = new AtomicReference<>();

    /**
     * @param memory supplies the member's current in-memory state; called on any thread
     * @param comesIn delivers an input to the member; called on any thread
     * @param timer schedules an input, replacing any timer for an equal input
     */
    EffectRunner(
            Member me,
            GroupEnvironment around,
            ActorRef<Mirrors.Command> mirrors,
            SagaChildren sagas,
            PendingRequests operators,
            ProgressKeeper progress,
            IsolationKeeper isolation,
            Supplier<Memory> memory,
            Consumer<Input> comesIn,
            BiConsumer<Input, Duration> timer) {
        this.timer = timer;
        this.me = me;
        this.around = around;
        this.mirrors = mirrors;
        this.sagas = sagas;
        this.operators = operators;
        this.progress = progress;
        this.isolation = isolation;
        this.memory = memory;
        this.comesIn = comesIn;
        this.assessor = new Assessor(around);
        this.health = new HealthPoller(around, comesIn);
        this.share = new ShareKeeper(around.tiebreakers(), comesIn);
    }

    void onStopped() {
        share.close();
    }

    void carryOut(MemberEffect effect) {
        switch (effect) {
            case MemberEffect.PublishStanding _ -> {} // GroupMember does this, because it has the stored state.
            case MemberEffect.ReadyToStop _ -> {}
            case MemberEffect.Send e -> around.peers().tell(e.to(), e.message());
            case MemberEffect.Reply e -> operators.answer(e.requestId(), e.answer());
            case MemberEffect.Show e -> operators.show(e.requestId(), e.progress());
            case MemberEffect.Saga e -> sagas.tell(e.saga(), e.order());
            case MemberEffect.Assess e -> assess(e);
            case MemberEffect.Fence e -> fence(e);
            case MemberEffect.ProbeReceiver e -> prove(e);
            case MemberEffect.Probe e -> probe(e, true);
            case MemberEffect.OpenTargets e -> openTargets(e);
            case MemberEffect.InspectMounts e -> inspectMounts(e);
            case MemberEffect.CheckHealth e -> health.poll(e);
            case MemberEffect.ReadProgress e -> progress.read(e, comesIn);
            case MemberEffect.StoreProgress e -> progress.store(e.progress(), comesIn);
            case MemberEffect.PublishCopies e -> tellMirrors(new MirrorInput.Copies(e.copies()));
            case MemberEffect.MakeRoom _ -> around.reserve().free();
            case MemberEffect.AskClaims e -> askClaims(e);
            case MemberEffect.ReadSaga e -> readSaga(e);
            case MemberEffect.AcceptLoss e -> tellMirrors(new MirrorInput.AcceptLoss(e.accepted()));
            case MemberEffect.PeerMirrors e -> tellMirrors(new MirrorInput.PeerStates(e.peer(), e.states()));
            case MemberEffect.SetMirroring e -> setMirroring(e);
            case MemberEffect.DropMirror e -> tellMirrors(new MirrorInput.Drop(e.volume(), e.link()));
            case MemberEffect.ReleaseWrites e ->
                tellMirrors(new MirrorInput.Release(e.volume(), e.link(), e.discardable()));
            case MemberEffect.EndLinks e -> tellMirrors(new MirrorInput.EndLinks(e.links()));
            case MemberEffect.SayHello _ -> around.peers().sayHello();
            case MemberEffect.ListConnections _ -> BETWEEN_TICKS.execute(this::listConnections);
            case MemberEffect.Down e -> around.peers().down(e.appliance());
            case MemberEffect.PassUntil e -> passUntil(e);
            case MemberEffect.ExpectHeartbeat e ->
                timer.accept(new Input.HeartbeatMissed(e.appliance()), Duration.ofMillis(e.millis()));
            case MemberEffect.ExpectContact e ->
                timer.accept(new Input.ContactOverdue(), Duration.ofMillis(e.millis()));
            case MemberEffect.ProbeContact e -> isolation.probe(e);
            case MemberEffect.SetIsolation e -> isolation.set(e);
            case MemberEffect.WakeIn e -> timer.accept(new Input.Wake(), Duration.ofMillis(e.millis()));
            case MemberEffect.WatchShare e -> share.watch(e.group());
            case MemberEffect.TryToken e -> share.attempt(e);
            case MemberEffect.RemoveTokens e -> share.remove(e);
            case MemberEffect.Warn e -> log.warn("{}", e.text());
        }
    }

    private void tellMirrors(MirrorInput input) {
        mirrors.tell(new Mirrors.In(me.group(), input));
    }

    private void readSaga(MemberEffect.ReadSaga read) {
        sagas.show(
                read.saga(),
                state -> comesIn.accept(new Input.SagaRead(read.requestId(), read.request(), read.saga(), state)));
    }

    private void setMirroring(MemberEffect.SetMirroring set) {
        mirrors.tell(new Mirrors.Wanted(me.group(), set.volume(), set.enabled(), operators.error(set.requestId())));
    }

    /** The appliance's last response on any channel. */
    private Optional<PeerResponse> lastSign(String appliance) {
        return PeerResponse.last(Stream.concat(
                Optional.ofNullable(memory.get().liveness().responses().get(appliance)).stream(),
                around.peers().lastSeen(appliance).stream()));
    }

    private Assessor.Suspect suspect(String appliance, List<EvidenceView> evidence) {
        Optional<PeerResponse> told =
                Optional.ofNullable(memory.get().liveness().relayed().get(appliance));
        List<EvidenceView> all = LivenessRules.withTold(evidence, told, lastSign(appliance), System.nanoTime());
        return new Assessor.Suspect(appliance, () -> lastSign(appliance), all);
    }

    private void assess(MemberEffect.Assess a) {
        assessor.assess(a, suspect(a.from(), a.evidence()))
                .whenComplete((assessed, error) -> comesIn.accept(new Input.Assessed(
                        a.requestId(),
                        a.request(),
                        Optional.ofNullable(assessed),
                        error == null ? "" : Failures.why(error))));
    }

    private void fence(MemberEffect.Fence a) {
        around.runner()
                .blocking(() -> around.host().fences().switchOff(a.appliance()))
                .whenComplete((found, error) -> {
                    String detail = error == null ? found.detail() : Failures.why(error);
                    // Log the result here. If the lease has expired meanwhile, the failover has gone ahead and ignores
                    // the result.
                    log.info("The fence device of {} reported: {}", a.appliance(), detail);
                    comesIn.accept(
                            new Input.Fenced(a.requestId(), a.appliance(), error == null && found.off(), detail));
                });
    }

    private void prove(MemberEffect.ProbeReceiver a) {
        assessor.isDead(a.group(), suspect(a.appliance(), List.of()))
                .whenComplete(
                        (dead, error) -> comesIn.accept(new Input.ReceiverProbed(a.permit(), error == null && dead)));
    }

    /**
     * Probes an appliance. An inconclusive probe is repeated once, so that a brief local fault does not withdraw an
     * earlier proof that the appliance is down.
     */
    private void probe(MemberEffect.Probe a, boolean again) {
        Instant began = Instant.now();
        assessor.watch(a.group(), suspect(a.appliance(), List.of())).whenComplete((dossier, error) -> {
            if (again && (error != null || Verdict.UNKNOWN.isOf(dossier))) {
                probe(a, false);
            } else {
                if (error != null) {
                    log.warn("failed to probe appliance {}: {}", a.appliance(), Failures.why(error));
                }
                comesIn.accept(new Input.Probed(a.appliance(), error == null && Verdict.DEAD.isOf(dossier), began));
                assessor.agentListens(a.appliance())
                        .ifPresent(listens -> comesIn.accept(new Input.AgentProbed(a.appliance(), listens)));
            }
        });
    }

    private void openTargets(MemberEffect.OpenTargets a) {
        around.runner()
                .blocking(() -> {
                    List<Target> targets = new ArrayList<>();
                    for (Volume volume : a.volumes()) {
                        needEqual(volume, a.offer());
                        targets.add(around.host()
                                .mirror()
                                .openTarget(me.group(), volume, a.offer(), true, Call.within(LIMIT)));
                    }
                    return targets;
                })
                .whenComplete((targets, error) -> comesIn.accept(new Input.TargetsOpened(
                        a.offer(), error == null ? targets : List.of(), error == null ? "" : Failures.why(error))));
    }

    /** Throws unless the mirror stopped cleanly, because only a clean stop leaves the two replicas identical (I4). */
    private void needEqual(Volume volume, Claim offer) throws HostException {
        MirrorState is = around.host().mirror().state(me.group(), volume, Call.within(LIMIT));
        if (is.sync() != MirrorState.Sync.CLEAN && !is.claim().equals(offer)) {
            throw new HostException(
                    "the mirror of volume " + volume.name() + " did not stop cleanly: its state is " + is.sync());
        }
    }

    private void inspectMounts(MemberEffect.InspectMounts a) {
        var _ = health.probeNow(a.health())
                .thenCompose(faults ->
                        StartPreflight.ofGiver(around.runner(), a.group(), me.self(), ReleaseRules.isFailing(faults)))
                .toCompletableFuture()
                .orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(e -> List.of(ReasonCode.LOOK_FAILED.blocks(
                        "failed to inspect the mounts on " + me.self() + ": " + Failures.why(e),
                        "run the command again")))
                .thenAccept(found -> comesIn.accept(new Input.MountsInspected(a.requestId(), found)));
    }

    private void askClaims(MemberEffect.AskClaims a) {
        Map<String, CompletableFuture<Optional<Hello.GroupClaim>>> asked = new HashMap<>();
        for (String member : a.members()) {
            asked.put(member, around.peers().ask(member, me.group()).toCompletableFuture());
        }
        var _ = CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
                .whenComplete((all, error) -> {
                    Map<String, Hello.GroupClaim> said = new HashMap<>();
                    asked.forEach((member, answer) -> {
                        if (!answer.isCompletedExceptionally()) {
                            answer.join().ifPresent(claim -> said.put(member, claim));
                        }
                    });
                    comesIn.accept(new Input.PeerClaims(a.requestId(), said));
                });
    }

    /**
     * Renews the lease in the background. A delay is safe, because the previous expiry stays in force until the renewal
     * is written.
     */
    private void passUntil(MemberEffect.PassUntil a) {
        renewal.set(a);
        around.runner()
                .blocking(() -> {
                    writeLease();
                    return a;
                })
                .whenComplete((done, error) -> {
                    if (error != null) {
                        log.warn("failed to renew the lease of group {}: {}", me.group(), Failures.why(error));
                    }
                });
    }

    private void writeLease() throws HostException {
        synchronized (renewal) {
            MemberEffect.PassUntil next = renewal.getAndSet(null);
            if (next != null) {
                around.host().passUntil(next.group(), next.nanos(), Call.within(LEASE));
                comesIn.accept(new Input.LeaseWritten(next.nanos()));
            }
        }
    }

    private void listConnections() {
        around.runner().blocking(() -> around.host().connections(me.group())).whenComplete((found, error) -> {
            if (error == null) {
                comesIn.accept(new Input.Connected(found));
                // A rejected task only means that the agent has stopped, so it is not logged.
            } else if (!(error instanceof RejectedExecutionException)) {
                log.warn("failed to list the client connections of group {}: {}", me.group(), Failures.why(error));
            }
        });
    }
}
