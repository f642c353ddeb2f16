/*
 * The replica vote of ADR 0011 for a primary, a standby and a witness. No clocks appear.
 *
 *   spin -run 0011-replica-vote.pml
 *
 * A voter may receive any record that was ever issued, at any time or never. That covers lost, late, repeated and
 * relayed heartbeats. Any process may pause for ever. Each of -DACK_EARLY, -DCLEAR_EARLY, -DIGNORE_RECORD and
 * -DSTORE_AFTER_VOTE breaks one rule, and must fail.
 */
#define PRIMARY 0
#define STANDBY 1
#define WITNESS 2
#define RECORDS 7
#define CLAIMS 6 /* Odd claims are the primary's, even ones the standby's. */
#define max(x, y) (x > y -> x : y)

/* The records that the primary has issued. Record 0 is outdated and settled. */
byte issued;
bool current[RECORDS + 1];
byte under[RECORDS + 1];

/* The voters' journals, and the last record that each has acknowledged. */
byte claim[3] = 1;
byte stored[3];
byte acknowledged[3];
bool abstains;

bool held;    /* The link is synchronous and holds writes. */
bool waiting; /* The link is lost, or the primary has restarted. */
bool behind;  /* A write was acknowledged that the replica lacks. */

byte proposed;
byte granted; /* The witness's vote, on its way to the standby. */
bool elected;

#define SAFE assert(!(elected && behind))

inline issue(isCurrent) {
    issued++;
    current[issued] = isCurrent;
    under[issued] = claim[PRIMARY];
    stored[PRIMARY] = issued
}

#ifdef ACK_EARLY
#define SETTLED true
#else
#define SETTLED (acknowledged[STANDBY] == issued || acknowledged[WITNESS] == issued)
#endif

#ifdef CLEAR_EARLY
#define PROTECTED true
#else
#define PROTECTED (held && !waiting)
#endif

active proctype primary() {
end:
    do
    :: d_step { !held && !elected -> held = true; behind = false }
    :: d_step { PROTECTED && !current[issued] && issued < RECORDS -> issue(true) }
    :: d_step { held && !waiting -> waiting = true }
    :: d_step { waiting && (current[issued] || under[issued] != claim[PRIMARY]) && issued < RECORDS -> issue(false) }
    :: d_step { waiting && !current[issued] && SETTLED -> held = false; waiting = false }
    :: d_step { !held -> behind = true; SAFE }
    :: d_step { claim[STANDBY] > claim[PRIMARY] && claim[STANDBY] % 2 == 1 -> claim[PRIMARY] = claim[STANDBY] }
    od
}

#ifdef STORE_AFTER_VOTE
#define ACCEPTS(voter, record) true
#else
#define ACCEPTS(voter, record) (under[record] == claim[voter])
#endif

/* Receives any issued record, and stores it if it is newer and under the known claim. */
inline receive(voter) {
    select(record : 1 .. RECORDS);
    if
    :: record <= issued && record > stored[voter] && ACCEPTS(voter, record) ->
        stored[voter] = record;
        acknowledged[voter] = record
    :: else
    fi;
    record = 0
}

active proctype standby() {
    byte record;
end:
    do
    :: atomic { !elected -> receive(STANDBY) }
    :: d_step { !elected && proposed == 0 && current[stored[STANDBY]] && claim[STANDBY] < CLAIMS ->
            proposed = claim[STANDBY] + 1 }
    :: d_step { proposed != 0 && granted == proposed && current[stored[STANDBY]] ->
            claim[STANDBY] = proposed; proposed = 0; elected = true; SAFE }
    :: d_step { proposed != 0 -> claim[STANDBY] = proposed + 1; proposed = 0 } /* It gives the claim back. */
    od
}

#ifdef IGNORE_RECORD
#define VOUCHES true
#else
#define VOUCHES current[stored[WITNESS]]
#endif

active proctype witness() {
    byte record;
end:
    do
    :: atomic { !abstains -> receive(WITNESS) }
    :: d_step { !abstains && proposed > claim[WITNESS] && VOUCHES -> claim[WITNESS] = proposed; granted = proposed }
    :: d_step { !abstains && claim[STANDBY] > claim[WITNESS] -> claim[WITNESS] = claim[STANDBY] }
    :: d_step { !abstains -> abstains = true; claim[WITNESS] = 0; stored[WITNESS] = 0 } /* It loses its journal. */
    /* It has heard from both. The standby has answered a newer heartbeat, so an earlier vote has arrived or is lost. */
    :: d_step { abstains ->
            abstains = false;
            granted = 0;
            claim[WITNESS] = max(claim[PRIMARY], claim[STANDBY]);
            stored[WITNESS] = (under[issued] == claim[WITNESS] -> issued : 0) }
    od
}
