package sfo.agent.rules.member.change;

import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.agent.rules.member.serving.ResumeMachine;
import sfo.agent.rules.member.serving.Sagas;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;

/** Chooses how a definition is changed, and passes each input to the handler of the current {@link ChangeState}. */
public final class ChangeMachine {

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final GroupLifecycle lifecycle;
    private final ResourceChange resources;
    private final AddressChange addresses;
    private final QuorumChange quorum;
    private final OfflineChange offline;
    private final StandbyChange standby;
    private final ChangeReplication replication;

    /** @param definedAt when the definition was last stored, by the monotonic clock */
    public ChangeMachine(
            DecisionContext context,
            long definedAt,
            LivenessMachine liveness,
            ReplicaVote vote,
            LeaseMachine lease,
            Claims claims,
            Sagas sagas,
            HealthMachine health,
            ResumeMachine resume,
            StandbyChange standby,
            ChangeReplication replication) {
        this.replication = replication;
        this.context = context;
        this.operation = context.operation();
        this.lifecycle = new GroupLifecycle(context, claims, sagas, replication);
        this.resources = new ResourceChange(context, sagas, health, replication);
        this.addresses = new AddressChange(context, resources);
        this.quorum = new QuorumChange(context, definedAt, liveness, vote, lease, resources);
        this.offline = new OfflineChange(context, liveness, resume, replication);
        this.standby = standby;
    }

    public GroupLifecycle lifecycle() {
        return lifecycle;
    }

    public void begin(OperatorRequest.Change request) {
        if (!context.isActive() && !offline.isPossible()) {
            operation.finish(Answers.wrongAppliance(context, "change"));
            return;
        }
        if (context.journal().abstains()) {
            // Refuse, because the change could reuse the version number of a definition that the journal has lost.
            operation.refuse("cannot change group " + context.group() + ": " + context.self()
                    + " may have lost earlier changes and must first hear from all other members. No changes were made. If a member is permanently lost, run: sfo resolve "
                    + context.group());
            return;
        }
        GroupDefinition current = context.definition();
        GroupDefinition changed;
        try {
            changed = request.change().apply(current);
        } catch (IllegalArgumentException refused) {
            operation.finish(Answer.invalid(refused));
            return;
        }
        if (!context.isActive()) {
            offline.make(changed);
        } else if (changed.equals(current.above(current.version())) && quorum.isPending(request)) {
            quorum.awaitVoters();
        } else if (addresses.addsAddress(changed)) {
            addresses.begin(changed);
        } else if (changed.agreed().equals(current.agreed())) {
            resources.begin(changed);
        } else {
            quorum.begin(changed, request.override());
        }
    }

    public void poll() {
        operation.stage(ChangeState.class).ifPresent(this::poll);
    }

    private void poll(ChangeState stage) {
        switch (stage) {
            case ChangeState.Offering state -> lifecycle.poll(state);
            case ChangeState.Distributing state -> addresses.poll(state);
            case ChangeState.Settling _ -> quorum.poll();
            case ChangeState.Adjusting _ -> {}
            case ChangeState.Announcing _ -> standby.poll();
            case ChangeState.Switching _ -> standby.poll();
            case ChangeState.Replicating state -> replication.poll(state);
        }
    }

    public void onHeartbeat(GroupMessage.Beat beat) {
        replication.onHeartbeat(beat);
        operation
                .stage(ChangeState.Replicating.class)
                .filter(any -> !context.ownsClaim())
                .ifPresent(replication::poll);
        quorum.complete();
    }

    public void onStored(GroupMessage.DefinitionKept answer) {
        replication.onStored(answer);
        operation.stage(ChangeState.Offering.class).ifPresent(state -> lifecycle.onStored(state, answer));
        operation.stage(ChangeState.Distributing.class).ifPresent(state -> addresses.onStored(state, answer));
    }

    public void onAdjusted(Input.SagaAdjusted input) {
        operation
                .stage(ChangeState.Adjusting.class)
                .filter(state -> state.id().equals(input.id()))
                .ifPresent(state -> resources.onAdjusted(state, input.result()));
    }

    public void onSagaServes(Input.SagaServes input) {
        resources.reconcile(input.saga(), input.state());
    }
}
