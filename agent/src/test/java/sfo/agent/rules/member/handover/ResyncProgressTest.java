package sfo.agent.rules.member.handover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ResyncProgress;

/** Resync progress changes every second. It is sent to the peers and never stored. */
class ResyncProgressTest {
    private static final Claim A1 = Sample.claim(1, "a");
    private static final MirrorState SYNCING = new MirrorState(
            "files", "tank", MirrorState.Role.PRIMARY, A1, MirrorState.Sync.SYNCING, Optional.empty(), 0, "link", "");

    private static MirrorState copied(long bytes) {
        return SYNCING.withResync(Optional.of(ResyncProgress.copying(bytes, 100).withRate(7)));
    }

    @Test
    void sendsProgressInHeartbeatWithoutStoringIt() {
        OneMember a = OneMember.serving("a", Sample.group(), A1).on(new Input.Mirrors(List.of(copied(1))));
        a.on(new Input.Mirrors(List.of(copied(2))));
        assertThat(a.events()).isEmpty();
        assertThat(a.effects()).hasOnlyElementsOfType(MemberEffect.Send.class);
        assertThat(a.beat("b").mirrors()).containsExactly(copied(2));
    }

    @Test
    void includesJsonFieldOnlyDuringResync() {
        assertThat(Json.text(SYNCING)).doesNotContain("resync");
        assertThat(Json.MAPPER.valueToTree(copied(2)).path("resync").toString())
                .isEqualTo("{\"bytesPerSecond\":7,\"doneBytes\":2,\"phase\":\"copying\",\"totalBytes\":100}");
        for (MirrorState state : List.of(SYNCING, copied(2))) {
            assertThat(Json.read(Json.text(state), MirrorState.class)).isEqualTo(state);
        }
    }
}
