package sfo.agent.rules.member.liveness;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.readiness.LivenessRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage.Beat;

/** Tracks each peer's {@link PeerState}, and tells the other state machines how recent the peer's messages are. */
public final class LivenessMachine {
    /**
     * The silence after which the active appliance is probed. It is only one missed heartbeat, because a replica counts
     * as up to date only if its primary is proved down within {@code Timings.PROOF_WINDOW}.
     */
    private static final long HEARTBEAT_TIMEOUT_MILLIS = 1_300;

    /**
     * How long after its last response a peer keeps being probed, even if it appears to be down. It can take this long
     * to notice a peer that is running but receives nothing from this appliance.
     */
    private static final Duration PROBE_PERIOD = Duration.ofSeconds(10);

    /** How old a relayed heartbeat can be. A voter keeps relaying it until it considers that peer silent. */
    private static final Duration RELAY_DELAY = Timings.SILENT;

    private final DecisionContext context;
    private LivenessMemory memory;

    public LivenessMachine(DecisionContext context, LivenessMemory memory) {
        this.context = context;
        this.memory = memory;
    }

    public LivenessMemory memory() {
        return memory;
    }

    public PeerState state(String peer) {
        if (provedDownAt(peer).isPresent()) {
            return PeerState.DOWN;
        }
        return heartbeat(peer).isPresent() ? PeerState.RESPONDING : PeerState.SILENT;
    }

    // --- Transitions to RESPONDING

    public void onMessage(String from) {
        memory = memory.withResponse(
                from, new PeerResponse(context.now().wall(), context.now().nanos()));
        withdrawProof(from);
    }

    /** Whether a later heartbeat of the same agent has already arrived. */
    public boolean isOvertaken(Beat beat) {
        return heartbeat(beat.from())
                .map(Beat::mark)
                .filter(known ->
                        known.contains(":") && beat.mark().startsWith(run(known)) && isLater(known, beat.mark()))
                .isPresent();
    }

    public void onHeartbeat(Beat beat) {
        memory = memory.withHeartbeat(beat);
        new TreeMap<>(beat.heard()).forEach((peer, mark) -> {
            if (!peer.equals(context.self())) {
                onRelayedMark(peer, mark);
            }
        });
    }

    /**
     * Handles a peer's heartbeat identifier (its mark) that another voter has relayed. If the mark is newer than the
     * last one known here, the peer was alive a few seconds ago.
     */
    private void onRelayedMark(String peer, String mark) {
        String known = memory.marks().get(peer);
        if (known == null) {
            memory = memory.withMark(peer, mark);
        } else if (isLater(mark, known)) {
            Moment now = context.now();
            memory = memory.withMark(peer, mark)
                    .withRelayed(
                            peer, new PeerResponse(now.wall().minus(RELAY_DELAY), now.nanos() - RELAY_DELAY.toNanos()));
            if (isHeardElsewhere(peer)) {
                withdrawProof(peer);
            }
        }
    }

    /**
     * Whether {@code mark} is later than {@code than}. Marks from one run of an agent share a prefix and end with an
     * increasing number.
     */
    private static boolean isLater(String mark, String than) {
        return !mark.startsWith(run(than))
                || mark.length() > than.length()
                || (mark.length() == than.length() && mark.compareTo(than) > 0);
    }

    private static String run(String mark) {
        return mark.substring(0, mark.lastIndexOf(':') + 1);
    }

    /**
     * Withdraws the proof that the peer is down. This is journaled, or the old proof would apply again after a reboot.
     */
    private void withdrawProof(String peer) {
        if (context.journal().deaths().containsKey(peer)) {
            context.store((n, at) -> new GroupEvent.LookedAt(n, peer, false, at));
        }
    }

    // --- Transitions to SILENT

    /** Stores the last response of each peer that has fallen silent, and returns whether it stored any. */
    public boolean detectSilence() {
        boolean stored = false;
        for (Map.Entry<String, PeerResponse> entry : memory.responses().entrySet()) {
            String peer = entry.getKey();
            PeerResponse last = entry.getValue();
            if (last.age(context.now().nanos()).compareTo(Timings.SILENT) > 0
                    && !last.at().equals(context.journal().lastSigns().get(peer))) {
                forgetHeartbeat(peer);
                if (context.now().storable()) {
                    context.store((n, at) -> new GroupEvent.FellSilent(n, peer, last.at()));
                    stored = true;
                }
            }
        }
        return stored;
    }

    public void forgetHeartbeat(String peer) {
        memory = memory.withoutHeartbeat(peer);
    }

    /**
     * Restores the stored responses, and treats them as old whatever the wall clock says, because they predate this
     * agent.
     */
    public void onJournalRead() {
        long before = context.now().nanos() - Timings.SILENT.toNanos();
        context.journal()
                .lastSigns()
                .forEach((peer, at) -> memory = memory.withResponse(peer, new PeerResponse(at, before)));
    }

    // --- Transitions to DOWN

    public void expectHeartbeat(String peer) {
        if (isWatched(peer)) {
            context.emit(new MemberEffect.ExpectHeartbeat(peer, HEARTBEAT_TIMEOUT_MILLIS));
        }
    }

    public void probe(String peer) {
        if (isWatched(peer)) {
            context.emit(new MemberEffect.Probe(context.definition(), peer));
        }
    }

    /**
     * Whether to probe this peer when it falls silent. Only the claim's owner is probed, because proving it down shows
     * that the local replicas are up to date. A witness has no replicas, so it does not probe.
     */
    private boolean isWatched(String peer) {
        return context.exists()
                && !context.isWitness()
                && peer.equals(context.claim().appliance())
                && context.otherVoters().contains(peer);
    }

