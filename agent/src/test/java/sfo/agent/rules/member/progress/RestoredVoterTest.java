package sfo.agent.rules.member.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.NOON;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.progress.StoredProgress;
import sfo.agent.rules.saga.SagaInput;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.VolumeProgress;
import sfo.testing.Make;

/** Appliance a serves, b is its standby, and the witness w is restored. They exchange their real heartbeats. */
class RestoredVoterTest {
    private static final GroupDefinition GROUP = Voting.group(Voting.witness(5));
    private static final String SAGA = "files-1";

    private final OneMember a = OneMember.serving("a", GROUP, A1);
    private final OneMember b = OneMember.of("b", GROUP, A1);
    private final OneMember w = OneMember.of("w", GROUP, A1);
    private StoredProgress backup = StoredProgress.NONE;

    @BeforeEach
    void backUpTheWitnessBetweenWrites() {
        a.on(mirror(Role.PRIMARY));
        b.on(mirror(Role.SECONDARY));
        write(100);
        backup = w.memory.progress().stored();
        write(200);
    }

    private static Input mirror(Role role) {
        var state = new MirrorState("files", "tank", role, A1, Sync.REPLICATING, Optional.of(NOON), 0, "link", "");
        return new Input.Mirrors(List.of(state.withHold(Hold.ON)));
    }

    private void write(long index) {
        a.on(new Input.HealthChecked(
                a.state.servingSaga(), List.of(), Map.of("tank", new VolumeProgress("fs", index, 4096))));
        exchange(a, b, w);
        pass(3_000);
        exchange(a, b, w);
        w.on(new Input.ProgressStored(w.memory.progress().stored()));
        exchange(a, b, w);
    }

    private void pass(long millis) {
        List.of(a, b, w).forEach(member -> member.at(member.millis + millis));
    }

    private static void exchange(OneMember... members) {
        for (int round = 0; round < 3; round++) {
            for (OneMember from : members) {
                for (OneMember to : members) {
                    if (!to.me.equals(from.me)) {
                        to.hears(from.tick().beat(to.me.self()));
                    }
                }
            }
        }
    }

    private void bootWitness(StoredProgress file) {
        w.booted("next").memory = Memory.fresh(file, Optional.empty(), w.millis * 1_000_000);
        w.on(new Input.JournalRead());
    }

    /** The codes with which b refuses a failover from a before it asks for votes. */
    private List<String> refusals() {
        pass(60_000);
        exchange(b, w);
        return refusalsNow();
    }

    private List<String> refusalsNow() {
        b.wants(OneMember.failover()).proved(OneMember.failover(), "a");
        return b.answered().stream()
                .flatMap(answer -> answer.reasons().stream())
                .map(Reason::code)
                .toList();
    }

    @Test
    void aWitnessThatWasOnlyRebootedConfirmsTheStandby() {
        bootWitness(w.memory.progress().stored());
        assertThat(refusals()).isEmpty();
    }

    @Test
    void aRestoredWitnessConfirmsNothing() {
        bootWitness(backup);
        assertThat(refusals()).containsExactly("MIRROR-BEHIND");
    }

    @Test
    void aWitnessThatWasRestoredToAReleaseWithoutProgressConfirmsNothing() {
        pass(60_000);
        b.hears(b.standsBy("w"));
        assertThat(refusalsNow()).containsExactly("MIRROR-BEHIND");
    }

    @Test
    void aRestoredWitnessCountsAgainOnceItHasHeardFromTheOwner() {
        bootWitness(backup);
        exchange(a, w);
        assertThat(refusals()).isEmpty();
    }

    /** Lets a permit for b expire while b is down, and returns what a tells its saga after the witness's vote. */
    private List<SagaInput> revokeWithWitness(StoredProgress file) {
        Claim offer = new Claim(2, "b", GroupRules.offerId(SAGA, "b"));
        a.on(new Input.SagaWantsHandOver(
                SAGA,
                a.saga(SAGA, SagaEvent.Kind.FAILOVER, "b")
                        .apply(Make.undoRequested(2, "b", "root", "", NOON))
                        .apply(new SagaEvent.TurnedBack(3, "undo", NOON))
                        .apply(new SagaEvent.Permitted(4, offer, List.of(), 15_000, NOON))));
        bootWitness(file);
        pass(60_000);
        exchange(a, w);
        Claim back = Objects.requireNonNull(
                a.on(new Input.ReceiverProbed(offer, true)).proposed().get("w"));
        return a.hears(Make.acknowledge("w", "files", back, back)).told(SAGA);
    }

    @Test
    void aRebootedWitnessHelpsToRevokeAPermit() {
        assertThat(revokeWithWitness(w.memory.progress().stored()))
                .singleElement()
                .isInstanceOf(SagaInput.HandedOver.class);
    }

    @Test
    void aRestoredWitnessDoesNotHelpToRevokeAPermitAlthoughItHearsTheGiver() {
        assertThat(revokeWithWitness(backup)).isEmpty();
    }
}
