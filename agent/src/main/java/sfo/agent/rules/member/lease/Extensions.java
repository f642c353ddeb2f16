package sfo.agent.rules.member.lease;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.LeaseExtension;
import sfo.protocol.model.LeaseExtension.Stored;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Tracks lease extensions, which let the active appliance keep serving while its agent restarts (ADR 0007). Four rules
 * ensure that only one appliance is active (I1):
 *
 * <ol>
 *   <li>The owner stores an extension before announcing it, and counts its duration from that moment.
 *   <li>A voter stores the extension before consenting, and counts from that later moment, or from its own next boot.
 *   <li>While a stored extension is running, the voter neither votes for nor confirms any other appliance.
 *   <li>An extension ends early only if its owner has replaced it in the kernel, serves nothing or was powered off.
 *       A report of an early end identifies the extension, so a delayed report cannot end a later extension.
 * </ol>
 */
public final class Extensions {
    private static final Duration WAIT = Timings.leaseWait(Timings.EXTENDED_LEASE);

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private ExtensionMemory memory;

    public Extensions(DecisionContext context, ExtensionMemory memory, LivenessMachine liveness) {
        this.context = context;
        this.memory = memory;
        this.liveness = liveness;
    }

    public ExtensionMemory memory() {
        return memory;
    }

    private Stream<Stored> running() {
        return context.journal().extensions().stream()
                .filter(stored -> !left(stored).isNegative());
    }

    private Duration left(Stored stored) {
        return isOfThisBoot(stored) ? WAIT.minusNanos(context.now().nanos() - stored.since()) : WAIT;
    }

    private boolean isOfThisBoot(Stored stored) {
        return stored.boot().equals(context.me().boot());
    }

    private Stored fromNow(LeaseExtension extension) {
        return new Stored(extension, context.me().boot(), context.now().nanos());
    }

    /**
     * Stores the extensions if they have changed. Does nothing while the journal is unwritable, unless this voter is
     * abstaining. An abstaining voter may have consented to an extension before it lost its journal.
     */
    private void store(Stream<Stored> running) {
        List<Stored> next = running.toList();
        if (!next.equals(context.journal().extensions())
                && (context.now().storable() || context.journal().abstains())) {
            context.store((n, at) -> new GroupEvent.LeaseExtensions(n, next, at));
        }
    }

    public void onTick() {
        store(running()
                .filter(stored -> !isInherited(stored) || (isOfThisBoot(stored) && !context.servesNothing()))
                .map(stored -> isOfThisBoot(stored) ? stored : fromNow(stored.extension())));
    }

    /** See {@link Beat#extensions}. */
    public List<LeaseExtension> announced() {
        return running().map(Stored::extension).toList();
    }

    /** See {@link Beat#endedExtensions}. */
    public List<LeaseExtension> ended() {
        return ofPeers()
                .filter(extension -> memory.fenced().contains(extension)
                        || (isOwn(extension)
                                && !announced().contains(extension)
                                && !context.journal().abstains()))
                .distinct()
                .toList();
    }

    private Stream<LeaseExtension> ofPeers() {
        return liveness.heartbeats().stream().flatMap(beat -> beat.extensions().stream());
    }

    // --- Runs on the owner of the claim

    private boolean isOwn(LeaseExtension extension) {
        return extension.appliance().equals(context.self());
    }

    /** Whether a previous run of this appliance's agent requested the extension. */
    private boolean isInherited(Stored stored) {
        return isOwn(stored.extension())
                && !stored.extension().id().startsWith(context.me().incarnation());
    }

    private Optional<Stored> requested() {
        return running()
                .filter(stored -> isOwn(stored.extension()) && !isInherited(stored))
                .findFirst();
    }

    private static long end(Stored own) {
        return own.since() + Timings.EXTENDED_LEASE.toNanos();
    }

