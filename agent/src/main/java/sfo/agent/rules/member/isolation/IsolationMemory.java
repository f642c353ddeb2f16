package sfo.agent.rules.member.isolation;

import java.util.Optional;
import sfo.agent.rules.member.core.Isolation;

/**
 * Times are by the monotonic clock.
 *
 * @param streak how many probes in a row speak for leaving the state
 * @param lostAt when a probe last found nothing, or the agent started
 * @param probeAt the earliest time of the next search for a ping target that answers
 * @param addressTaken whether another host answered on a failover address in the last probe
 * @param inEffect the state that the host has last confirmed
 * @param error why the host could not change to {@code state}; empty if it could
 */
public record IsolationMemory(
        Isolation state,
        int streak,
        long lostAt,
        long probeAt,
        boolean addressTaken,
        Optional<Isolation> inEffect,
        String error) {

    /** @param kept the state that an earlier agent left in this boot. It may have stopped before that took effect */
    public static IsolationMemory fresh(Optional<Isolation> kept, long nanos) {
        return new IsolationMemory(
                kept.orElse(Isolation.UNWATCHED),
                0,
                nanos,
                nanos,
                false,
                kept.isPresent() ? Optional.empty() : Optional.of(Isolation.UNWATCHED),
                "");
    }

    boolean isInEffect() {
        return inEffect.equals(Optional.of(state));
    }

    IsolationMemory in(Isolation next) {
        return new IsolationMemory(next, 0, lostAt, probeAt, false, inEffect, "");
    }

    IsolationMemory withProbe(int count, long lost, boolean taken) {
        return new IsolationMemory(state, count, lost, probeAt, taken, inEffect, error);
    }

    IsolationMemory withProbeAt(long nanos) {
        return new IsolationMemory(state, streak, lostAt, nanos, addressTaken, inEffect, error);
    }

    IsolationMemory withOutcome(Optional<Isolation> confirmed, String why) {
        return new IsolationMemory(state, streak, lostAt, probeAt, addressTaken, confirmed, why);
    }
}
