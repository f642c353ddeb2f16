package sfo.agent.rules.member.change;

import java.util.Optional;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.serving.Sagas;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** Stores the definitions that peers send. */
public final class DefinitionReceiver {
    private final DecisionContext context;
    private final LeaseMachine lease;
    private final Claims claims;
    private final ElectionMachine election;
    private final Sagas sagas;
    private final ChangeReplication replication;

    public DefinitionReceiver(
            DecisionContext context,
            LeaseMachine lease,
            Claims claims,
            ElectionMachine election,
            Sagas sagas,
            ChangeReplication replication) {
        this.replication = replication;
        this.context = context;
        this.lease = lease;
        this.claims = claims;
        this.election = election;
        this.sagas = sagas;
    }

    public void onDefinition(GroupMessage.Definition message) {
        if (message.claim().isNone()) {
            onOffer(message);
            return;
        }
        GroupDefinition definition = message.definition();
        boolean known = context.journal().definition().isPresent();
        boolean voter = definition.hasVoter(context.self());
        if (definition.version() > context.journal().version()) {
            if (context.ownsClaim()
                    && !context.servesNothing()
                    && !message.claim().outranks(context.claim())) {
                overrule(message);
            } else if (voter || known) {
                store(definition); // This is also how a voter learns that it was removed.
            }
        }
        // Every voter stores a group before its first claim. An existing voter that does not know the group has
        // therefore lost its journal.
        if (!known && definition.electorates().get(0).contains(context.self())) {
            election.abstain(
                    "this appliance had no record of the group, which is active on "
                            + message.claim().appliance(),
                    context.now().wall());
        }
        if ((voter || context.exists())
                && message.claim().outranks(context.claim())
                && !GroupRules.isOwnOffer(context.journal(), message.claim())) {
            claims.adopt(message.claim(), "received with the group definition");
        }
        if (!voter && !context.ownsClaim() && context.journal().servingSaga().isPresent()) {
            sagas.release(); // Release now, because a former voter gets no more heartbeats to trigger that.
        }
        answer(message, context.journal().version(), notAVoter(definition).or(() -> collision(message)));
    }

    /** Refuses a definition that has the stored version's number, but other contents. */
    private Optional<String> collision(GroupMessage.Definition message) {
        if (message.definition().version() != context.journal().version()
                || message.definition().equals(context.definition())) {
            return Optional.empty();
        }
        String why = "version " + context.journal().version() + " of the definition differs between " + context.self()
                + " and " + message.from() + " in " + differences(message);
        context.warn("group " + context.group() + ": " + why);
        return Optional.of(why);
    }

    private String differences(GroupMessage.Definition other) {
        return String.join(", ", ChangeReplication.differences(context.definition(), other.definition()));
    }

    /**
     * Supersedes a definition that a former active appliance made while it was cut off. The definition served here
     * takes precedence.
     */
    private void overrule(GroupMessage.Definition other) {
        boolean older = other.definition().generation() <= context.claim().generation();
        // Two owners of one generation would overrule each other for ever.
        boolean entitled =
                !context.journal().abstains() && context.journal().conflict().isEmpty();
        if (older && entitled && context.operation().isEmpty()) {
            context.warn("group " + context.group() + ": overruling the definition of " + other.from()
                    + ", which differs from the one served here in [" + differences(other) + "]");
            context.define(context.definition().above(other.definition().version()));
            context.sendDefinition(other.from());
        }
    }

    /**
     * Handles the offer of a new group. Its version must exceed the version and claims of any destroyed group with the
     * same name.
     */
    private void onOffer(GroupMessage.Definition message) {
        GroupDefinition offer = message.definition();
        boolean stored = context.exists() && offer.equals(context.definition());
        Optional<String> refusal = notAVoter(offer).or(() -> nameTaken(stored));
        long generation = context.claim().generation();
        boolean above = offer.version() > context.journal().version() && offer.generation() > generation;
        if (refusal.isEmpty() && above && !stored) {
            store(offer);
        }
        GroupDefinition least = stored || above
                ? offer
                : offer.above(context.journal().version()).under(generation + 1);
        answer(message, least.version(), refusal);
    }

    private Optional<String> notAVoter(GroupDefinition definition) {
        return definition.hasVoter(context.self())
                ? Optional.empty()
                : Optional.of(context.self() + " is not a member of the group");
    }

    private Optional<String> nameTaken(boolean offerStored) {
        if (context.exists() && context.isClaimed() && !offerStored) {
            return Optional.of("a group with that name already exists; on " + context.self() + ", run: sfo group show "
                    + context.group());
        }
        return context.operation()
                .request(OperatorRequest.Create.class)
                .map(create -> "a group with that name is also being created on " + context.self());
    }

    private void store(GroupDefinition definition) {
        if (!context.exists()) {
            lease.onBecameVoter();
        }
        replication.onReplacing(definition);
        context.storeDefinition(definition);
    }

    private void answer(GroupMessage.Definition message, long version, Optional<String> refusal) {
        context.send(
                message.from(), new GroupMessage.DefinitionKept(context.self(), context.group(), version, refusal));
    }

    /**
     * Drops the group if the sender is allowed to destroy it. The sender must be the claim's owner, or the home if the
     * group was never claimed.
     */
    public void onDestroyed(GroupMessage.Destroyed message) {
        if (!context.exists() || context.journal().servingSaga().isPresent()) {
            return;
        }
        String owner = context.isClaimed()
                ? context.claim().appliance()
                : context.definition().home();
        boolean applies = message.offer() == 0
                || (!context.isClaimed() && message.offer() == context.journal().version());
        if (applies && message.from().equals(owner)) {
            context.store(GroupEvent.Destroyed::new);
        }
    }

    /**
     * Handles a heartbeat from a peer that considers this appliance a voter, although the local journal gives this
     * appliance no part in the group.
     */
    public void onHeartbeatAsOutsider(Beat beat) {
        Claim claim = beat.claim();
        if (beat.definitionVersion() > context.journal().version()) {
            if (!claim.isNone()) {
                // Fetch the definition: this appliance has lost its journal, or was just added to the group.
                context.askDefinition(beat.from());
            } else if (context.operation().isEmpty()) {
                // Tell the peer to drop its stored definition of a group whose creation never completed.
                context.send(
                        beat.from(),
                        new GroupMessage.Destroyed(context.self(), context.group(), beat.definitionVersion()));
            }
            return;
        }
        if (claim.appliance().equals(context.self())
                && !context.claim().outranks(claim)
                && !claims.isProposing(claim)) {
            // This appliance won the claim but has been removed from the group. It must return the claim, because no
            // other appliance will.
            String former = context.claim().appliance();
            String to = context.definition().members().contains(former)
                    ? former
                    : context.definition().home();
            claims.decline(to, claim, "returned by an appliance that is not a member");
        }
        if (beat.definitionVersion() < context.journal().version()
                || context.claim().outranks(claim)) {
            context.sendDefinition(beat.from());
        }
    }
}