    /**
     * @param comparable whether the probe's time can be compared with the times at which the replicas lost their
     *     primary
     */
    public void onProbed(Input.Probed probe, boolean comparable) {
        String peer = probe.appliance();
        boolean proves = switch (state(peer)) {
            case DOWN -> false; // Keep the earliest proof, which shows that the replicas are up to date.
            case SILENT, RESPONDING ->
                probe.dead()
                        && comparable
                        && context.now().storable()
                        && !respondedAfter(peer, probe.at())
                        && !isHeardElsewhere(peer);
        };
        boolean disproves = !probe.dead() && context.journal().deaths().containsKey(peer);
        if (context.exists() && (proves || disproves)) {
            context.store((n, at) -> new GroupEvent.LookedAt(n, peer, probe.dead(), probe.at()));
        }
        if (!probe.dead() || respondedAfter(peer, probe.at().minus(PROBE_PERIOD))) {
            expectHeartbeat(peer);
        }
    }

    public void onAgentProbed(Input.AgentProbed probe) {
        String peer = probe.appliance();
        memory = memory.withPort(
                peer, memory.port(peer).probed(probe.listens(), context.now().nanos()));
    }

    // --- Queries

    public boolean isHung(String peer) {
        return memory.port(peer).showsHang(context.now().nanos());
    }

    public Optional<Instant> provedDownAt(String peer) {
        return Optional.ofNullable(context.journal().deaths().get(peer)).filter(at -> !respondedAfter(peer, at));
    }

    private boolean respondedAfter(String peer, Instant time) {
        return lastAlive(peer).filter(response -> response.at().isAfter(time)).isPresent();
    }

    /** The peer's last message in this group. */
    public Optional<PeerResponse> lastMessage(String peer) {
        return Optional.ofNullable(memory.responses().get(peer));
    }

    /** The peer's last response to this appliance, on any channel. */
    public Optional<PeerResponse> lastResponse(String peer) {
        return PeerResponse.last(Stream.concat(
                lastMessage(peer).stream(),
                Stream.ofNullable(context.now().seen().get(peer))));
    }

    /** When the peer was last known to be alive, here or according to another voter. */
    public Optional<PeerResponse> lastAlive(String peer) {
        return PeerResponse.last(Stream.concat(lastResponse(peer).stream(), relayed(peer).stream()));
    }

    /** When the peer's agent last took part in this group, here or according to another voter. */
    public Optional<PeerResponse> lastInGroup(String peer) {
        return PeerResponse.last(Stream.concat(lastMessage(peer).stream(), relayed(peer).stream()));
    }

    /** When news of the peer last arrived, directly or through a voter, by the monotonic clock. */
    public Optional<Long> lastNewsAt(String peer) {
        return Stream.concat(
                        lastResponse(peer).map(PeerResponse::nanos).stream(),
                        relayed(peer).map(response -> response.nanos() + RELAY_DELAY.toNanos()).stream())
                .max((x, y) -> Long.signum(x - y));
    }

    private Optional<PeerResponse> relayed(String peer) {
        return Optional.ofNullable(memory.relayed().get(peer));
    }

    private boolean isHeardElsewhere(String peer) {
        return LivenessRules.isHeardElsewhere(relayed(peer), lastResponse(peer));
    }

    public Optional<Beat> heartbeat(String peer) {
        return Optional.ofNullable(memory.heartbeats().get(peer));
    }

    public Collection<Beat> heartbeats() {
        return memory.heartbeats().values();
    }

    /** This appliance, and the peers whose last heartbeat meets the condition. */
    public Set<String> selfAnd(Predicate<Beat> condition) {
        Set<String> all = new TreeSet<>(Set.of(context.self()));
        heartbeats().stream().filter(condition).forEach(beat -> all.add(beat.from()));
        return all;
    }

    /** Whether the peer could be asked for a vote now. */
    public boolean canVote(String peer) {
        return heartbeat(peer).filter(beat -> isFresh(beat) && !beat.abstains()).isPresent();
    }

    /**
     * The mark that identifies a heartbeat sent now: the ID of this run of the agent, followed by the monotonic time.
     */
    public String newMark() {
        return context.me().incarnation() + context.now().nanos();
    }

    public boolean isFresh(Beat beat) {
        return isFresh(quotedMark(beat));
    }

    /** Whether this run of the agent sent the mark within {@link Timings#FRESH}. */
    public boolean isFresh(String mark) {
        return sentAt(mark)
                .filter(at -> context.now().nanos() - at < Timings.FRESH.toNanos())
                .isPresent();
    }

    /** Whether {@code beat} acknowledges a heartbeat that this appliance sent at {@code nanos} or later. */
    public boolean acknowledges(Beat beat, long nanos) {
        return answeredAt(beat).filter(at -> at - nanos >= 0).isPresent();
    }

    /** When this agent sent the heartbeat that {@code beat} acknowledges. */
    public Optional<Long> answeredAt(Beat beat) {
        return sentAt(quotedMark(beat));
    }

    private String quotedMark(Beat beat) {
        return beat.heard().getOrDefault(context.self(), "");
    }

    private Optional<Long> sentAt(String mark) {
        String prefix = context.me().incarnation();
        return Optional.of(mark)
                .filter(it -> it.startsWith(prefix))
                .map(it -> Long.parseLong(it.substring(prefix.length())));
    }

    public List<MirrorState> servedMirrors(String peer) {
        return memory.servedMirrors().getOrDefault(peer, List.of());
    }

    public List<String> connections(String appliance) {
        return memory.connections().getOrDefault(appliance, List.of());
    }

    /** Records the clients' connections. While a saga runs, the earlier list is kept. */
    public void onConnections(List<String> connections) {
        if (context.journal().openOperation().isEmpty()) {
            memory = memory.withConnections(context.self(), connections);
        }
    }
}
