package sfo.agent.rules.member;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.protocol.model.MirrorState;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * A member's in-memory state. Unlike the journal, it is lost when the agent stops.
 *
 * @param beats the last heartbeat of each appliance that is responding
 * @param marks by appliance, the mark of its last known heartbeat, received here or reported by another member
 * @param lastSigns by appliance, its last response in this group
 * @param told by appliance, when it was last alive according to another member
 * @param clients by appliance, the client connections when it last served; kept after it stops responding, so that they
 *     can be reset when the interfaces open
 * @param said by appliance, its mirror states when it last served; a primary that becomes standalone reports that while
 *     it can
 * @param mirrors the state of this appliance's replica of each volume
 * @param replicationEnds when each replica here lost its primary
 * @param idleSince when the agent started or last stopped serving the group, by the monotonic clock
 * @param resumeAfter the earliest time of an automatic resume, by the monotonic clock
 * @param resumesFailed the number of consecutive failed resumes
 * @param resumeFailure why the last resume failed; empty if it did not
 * @param givenUntil until when, by the monotonic clock, a group that this appliance handed over counts as known without
 *     a backup
 * @param holdersHeard by appliance, when it last reported holding the group, by the monotonic clock; the wait for a
 *     lease starts then. The key for an unknown active appliance is ""
 * @param passUntil with a lease, until when frames pass here, by the monotonic clock
 * @param lookAfter the earliest time of the next probe of the served resources, by the monotonic clock
 * @param broken the faults that the last probe found
 * @param ending mirrors to stop once their replicas have been notified
 * @param termsSince since when, by the monotonic clock, nothing has been done here under the old quorum settings alone
 */
public record Memory(
        Map<String, Beat> beats,
        Map<String, String> marks,
        Map<String, PeerResponse> lastSigns,
        Map<String, PeerResponse> told,
        Map<String, List<String>> clients,
        Map<String, List<MirrorState>> said,
        List<MirrorState> mirrors,
        ReplicationEnds replicationEnds,
        HandOver handOver,
        Optional<Operation> operation,
        long idleSince,
        long resumeAfter,
        int resumesFailed,
        String resumeFailure,
        long givenUntil,
        Map<String, Long> holdersHeard,
        long passUntil,
        long lookAfter,
        List<String> broken,
        List<MirrorSwitch.Ending> ending,
        long termsSince) {
    /** Of an agent that has just started. */
    public static Memory fresh(long nanos) {
        return new Memory(
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                List.of(),
                ReplicationEnds.NONE,
                HandOver.none(nanos),
                Optional.empty(),
                nanos,
                nanos,
                0,
                "",
                nanos,
                Map.of("", nanos),
                nanos,
                nanos + ServiceMonitor.BROKEN.toNanos(),
                List.of(),
                List.of(),
                nanos);
    }
}
