package sfo.agent.rules.member.tiebreaker;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.liveness.PeerState;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.Ticket;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.GroupMessage.Propose.Basis;

/**
 * Lets one member of a pair act without the other (ADR 0017). The members' tickets make a token, and the member that
 * creates the token's directory on the share wins. These rules keep both from winning (I1, I4):
 *
 * <ol>
 *   <li>A ticket names one connection to the share, and is used on no other.
 *   <li>A member uses a token only after its peer has echoed its ticket, and so has given up every earlier token.
 *   <li>A member never returns to an earlier ticket of its peer.
 *   <li>A member that may serve without the lease offers no ticket.
 *   <li>Before it takes a token, a member has stored the peer's claim, definition and replica record, has no handover open,
 *       and has found the peer's connection on its own server.
 *   <li>The active appliance also goes on alone if its peer says that it cannot win, in answer to a heartbeat that was sent
 *       after the peer's last ticket was echoed.
 * </ol>
 */
public final class TiebreakerMachine {
    /** How long held writes wait for the peer's vote. */
    private static final Duration VOTE_WAIT = Duration.ofMillis(500);

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final ReplicaVote vote;
    private final LeaseMachine lease;
    private Input.ShareObserved share;
    private long number;
    private String theirs;
    private TokenState state;
    private long changedAt;
    private long answeredAt;
    private boolean peerIdle;
    private Optional<Long> heldSince;

    public TiebreakerMachine(
            DecisionContext context,
            TiebreakerMemory memory,
            LivenessMachine liveness,
            ReplicaVote vote,
            LeaseMachine lease) {
        this.context = context;
        this.liveness = liveness;
        this.vote = vote;
        this.lease = lease;
        this.share = memory.share();
        this.number = memory.number();
        this.theirs = memory.theirs();
        this.state = memory.state();
        this.changedAt = memory.changedAt();
        this.answeredAt = memory.answeredAt();
        this.peerIdle = memory.peerIdle();
        this.heldSince = memory.heldSince();
    }

    public TiebreakerMemory memory() {
        return new TiebreakerMemory(share, number, theirs, state, changedAt, answeredAt, peerIdle, heldSince);
    }

    public TokenState state() {
        return isConnected() ? state : TokenState.NONE;
    }

    private boolean isInForce() {
        return context.journal().definition().filter(TiebreakerRules::isInForce).isPresent()
                && context.exists()
                && !context.isWitness();
    }

    private boolean isConnected() {
        return !share.connection().isEmpty() && isInForce() && isObserved();
    }

    private boolean isObserved() {
        return share.id().equals(context.definition().tiebreaker().orElseThrow().id());
    }

    private String peer() {
        return context.otherMembers().get(0);
    }

    // --- Agreeing on a token

    private String mine() {
        return share.connection() + "." + number;
    }

    private String token() {
        return context.self().compareTo(peer()) < 0 ? mine() + "-" + theirs : theirs + "-" + mine();
    }

    private boolean offers() {
        return isConnected()
                && !context.journal().abstains()
                && context.journal().conflict().isEmpty()
                && (context.ownsClaim() ? lease.isBound() : context.servesNothing());
    }

    /** What to send in a heartbeat. */
    public Optional<Ticket> ticket() {
        return isInForce()
                ? Optional.of(new Ticket(offers() ? mine() : "", theirs, isObserved() ? share.fault() : ""))
                : Optional.empty();
    }

    /** Gives up the token and any result of it. Also call this if the journal may have lost what rule 5 relied on. */
    public void renewTicket() {
        number++;
        state = TokenState.NONE;
    }

    /**
     * Call after the heartbeat's claim and replica record have been stored.
     *
     * @param giving whether this member has a handover open
     */
    public void onHeartbeat(Beat beat, boolean giving) {
        if (!isInForce() || !beat.from().equals(peer())) {
            return;
        }
        TokenState before = state;
        liveness.answeredAt(beat).filter(at -> at - answeredAt > 0).ifPresent(at -> answeredAt = at);
        peerIdle = GroupRules.leavesNothingBehind(context.journal(), beat);
        // A heartbeat with an earlier ticket cannot quote one that was sent from here after the last change.
        boolean ordered = liveness.acknowledges(beat, changedAt);
        boolean ours = context.ownsClaim() && beat.claim().equals(context.claim());
        if (state == TokenState.WON && ours && !ordered) {
            // The peer may not hear this member, and would then never echo another ticket.
            return;
        }
        if (state == TokenState.WON || state == TokenState.LOST) {
            renewTicket();
        }
        if (ordered && ours && !giving && mayGoOnWithout(beat)) {
            lease.unbind();
        }
        String offered = beat.ticket().map(Ticket::offered).orElse("");
        boolean changes = !offered.equals(theirs) && (ordered || !theirs.isEmpty());
        if (changes) {
            theirs = ordered ? offered : "";
            changedAt = context.now().nanos();
            state = TokenState.NONE;
            watch();
        }
        if (ordered) {
            arm(beat, giving);
        }
        if (changes || state != before) {
            context.raise(new Signal.HeartbeatDue());
        }
    }

