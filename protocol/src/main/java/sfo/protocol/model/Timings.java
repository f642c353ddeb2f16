package sfo.protocol.model;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The timings on which safety depends. They are part of the peer protocol, because every member relies on the others
 * using the same values. The static initializer checks how the timings relate to each other, and throws if a constraint
 * is violated.
 */
public final class Timings {
    /** The interval between a member's heartbeats. */
    public static final Duration HEARTBEAT = Duration.ofSeconds(1);

    /** A member is silent after this long without a message. */
    public static final Duration SILENT = Duration.ofSeconds(3);

    /** A message is fresh if it quotes a heartbeat that its receiver sent within this time. */
    public static final Duration FRESH = Duration.ofSeconds(5);

    /** How long a standby waits for the next report on a request that it has forwarded. */
    public static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(10);

    /** A replica records the loss of its link after this long without traffic. */
    public static final Duration REPLICA_TIMEOUT = Duration.ofSeconds(3);

    /** After losing its replica, a primary stops acknowledging writes for this long, and then continues standalone. */
    public static final Duration PRIMARY_TIMEOUT = Duration.ofSeconds(4);

    /** A replica is up to date if its primary was proved down within this time after the link was lost. */
    public static final Duration PROOF_WINDOW = Duration.ofSeconds(3);

    /**
     * How long a primary delays the acknowledgement of writes after losing its replica, if automatic failover relies on
     * timing instead of a vote. With or without automatic failover, this is also the limit on how long clients wait for
     * the agent to disconnect the replicas of the group's other volumes.
     */
    public static final Duration WRITE_HOLD = Duration.ofSeconds(AutoFailover.HOLD_SECONDS);

    /** Replicas of one group are crash-consistent with each other if their links ended within this time. */
    public static final Duration CONSISTENCY_WINDOW = Duration.ofSeconds(8);

    /**
     * If a write is unanswered and the link is silent for this long, the primary asks the voters to mark its replica as
     * outdated.
     */
    public static final Duration SUSPICION = Duration.ofSeconds(2);

    /** How long a handover permit is valid, counted from the moment when the receiver requested it. */
    public static final Duration PERMIT = Duration.ofSeconds(15);

    /** The interval at which a receiver that is still starting asks for its permit to be extended. */
    public static final Duration PERMIT_RENEWAL = Duration.ofSeconds(5);

    /** How long the appliance that issued a permit waits before it considers the permit expired. */
    public static final Duration PERMIT_WAIT = Duration.ofSeconds(17);

    /** How long the active appliance may serve after an orderly stop of its agent, if a majority has agreed. */
    public static final Duration EXTENDED_LEASE = Duration.ofSeconds(60);

    /** The longest time that a hard disk takes to spin up. */
    public static final Duration SPIN_UP = Duration.ofSeconds(30);

    /** A disk that has had no request for this long may have spun down. */
    public static final Duration SPIN_DOWN = Duration.ofMinutes(1);

    private Timings() {}

    /** How long a voter waits for a lease to expire. The margin covers clock drift and the kernel's timer. */
    public static Duration leaseWait(Duration lease) {
        Duration margin = Collections.min(List.of(Duration.ofSeconds(1), lease.dividedBy(4)));
        return lease.plus(margin).plus(lease.dividedBy(20));
    }

    static {
        require(HEARTBEAT.multipliedBy(2), SILENT, "one lost heartbeat must not make a member silent");
        require(FRESH, FORWARD_TIMEOUT, "a forwarded request must not start after its operator was told it failed");
        require(PROOF_WINDOW, PRIMARY_TIMEOUT, "a primary proved down in time must not have written alone (I4)");
        require(REPLICA_TIMEOUT, PRIMARY_TIMEOUT, "a replica must notice the loss before its primary continues (I4)");
        require(CONSISTENCY_WINDOW, WRITE_HOLD, "a primary must not continue on one volume within the window");
        require(SUSPICION, PRIMARY_TIMEOUT, "a vote must be asked for before the connection times out");
        require(PERMIT_RENEWAL.multipliedBy(2), PERMIT, "one lost request must not end a permit");
        require(PERMIT, PERMIT_WAIT, "a permit must expire at its receiver first, despite clock drift (I1)");
    }

    static void require(Duration shorter, Duration longer, String rule) {
        if (shorter.compareTo(longer) >= 0) {
            throw new IllegalStateException(rule + ": " + shorter + " is not shorter than " + longer);
        }
    }
}
