/*
 * The tie-breaker of ADR 0017, with handovers, returned claims, lost journals and a share that forgets.
 *
 *   spin -run 0017-tiebreaker.pml
 *
 * The lease is taken as given: an owner that is bound no longer serves once its peer has waited for it.
 * Each of -DANY_CONNECTION, -DNO_ECHO, -DANY_ORDER, -DKEEP_RESULT, -DOFFER_UNBOUND, -DARM_IN_HANDOVER and -DIGNORE_RECORD
 * breaks one rule, and must fail. So must -DCAN_REVOKE and -DCAN_RETURN, which show that those outcomes are reached.
 */
#ifndef TICKETS
#define TICKETS 4    /* For both members together. */
#endif
#define OPERATIONS 2 /* Failovers, handovers and losses of a journal. */
#define peer (1 - me)
#define OWNS(m) (claim[m] != 0 && claim[m] % 2 == m)
#define ABOVE(known, steps, owner) ((known / 2 + steps) * 2 + owner)
#define TOKEN (me == 0 -> ticket[0] * TICKETS + theirs[0] : theirs[1] * TICKETS + ticket[1])
#define SPARE(count) (ticket[0] + ticket[1] + count <= TICKETS)

/* The journals. A member without a claim has lost its journal. */
byte claim[2] = 2;
byte permit[2];
bool bound[2] = true;
bool current[2] = true; /* The replica record. */

/* The agents' memory. */
byte ticket[2] = 1;
byte theirs[2];
bool armed[2], tried[2], won[2];

bool exists[TICKETS * TICKETS];
bool serving[2], behind[2];
byte operations;

/* One heartbeat is delayed, and may arrive at any time. */
byte lateTo = 2, lateTicket, lateEcho, lateClaim;
bool lateCurrent, lateOrdered;

#ifdef OFFER_UNBOUND
#define OFFERS(m) (claim[m] != 0)
#else
#define OFFERS(m) (claim[m] != 0 && (OWNS(m) -> bound[m] : !serving[m]))
#endif
#define OFFER(m) (OFFERS(m) -> ticket[m] : 0)

#ifdef ARM_IN_HANDOVER
#define SETTLED true
#else
#define SETTLED (permit[me] == 0)
#endif

inline disarm(m) {
#ifndef KEEP_RESULT
    won[m] = false;
#endif
    armed[m] = false;
    tried[m] = false
}

inline renew(m) {
    ticket[m]++;
    disarm(m)
}

/* The heartbeat that is being received. */
hidden byte offered, echo, known, isCurrent, ordered;

inline receive() {
    if
    :: known > claim[me] && (claim[me] != 0 || ordered) ->
        claim[me] = known; permit[me] = 0; bound[me] = true; serving[me] = serving[me] && OWNS(me)
    :: else
    fi;
    current[me] = current[me] && isCurrent;
    if
    :: offered != theirs[me] ->
        disarm(me);
        theirs[me] = (ordered -> offered : 0)
    :: else
    fi;
#ifdef NO_ECHO
    armed[me] = armed[me] || (theirs[me] != 0 && ordered && known == claim[me] && SETTLED)
#else
    armed[me] = armed[me] || (theirs[me] != 0 && ordered && known == claim[me] && SETTLED && echo == ticket[me])
#endif
}

inline takeOver(steps) {
    assert(!behind[me] && !(serving[peer] && !bound[peer]));
    claim[me] = ABOVE(claim[me], steps, me);
    serving[me] = true;
    bound[me] = false
}

#ifdef IGNORE_RECORD
#define NAMED true
#else
#define NAMED current[me]
#endif

proctype member(byte me) {
end:
    do
    :: d_step { claim[peer] != 0 ->
#ifndef ANY_ORDER
            /* The delayed heartbeat cannot quote one that this member sends after the change. */
            lateOrdered = lateOrdered && (lateTo != me || OFFER(peer) == theirs[me]);
#endif
            offered = OFFER(peer); echo = theirs[peer]; known = claim[peer]; isCurrent = current[peer]; ordered = true;
            receive() }
    :: d_step { lateTo == 2 && claim[me] != 0 ->
            lateTo = peer; lateTicket = OFFER(me); lateEcho = theirs[me]; lateClaim = claim[me];
            lateCurrent = current[me]; lateOrdered = true }
    :: d_step { lateTo == me ->
            offered = lateTicket; echo = lateEcho; known = lateClaim; isCurrent = lateCurrent; ordered = lateOrdered;
            receive();
            lateTo = 2; lateTicket = 0; lateEcho = 0; lateClaim = 0; lateCurrent = false; lateOrdered = false }

    /* A result that is never acted on stands for a lost reply. */
    :: d_step { armed[me] && !tried[me] -> tried[me] = true; won[me] = won[me] || !exists[TOKEN]; exists[TOKEN] = true }
    :: d_step { SPARE(1) -> renew(me) }

    :: d_step { OWNS(me) && serving[me] && won[me] -> bound[me] = false; assert(!serving[peer] || claim[peer] < claim[me] && bound[peer]) }
    /* The peer has lost its connection or is shutting down, and has said so. */
    :: d_step { OWNS(me) && serving[me] && bound[me] && claim[peer] == claim[me] && !serving[peer] && SPARE(1) ->
            renew(peer); theirs[me] = 0; disarm(me); lateOrdered = lateOrdered && lateTo != me; bound[me] = false }
    :: d_step { !bound[me] && !won[me] -> bound[me] = true }
    :: d_step { OWNS(me) && serving[me] && !bound[me] -> current[me] = false; behind[peer] = true }
    :: d_step { serving[me] && bound[me] && claim[peer] == claim[me] && behind[peer] && lateTo == 2 ->
            current[me] = true; current[peer] = true; behind[peer] = false }

    :: d_step { operations < OPERATIONS && !OWNS(me) && won[me] && NAMED -> operations++; takeOver(1) }
    :: d_step { OWNS(me) && serving[me] && won[me] && !bound[me] && current[me] && serving[peer] ->
#ifdef CAN_RETURN
            assert(false);
#endif
            serving[me] = false; bound[me] = true; claim[me] = ABOVE(claim[me], 1, peer) }

    :: d_step { operations < OPERATIONS && serving[me] && claim[peer] == claim[me] && current[me] && current[peer] ->
            operations++; serving[me] = false; permit[me] = ABOVE(claim[me], 1, peer) }
    :: d_step { permit[peer] > claim[me] && claim[me] != 0 -> claim[me] = permit[peer]; serving[me] = true; bound[me] = true }
    :: d_step { permit[me] != 0 && (won[me] || !bound[me]) ->
#ifdef CAN_REVOKE
            assert(false);
#endif
            permit[me] = 0; takeOver(3) }

    :: d_step { operations < OPERATIONS && SPARE(1) ->
            operations++; renew(me); theirs[me] = 0; lateOrdered = lateOrdered && lateTo != me;
            claim[me] = 0; permit[me] = 0; serving[me] = false; bound[me] = true; current[me] = false }
    od
}

/* The share restarts, which breaks both connections, and forgets its directories. */
init {
    byte each;
    atomic { serving[0] = true; run member(0); run member(1) }
end:
    d_step { SPARE(2) ->
#ifndef ANY_CONNECTION
        renew(0); renew(1);
#endif
        for (each in exists) { exists[each] = false }
        each = 0
    }
}