    /** Rule 6. The peer needs a new ticket to win again, and gets no token while this member is unbound (rule 4). */
    private boolean mayGoOnWithout(Beat beat) {
        return TiebreakerRules.cannotWin(beat)
                && beat.standingBy()
                && !beat.abstains()
                && liveness.isFresh(beat)
                && beat.definitionVersion() == context.journal().version()
                && context.isActive()
                && context.operation().isIdle()
                && !context.journal().abstains()
                && context.journal().conflict().isEmpty();
    }

    private void arm(Beat beat, boolean giving) {
        if (state == TokenState.NONE
                && !giving
                && offers()
                && seesPeer()
                && beat.ticket().equals(Optional.of(new Ticket(theirs, mine(), "")))
                && beat.claim().equals(context.claim())
                && beat.definitionVersion() == context.journal().version()
                && beat.replicas()
                        .filter(record -> record.claim().equals(context.claim())
                                && record.isNewerThan(context.journal().replicas()))
                        .isEmpty()) {
            state = TokenState.ARMED;
        }
    }

    private boolean seesPeer() {
        return share.present().stream().anyMatch(connection -> theirs.startsWith(connection + "."));
    }

    /** Has the share observed. Once the group no longer has a tie-breaker, this ends the connection. */
    public void watch() {
        Optional<GroupDefinition> group = context.journal()
                .definition()
                .filter(TiebreakerRules::isRequired)
                .filter(any -> context.exists() && !context.isWitness());
        if (group.isPresent() || !share.id().isEmpty()) {
            context.emit(new MemberEffect.WatchShare(group));
        }
    }

    public void onObserved(Input.ShareObserved observed, boolean giving) {
        TokenState before = state;
        boolean reconnected = !observed.connection().equals(share.connection());
        share = observed;
        if (reconnected) {
            renewTicket();
        }
        if (!isInForce()) {
            return;
        }
        liveness.heartbeat(peer())
                .filter(beat -> liveness.acknowledges(beat, changedAt))
                .ifPresent(beat -> arm(beat, giving));
        if (state() == TokenState.ARMED) {
            // No token that is newer than this one can have existed when the share was read.
            List<String> earlier = observed.used().stream()
                    .filter(used -> !used.equals(token()))
                    .toList();
            if (!earlier.isEmpty()) {
                context.emit(new MemberEffect.RemoveTokens(share.connection(), earlier));
            }
            state = observed.used().contains(token()) ? TokenState.LOST : state;
        }
        if (reconnected || state != before) {
            context.raise(new Signal.HeartbeatDue());
        }
    }

    // --- Using the token

    /** Tries to win, unless this member has no token or has already tried. */
    public void attempt() {
        if (state() == TokenState.ARMED) {
            state = TokenState.TRYING;
            context.emit(new MemberEffect.TryToken(share.connection(), token(), context.claim()));
        }
    }

    public void onTried(Input.TokenTried result) {
        if (state() == TokenState.TRYING && result.request().token().equals(token())) {
            String error = result.request().claim().equals(context.claim()) ? result.error() : context.claimedBy();
            state = error.isEmpty() ? TokenState.WON : TokenState.LOST;
            changedAt = error.isEmpty() ? context.now().nanos() : changedAt;
            context.warn("group " + context.group() + ": " + context.self()
                    + (error.isEmpty() ? " has won the tie-breaker" : " has not won the tie-breaker: " + error));
        }
    }

    public boolean hasWon() {
        return state() == TokenState.WON;
    }

    public boolean mayWin() {
        return state() != TokenState.NONE && state() != TokenState.LOST;
    }

    /** Whether the peer cannot take the group over until it has heard from this member again. */
    public boolean decidesAlone() {
        return hasWon() || (TiebreakerRules.letsActiveDecide(context.journal()) && context.isActive());
    }

