package sfo.agent.rules.member;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.plan.Plan;

/**
 * The operator's request that is in progress. Only one runs at a time.
 *
 * @param began by the monotonic clock
 * @param beganAt the same moment as {@code asks}, by the wall clock
 * @param asks when the wait for other appliances began, by the monotonic clock; only later responses of the failed
 *     appliance count
 * @param saga the saga that carries out the request, once it is known
 */
public record Operation(
        String wish, OperatorRequest what, long began, Instant beganAt, long asks, Optional<String> saga, Stage stage) {
    public Operation(
            String wish, OperatorRequest what, long began, Instant beganAt, Optional<String> saga, Stage stage) {
        this(wish, what, began, beganAt, began, saga, stage);
    }

    /** What it waits for. */
    public sealed interface Stage {
        /** an answer, or its saga */
        record Begun() implements Stage {}

        /** members that keep a new group's definition */
        record Collecting(GroupDefinition offered, Set<String> kept) implements Stage {}

        /** a second look: the failed appliance was switched off, or, not {@code off}, that could not be confirmed */
        record Fenced(boolean off) implements Stage {}

        /** the failed holder's lease to have run out */
        record Outwaiting(Assessment assessment, Plan plan, Claim claim) implements Stage {}

        /** acknowledgements of a claim */
        record Voting(Assessment assessment, Plan plan, Claim claim, Map<String, Claim> acknowledged)
                implements Stage {}

        /** those who vote to know that its terms change */
        record Settling() implements Stage {}

        /** what is served to become {@code to} */
        record Adjusting(String id, GroupDefinition to) implements Stage {}

        /**
         * @param movedAt when home's mirrors last came nearer, by the monotonic clock
         * @param home what home said of its side then
         */
        record Mirroring(String to, long movedAt, List<MirrorState> home) implements Stage {}

        /** the end of the write hold, before a resume; see {@link AutoFailoverFlow#delaysResume} */
        record Delayed() implements Stage {}

        /** another member to confirm that what was to go to another appliance is still held here */
        record Confirming(String why) implements Stage {}

        /**
         * the active appliance to answer a forwarded request
         *
         * @param heardAt when it last reported on the request, by the monotonic clock
         */
        record Forwarded(String to, long heardAt) implements Stage {}

        /** the new standby {@code to} to hear that its copy is out of date */
        record Announcing(String to) implements Stage {}

        /** a majority to store the new standby, and the mirrors on {@code links} to end */
        record Switching(String to, List<String> links) implements Stage {}

        /** what is served here to be taken down, and served again then */
        record TakingDown() implements Stage {}
    }

    Operation at(Stage next) {
        return new Operation(wish, what, began, beganAt, asks, saga, next);
    }

    Operation by(String carriedOutBy) {
        return new Operation(wish, what, began, beganAt, asks, Optional.of(carriedOutBy), stage);
    }

    /** What was heard before, and how long that took, no longer counts. */
    Operation anew(Moment now, Stage next) {
        return new Operation(wish, what, began, now.wall(), now.nanos(), saga, next);
    }

    boolean is(String sagaThatSpeaks) {
        return saga.equals(Optional.of(sagaThatSpeaks));
    }
}
