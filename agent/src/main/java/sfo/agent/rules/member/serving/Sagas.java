package sfo.agent.rules.member.serving;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.saga.PlanVariants;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Mac;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource.RaisedInterface.Fallback;

/**
 * Plans sagas, opens them and reopens them. Each is recorded in the member's journal before the saga's actor is
 * notified (I3).
 */
public final class Sagas {
    private final DecisionContext context;
    private final LivenessMachine liveness;

    public Sagas(DecisionContext context, LivenessMachine liveness) {
        this.context = context;
        this.liveness = liveness;
    }

    public Plan plan(GroupDefinition group, String from, Claim claim, List<Target> targets) {
        return plan(
                group, from, claim, targets, Optional.empty(), context.journal().skipped());
    }

    public Plan planFailover(GroupDefinition group, String from, Claim claim, Requests.Failover request) {
        Plan plan = plan(group, from, claim, List.of(), request.mac(), request.skip());
        return request.repair()
                ? PlanVariants.checking(plan, notSkipped(group.volumes().stream(), request.skip()))
                : plan;
    }

    /** The plan that serves this definition here, under the known claim. */
    public Plan planLocal(GroupDefinition group) {
        return plan(group, context.self(), context.claim(), List.of());
    }

    private Plan plan(
            GroupDefinition group,
            String from,
            Claim claim,
            List<Target> targets,
            Optional<Mac> mac,
            List<String> skipped) {
        Map<String, String> mounts = new HashMap<>();
        for (Volume volume : group.volumes()) {
            mounts.put(volume.name(), context.me().mounts().of(context.group(), volume.name()));
        }
        Plan plan = Planner.plan(
                new Planner.Input(group, context.self(), from, claim, mounts, targets, liveness.connections(from), mac),
                skipped);
        return from.equals(context.self()) ? plan : PlanVariants.withFallback(plan, Fallback.NEIGHBOUR);
    }

    /** Stores which resources stay offline. */
    public void skip(List<String> resources) {
        if (!resources.equals(context.journal().skipped())) {
            context.store((n, at) -> new GroupEvent.Skipped(n, resources, at));
        }
    }

    /** Lets the next saga inspect the host ahead of time. */
    public void prepare(Plan plan, Claim claim, Duration delay) {
        context.tellSaga(nextId(claim), new SagaRequest.Prepare(plan, delay.toMillis()));
    }

    /** Returns the new saga's id. */
    public String open(SagaRequest.Open request) {
        String id = nextId(request.claim());
        boolean takesOver = request.kind() == SagaEvent.Kind.FAILOVER || request.kind() == SagaEvent.Kind.HAND_OVER;
        Optional<String> from = Optional.of(request.plan().from()).filter(it -> takesOver);
        context.store((n, at) -> new GroupEvent.OperationOpened(n, id, from, at, true));
        context.tellSaga(id, request);
        return id;
    }

    /** Opens a saga that serves the group under the known claim. */
    public String openLocal(SagaEvent.Kind kind, Operator by) {
        return open(new SagaRequest.Open(
                kind, planLocal(context.definition()), context.claim(), by, Optional.empty(), OptionalLong.empty()));
    }

    /**
     * Opens a saga that serves the group again. It proceeds even if the gateway is down, because no other appliance
     * would serve the group instead.
     *
     * @param suspect the volumes whose file systems are checked first
     */
    public String openResume(Operator by, List<String> suspect) {
        Plan plan = planLocal(context.definition());
        if (context.claim().isCeded()) {
            plan = PlanVariants.resetting(
                    plan,
                    context.otherMembers().stream()
                            .flatMap(member -> liveness.connections(member).stream())
                            .toList());
        }
        return open(new SagaRequest.Open(
                SagaEvent.Kind.RESUME,
                PlanVariants.withFallback(withChecks(plan, suspect), Fallback.CARRIER),
                context.claim(),
                by,
                Optional.empty(),
                OptionalLong.empty()));
    }

    /**
     * Adds file system checks for the suspect volumes. If no volume is suspect, --accept-loss checks all volumes,
     * because a stopped group has no health probes to identify the damaged one.
     */
    private Plan withChecks(Plan plan, List<String> suspect) {
        boolean acceptLoss = context.operation()
                .request(OperatorRequest.Resume.class)
                .filter(OperatorRequest.Resume::acceptLoss)
                .isPresent();
        Stream<Volume> volumes = context.definition().volumes().stream()
                .filter(volume -> suspect.isEmpty() ? acceptLoss : suspect.contains(volume.name()));
        Plan checking = PlanVariants.checking(
                plan, notSkipped(volumes, context.journal().skipped()));
        return acceptLoss ? PlanVariants.acceptingLoss(PlanVariants.discardingDamagedLogs(checking)) : checking;
    }

    private static List<String> notSkipped(Stream<Volume> volumes, List<String> skipped) {
        return volumes.filter(volume -> !skipped.contains(ResourceNames.fileSystemCheck(volume)))
                .map(Volume::name)
                .toList();
    }

    private String nextId(Claim claim) {
        return context.journal().nextSaga(context.group(), claim.generation());
    }

    /** Reopens the serving saga for a request that releases its resources, and returns its id. */
    public String reopen(String why, SagaInput request) {
        String saga = reopen(why);
        context.tellSaga(saga, request);
        return saga;
    }

    private String reopen(String why) {
        String saga = context.journal().servingSaga().orElseThrow();
        context.store((n, at) -> new GroupEvent.OperationReopened(n, saga, why, at));
        return saga;
    }

    /**
     * Releases the group because another appliance owns the claim. It only reopens the saga; {@link #supersededRelease}
     * then rolls it back.
     */
    public void release() {
        if (context.journal().openOperation().isEmpty()) {
            reopen(context.claimedBy());
        }
    }

    /** An open saga is rolled back as soon as another appliance is known to own the claim (I1). */
    public Optional<MemberEffect> supersededRelease() {
        return context.journal()
                .openOperation()
                .filter(saga -> !context.ownsClaim() && !context.claim().isNone())
                .map(saga -> new MemberEffect.Saga(saga, new SagaInput.Release(context.claimedBy())));
    }
}