    /** Called at the end of every decision. Lets the owner of the claim go on without a peer that does not answer. */
    public void poll(boolean giving) {
        if (!isInForce() && state != TokenState.NONE) {
            renewTicket();
        }
        if (!isInForce()
                || !context.ownsClaim()
                || giving
                || !context.now().storable()
                || context.operation().isIn(Stage.Isolated.class)) {
            heldSince = Optional.empty();
            return;
        }
        boolean silent = context.isPast(
                answeredAt + LeaseRules.patience(context.definition()).toNanos());
        if (isVoteOverdue() || (silent && (peerIdle || !context.servesNothing()))) {
            attempt();
        }
        if (hasWon() && silent) {
            lease.unbind();
        }
        if (decidesAlone()) {
            vote.settleAlone();
        }
    }

    private boolean isVoteOverdue() {
        if (!vote.isHolding() || vote.mayWriteAlone()) {
            heldSince = Optional.empty();
        } else if (heldSince.isEmpty()) {
            heldSince = Optional.of(context.now().nanos());
            context.emit(new MemberEffect.WakeIn(VOTE_WAIT.toMillis()));
        }
        return heldSince
                .filter(since -> context.isPast(since + VOTE_WAIT.toNanos()))
                .isPresent();
    }

    // --- Findings

    /** The finding for the status while neither member could go on without the other. */
    public Optional<Reason> warning(List<MirrorState> replicas) {
        if (!isInForce()) {
            return Optional.empty();
        }
        boolean stranded = !context.ownsClaim()
                && context.servesNothing()
                && liveness.state(peer()) == PeerState.DOWN
                && VoteRules.areIntact(context.definition(), replicas);
        boolean usable = context.ownsClaim() ? state() == TokenState.ARMED : mayWin();
        if (usable && !(stranded && !VoteRules.vouches(context.journal().replicas(), context.self(), Basis.TIMING))) {
            return Optional.empty();
        }
        return Optional.of(ReasonCode.AUTO_FAILOVER_UNAVAILABLE.warns(
                "automatic failover is unavailable: "
                        + (usable ? "the replicas on " + context.self() + " are outdated" : obstacle()),
                stranded
                        ? "bring " + peer()
                                + " back; or, if you have verified that it is powered off, to serve without any writes that it accepted alone, run: sfo failover "
                                + context.group() + " --override \"REASON\" --accept-loss"
                        : share.wrongPassword()
                                ? "write the share's current login to FILE, then run: sfo group set " + context.group()
                                        + " --tiebreaker " + ShellWord.of(url()) + " --tiebreaker-credentials FILE"
                                : "it returns by itself when both members reach each other and " + url()));
    }

    /** Why the tie-breaker refuses a failover of this group. */
    public Optional<Reason> refusal(GroupDefinition group) {
        if (!TiebreakerRules.isRequired(group)
                || (mayWin() && group.agreed().equals(context.definition().agreed()))) {
            return Optional.empty();
        }
        String active = context.claim().appliance();
        return Optional.of(ReasonCode.NO_MAJORITY.blocks(
                context.self() + " cannot win the tie-breaker: "
                        + (isInForce() && !mayWin() ? obstacle() : "the quorum settings are being changed"),
                liveness.heartbeat(active).isPresent()
                        ? "check the tie-breaker's server; a planned move does not need it"
                        : "bring " + active
                                + " back; or, if you have verified that it is powered off, run: sfo failover "
                                + group.name() + " --override \"REASON\""));
    }

    private String url() {
        return context.definition().tiebreaker().map(Tiebreaker::url).orElseThrow();
    }

    private String obstacle() {
        Optional<Beat> beat = liveness.heartbeat(peer());
        String peersFault = beat.flatMap(Beat::ticket).map(Ticket::fault).orElse("");
        if (!isConnected()) {
            return context.self()
                    + (isObserved() ? " cannot use " + url() + ": " + share.fault() : " is connecting to " + url());
        }
        if (!peersFault.isEmpty()) {
            return peer() + " cannot use " + url() + ": " + peersFault;
        }
        if (state == TokenState.TRYING) {
            return context.self() + " is waiting for an answer from " + url();
        }
        if (state == TokenState.LOST) {
            return peer() + " may have won the tie-breaker and gone on alone";
        }
        if (beat.isEmpty()) {
            return peer() + " is not responding"
                    + (context.ownsClaim()
                            ? ""
                            : ", and the members had not prepared the tie-breaker when they lost contact");
        }
        return theirs.isEmpty() || seesPeer()
                ? "the members are preparing the tie-breaker"
                : "the connection of " + peer() + " is not on the server that " + context.self() + " reaches as "
                        + url();
    }
}
