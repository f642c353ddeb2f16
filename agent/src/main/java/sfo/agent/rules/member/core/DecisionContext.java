package sfo.agent.rules.member.core;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;

/**
 * The context of one decision: the time, the journal, and the events and effects collected so far. The state machines
 * keep their own state elsewhere.
 */
public final class DecisionContext {
    private final Member me;
    private final Moment now;
    private final CurrentOperation operation;
    private final Consumer<Signal> router;
    private final List<GroupEvent> events = new ArrayList<>();
    private final List<MemberEffect> effects = new ArrayList<>();
    private GroupState journal;
    private int ids;

    public DecisionContext(
            Member me, GroupState journal, Optional<Operation> operation, Moment now, Consumer<Signal> router) {
        this.me = me;
        this.now = now;
        this.journal = journal;
        this.router = router;
        this.operation = new CurrentOperation(this, operation);
    }

    public Member me() {
        return me;
    }

    public String self() {
        return me.self();
    }

    public String group() {
        return me.group();
    }

    public CurrentOperation operation() {
        return operation;
    }

    // --- The journal

    /** The stored state, including the events of this decision. */
    public GroupState journal() {
        return journal;
    }

    public GroupDefinition definition() {
        return journal.definition().orElseThrow();
    }

    /** The highest claim known here. */
    public Claim claim() {
        return journal.claim();
    }

    /** Whether the group exists, and this appliance votes in it or has not yet released its resources. */
    public boolean exists() {
        return journal.definition()
                        .filter(group -> group.hasVoter(self()) || !servesNothing())
                        .isPresent()
                && !journal.destroyed();
    }

    public Standing standing() {
        return GroupRules.standing(journal, self(), me.boot());
    }

    /** Whether this appliance serves the group under the highest known claim. */
    public boolean isActive() {
        return standing() == Standing.HOLDS;
    }

    /** Whether the highest known claim names this appliance, which need not be serving. */
    public boolean ownsClaim() {
        return claim().appliance().equals(self());
    }

    /** Whether this appliance has no resources of the group and runs no saga. */
    public boolean servesNothing() {
        return journal.servingSaga().isEmpty() && journal.openOperation().isEmpty();
    }

    public boolean isWitness() {
        return !definition().members().contains(self());
    }

    /** Whether the known claim is this group's, and not that of a destroyed group with the same name. */
    public boolean isClaimed() {
        return !claim().isNone() && claim().generation() >= definition().generation();
    }

    public List<String> otherVoters() {
        return otherVoters(definition());
    }

    public List<String> otherVoters(GroupDefinition group) {
        return group.voters().stream().filter(voter -> !voter.equals(self())).toList();
    }

    public List<String> otherMembers() {
        return definition().members().stream()
                .filter(member -> !member.equals(self()))
                .toList();
    }

    /**
     * The device with which a failover powers the appliance off unasked. A group with a tie-breaker uses none, because its
     * standby would power off the winner of a partition.
     */
    public Optional<String> fenceAgent(String appliance) {
        return me.fenceAgent(appliance).filter(any -> !TiebreakerRules.isRequired(definition()));
    }

    public String claimedBy() {
        return "group " + group() + " is now claimed by " + claim().tag();
    }

    // --- Time and identifiers

    public Moment now() {
        return now;
    }

    public boolean isPast(long deadline) {
        return now.nanos() - deadline >= 0;
    }

    public long deadline(Duration after) {
        return now.nanos() + after.toNanos();
    }

    public long millisSince(long then) {
        return (now.nanos() - then) / 1_000_000;
    }

    public String newId() {
        return UUID.nameUUIDFromBytes((now.id() + "/" + ids++).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    // --- Events

    /** Creates an event from its ordinal and its time. */
    public interface EventFactory {
        GroupEvent create(long ordinal, Instant at);
    }

    public void store(EventFactory factory) {
        GroupEvent event = factory.create(journal.ordinal() + 1, now.wall());
        events.add(event);
        journal = journal.apply(event);
    }

    /** Stores a definition as it is. */
    public void storeDefinition(GroupDefinition definition) {
        store((n, at) -> new GroupEvent.Defined(n, definition, at));
    }

    public void storeIfNewer(GroupDefinition definition) {
        if (definition.version() > journal.version()) {
            storeDefinition(definition);
        }
    }

    /** Changes the definition under this appliance's claim. */
    public void define(GroupDefinition changed) {
        if (!ownsClaim()) {
            throw new IllegalStateException(claimedBy() + ", so " + self() + " cannot change it");
        }
        storeDefinition(changed.under(claim().generation()));
    }

    public List<GroupEvent> events() {
        return List.copyOf(events);
    }

    // --- Effects

    public void emit(MemberEffect effect) {
        effects.add(effect);
    }

    public void raise(Signal signal) {
        router.accept(signal);
    }

    public void warn(String text) {
        emit(new MemberEffect.Warn(text));
    }

    public void send(String to, GroupMessage message) {
        emit(new MemberEffect.Send(to, message));
    }

    /** Sends the definition, unless the group is still being created. During creation, only the home distributes it. */
    public void sendDefinition(String to) {
        if (journal.definition().isPresent() && isClaimed()) {
            send(to, new GroupMessage.Definition(self(), group(), definition(), claim()));
        }
    }

    public void askDefinition(String from) {
        send(from, new GroupMessage.AskDefinition(self(), group()));
    }

    public void tellSaga(String saga, SagaRequest request) {
        emit(new MemberEffect.Saga(saga, request));
    }

    /** Answers the local operator, or the standby that forwarded the request. */
    public void reply(String requestId, Answer answer) {
        emit(RequestOrigin.of(requestId)
                .map(origin -> origin.result(me, answer))
                .orElseGet(() -> new MemberEffect.Reply(requestId, answer)));
    }

    public List<MemberEffect> effects() {
        return List.copyOf(effects);
    }
}
