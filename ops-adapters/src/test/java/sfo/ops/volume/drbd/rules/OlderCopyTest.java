package sfo.ops.volume.drbd.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.state.Evidence;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** No resync can begin without a snapshot, and a failover takes none. */
class OlderCopyTest {
    private final Invitation invitation = new Invitation();

    private DrbdFacts replica(String connection) {
        String driver = "100: cs:" + connection + " ro:Secondary/Unknown ds:UpToDate/DUnknown C r-----\n ns:0 oos:0";
        Optional<DrbdStatus> status = DrbdEvents.parseSteady(driver, 100, 2048);
        DrbdFacts facts = Trace.recorded(
                Trace.MANAGED, Trace.old(Trace.MANAGED).was(Role.SECONDARY, Sync.LOST, Instant.EPOCH, "boot"), status);
        Set<Condition> conditions =
                invitation.isUninvited(Trace.MANAGED, status.orElseThrow()) ? Set.of(Condition.UNINVITED) : Set.of();
        return new DrbdFacts(Trace.MANAGED, facts.record(), Set.of(), status, Evidence.NO, conditions, facts.stamp());
    }

    private static List<Object> upkeep(DrbdFacts facts) {
        return Trace.of(Upkeep.olderCopy(false), facts);
    }

    @Test
    void aReplicaThatListensTakesASnapshot() {
        assertThat(upkeep(replica("WFConnection"))).containsExactly(Command.KEEP_OLDER_COPY);
    }

    @Test
    void duringAFailoverItStopsListeningInstead() {
        invitation.onTakeover();
        assertThat(Trace.of(new Observation(), replica("WFConnection"))).contains(Command.HANG_UP);
        assertThat(upkeep(replica("WFConnection"))).isEmpty();
        assertThat(upkeep(replica("StandAlone"))).isEmpty();
    }

    @Test
    void anInvitationTakesTheSnapshotAndEndsTheWaitForAFailover() {
        invitation.onTakeover();
        assertThat(Trace.of(new Opening(Claim.NONE), replica("StandAlone")))
                .containsSubsequence(Command.KEEP_OLDER_COPY, Command.CONNECT);
        invitation.onInvited(Claim.NONE);
        assertThat(Trace.of(new Observation(), replica("WFConnection"))).doesNotContain(Command.HANG_UP);
    }
}
