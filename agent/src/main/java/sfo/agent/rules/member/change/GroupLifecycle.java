package sfo.agent.rules.member.change;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.Voters;
import sfo.agent.rules.member.serving.Sagas;
import sfo.agent.rules.saga.SagaInput;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage;

/** Creates a group on its home appliance, and destroys it on the active one. */
public final class GroupLifecycle {
    /**
     * How long to wait for the voters to store a new group. Each voter must first start the group's actors and journal,
     * which is slow in an agent that has just started.
     */
    private static final Duration OFFER_TIMEOUT = Duration.ofSeconds(20);

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final Claims claims;
    private final Sagas sagas;
    private final ChangeReplication replication;

    GroupLifecycle(DecisionContext context, Claims claims, Sagas sagas, ChangeReplication replication) {
        this.context = context;
        this.operation = context.operation();
        this.claims = claims;
        this.sagas = sagas;
        this.replication = replication;
    }

    public void create(OperatorRequest.Create request) {
        GroupDefinition definition = request.definition();
        if (context.exists()) {
            operation.finish(Answer.refused(
                    "group \"" + context.group()
                            + "\" already exists. No changes were made. To see it, run: sfo group show "
                            + context.group(),
                    List.of(ReasonCode.ALREADY_EXISTS.blocks(
                            "group " + context.group() + " already exists", "choose another name"))));
        } else if (!definition.home().equals(context.self())) {
            operation.refuse("cannot create group " + context.group()
                    + ": a group must be created on its home appliance. No changes were made. Run the command on "
                    + definition.home() + ", or specify " + context.self() + " as the home.");
        } else {
            operation.showRunning("members", "Store the definition on every member", "");
            offer(new ChangeState.Offering(definition.under(claims.next().generation()), Set.of()));
        }
    }

    private void offer(ChangeState.Offering state) {
        operation.enter(state);
        for (String voter : missing(state)) {
            context.send(
                    voter, new GroupMessage.Definition(context.self(), context.group(), state.offered(), Claim.NONE));
        }
    }

    private List<String> missing(ChangeState.Offering state) {
        return context.otherVoters(state.offered()).stream()
                .filter(voter -> !state.storedBy().contains(voter))
                .toList();
    }

    void poll(ChangeState.Offering state) {
        if (operation.hasWaited(OFFER_TIMEOUT)) {
            withdraw(
                    state.offered(),
                    "no response from " + String.join(", ", missing(state)) + " within " + OFFER_TIMEOUT.toSeconds()
                            + " s; check that its agent is running");
        } else {
            offer(state);
        }
    }

    void onStored(ChangeState.Offering state, GroupMessage.DefinitionKept answer) {
        GroupDefinition offered = state.offered();
        if (answer.refused().isPresent()) {
            withdraw(
                    offered, answer.from() + " rejected it: " + answer.refused().get());
        } else if (context.exists()) {
            operation.refuse("group " + context.group() + " was not created: " + context.claimedBy());
        } else if (answer.version() > offered.version()) {
            // The voter remembers a destroyed group with the same name, so offer again with a higher version.
            offer(new ChangeState.Offering(offered.above(answer.version() - 1), Set.of()));
        } else if (answer.version() == offered.version()) {
            var next = new ChangeState.Offering(offered, Voters.with(state.storedBy(), answer.from()));
            operation.enter(next);
            if (missing(next).isEmpty()) {
                start(offered);
            }
        }
    }

    private void withdraw(GroupDefinition offered, String why) {
        for (String voter : context.otherVoters(offered)) {
            context.send(voter, new GroupMessage.Destroyed(context.self(), context.group(), offered.version()));
        }
        operation.refuse("group " + context.group() + " was not created: " + why);
    }

    private void start(GroupDefinition definition) {
        long generation = Math.max(definition.generation(), claims.next().generation());
        context.storeDefinition(definition);
        claims.store(new Claim(generation, context.self(), context.newId()), "created");
        Operator by =
                operation.request(OperatorRequest.Create.class).orElseThrow().by();
        operation.run(sagas.openLocal(SagaEvent.Kind.START, by));
    }

    public void destroy(OperatorRequest.Destroy request) {
        if (!context.isActive() && !(context.ownsClaim() && context.servesNothing())) {
            operation.finish(Answers.wrongAppliance(context, "destroy"));
        } else if (!context.definition().volumes().isEmpty()) {
            operation.refuse("cannot destroy group " + context.group()
                    + ": it still has volumes. No changes were made. First run: sfo volume destroy " + context.group()
                    + "/"
                    + context.definition().volumes().get(0).name());
        } else if (context.isActive()) {
            operation.run(sagas.reopen(
                    "destroy",
                    new SagaInput.Release("destroyed by " + request.by().user())));
        } else {
            completeDestroy();
        }
    }

    public void completeDestroy() {
        Answer answer = replication.warnOfSilentMembers(Answer.done("group " + context.group() + " was destroyed"));
        context.store(GroupEvent.Destroyed::new);
        operation.finish(answer);
    }
}
