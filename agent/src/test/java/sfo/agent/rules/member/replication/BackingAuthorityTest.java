package sfo.agent.rules.member.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.peer.MirrorMessage.BackingRequest;
import sfo.protocol.peer.MirrorMessage.PrepareReplica.Action;

class BackingAuthorityTest {
    private static final Volume TANK = Sample.volume("tank");
    private static final Claim STORED = Sample.claim(2, "a");

    /** Generation 0 stands for a request without a claim. */
    private static Optional<Claim> claim(int generation, String owner) {
        return generation == 0 ? Optional.empty() : Optional.of(Sample.claim(generation, owner));
    }

    private static List<BackingRequest> preparations(String from, Optional<Claim> claim) {
        return List.of(
                new MirrorMessage.CreateReplica(from, "files", TANK, Optional.empty(), claim),
                new MirrorMessage.PrepareReplica(from, "files", TANK, Action.WIPE, claim),
                new MirrorMessage.PrepareReplica(from, "files", TANK, Action.DISCARD, claim),
                new MirrorMessage.PrepareReplica(from, "files", TANK, Action.GROW, claim));
    }

    @ParameterizedTest
    @CsvSource({
        // member, sender, generation, owner, prepares, destroys
        "true,  a, 2, a, true,  true",
        "true,  a, 0, a, false, false",
        "true,  a, 1, a, false, false",
        "true,  a, 3, a, false, false",
        "true,  c, 2, a, false, false",
        "true,  c, 1, c, false, false",
        "true,  c, 0, c, false, false",
        "false, a, 2, a, true,  true",
        "false, c, 3, c, true,  false",
        "false, c, 0, c, false, false",
        "false, c, 1, c, false, false",
        "false, c, 3, a, false, false"
    })
    void obeysOnlyTheOwnerOfTheStoredClaimUnlessItIsJoining(
            boolean member, String from, int generation, String owner, boolean prepares, boolean destroys) {
        BackingAuthority authority = new BackingAuthority(STORED, member);
        Optional<Claim> claim = claim(generation, owner);

        assertThat(preparations(from, claim))
                .allMatch(it -> authority.refusal(it).isEmpty() == prepares);
        assertThat(authority
                        .refusal(new MirrorMessage.DestroyReplica(from, "files", TANK, claim))
                        .isEmpty())
                .isEqualTo(destroys);
    }

    @Test
    void anUnknownGroupCanBeJoinedButDestroysNothing() {
        assertThat(preparations("a", Optional.of(STORED)))
                .allMatch(it -> BackingAuthority.UNKNOWN.refusal(it).isEmpty());
        assertThat(BackingAuthority.UNKNOWN.refusal(
                        new MirrorMessage.DestroyReplica("a", "files", TANK, Optional.empty())))
                .isPresent();
    }

    @Test
    void anyPeerMayAskForACheck() {
        var check = new MirrorMessage.PrepareReplica("c", "files", TANK, Action.CHECK);

        assertThat(new BackingAuthority(STORED, true).refusal(check)).isEmpty();
    }
}