    /** Whether the local interfaces may pass traffic for longer than the group's lease. */
    public boolean mayBeInEffect() {
        return running().anyMatch(stored -> isOwn(stored.extension()) && isOfThisBoot(stored));
    }

    void request() {
        store(Stream.concat(running(), Stream.of(fromNow(new LeaseExtension(context.self(), liveness.newMark())))));
    }

    /**
     * When this agent's extension expires; empty until it is granted.
     *
     * @param unbound true if no voter relies on the lease, so that the extension needs no consent
     */
    Optional<Long> grantedUntil(boolean unbound) {
        return requested()
                .filter(own -> unbound || hasMajority(beat -> consents(beat, own)))
                .map(Extensions::end);
    }

    /**
     * Whether the requested extension may still be granted. A voter of an older release acknowledges the heartbeat
     * without consenting, so this appliance stops waiting for that voter.
     */
    boolean isPending(boolean unbound) {
        return !memory.written()
                && requested()
                        .filter(own -> unbound
                                || hasMajority(
                                        beat -> consents(beat, own) || !liveness.acknowledges(beat, own.since())))
                        .isPresent();
    }

    private boolean consents(Beat beat, Stored own) {
        return beat.claim().equals(context.claim())
                && !beat.abstains()
                && beat.extensions().contains(own.extension());
    }

    private boolean hasMajority(Predicate<Beat> condition) {
        return GroupRules.isMajority(context.definition(), liveness.selfAnd(condition));
    }

    public void onLeaseWritten(long until) {
        store(running().filter(stored -> !isInherited(stored)));
        if (requested().filter(own -> end(own) == until).isPresent()) {
            memory = new ExtensionMemory(true, memory.beforeFence(), memory.fenced());
        }
    }

    // --- Runs on the voters

    public void onHeartbeat(Beat beat) {
        Stream<Stored> added = beat.extensions().stream()
                .filter(extension -> extension.appliance().equals(beat.from())
                        && !announced().contains(extension))
                .map(this::fromNow);
        store(Stream.concat(running().filter(stored -> !beat.endedExtensions().contains(stored.extension())), added));
    }

    public void onFencing(String appliance) {
        memory = new ExtensionMemory(
                memory.written(),
                Stream.concat(announced().stream(), ofPeers())
                        .filter(extension -> extension.appliance().equals(appliance))
                        .toList(),
                memory.fenced());
    }

    public void onPoweredOff() {
        memory = new ExtensionMemory(memory.written(), List.of(), memory.beforeFence());
        store(running().filter(stored -> !memory.fenced().contains(stored.extension())));
    }

    private Optional<Stored> longestAgainst(String appliance) {
        return running()
                .filter(stored -> !isOwn(stored.extension())
                        && !stored.extension().appliance().equals(appliance))
                .max(Comparator.comparing(this::left));
    }

    /** How long this voter must wait, because of extended leases, before it votes for or confirms the appliance. */
    public Duration delay(String appliance) {
        return longestAgainst(appliance).map(this::left).orElse(Duration.ZERO);
    }

    /** The finding for the status. */
    public Optional<Reason> warning() {
        return longestAgainst(context.self())
                .map(stored -> ReasonCode.LEASE_EXTENDED.warns(
                        describe(stored),
                        "unless it is restarting, on " + stored.extension().appliance()
                                + ", run: systemctl start sfo-agent"));
    }

    /** The finding that refuses a failover without fencing. */
    public Optional<Reason> refusal() {
        return longestAgainst(context.self())
                .map(stored -> ReasonCode.LEASE_EXTENDED.blocks(
                        describe(stored),
                        "try again then; or, if you have verified that "
                                + stored.extension().appliance() + " is powered off, run: sfo failover "
                                + context.group() + " --override \"REASON\""));
    }

    private String describe(Stored stored) {
        return stored.extension().appliance()
                + " extended its lease before its agent stopped; a failover without fencing must wait another "
                + (left(stored).toSeconds() + 1) + " s";
    }
}
