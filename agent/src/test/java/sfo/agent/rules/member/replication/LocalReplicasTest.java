package sfo.agent.rules.member.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.claim;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.testing.Make;

/** When an operator stops a mirror, the standby learns of it before the primary accepts standalone writes. */
@Timeout(20)
class LocalReplicasTest {
    private static final Claim A1 = claim(1, "a");
    private static final Volume TANK = Sample.group().volumes().get(0);

    private static OneMember mirrors(Sync sync) {
        MirrorState side = Sample.side(sync);
        return OneMember.serving("a", Sample.group(), A1)
                .on(new Input.Mirrors(List.of(new MirrorState(
                        "files", "tank", Role.PRIMARY, A1, sync, side.since(), 0, side.link(), side.detail()))));
    }

    private static Beat heard(OneMember a, long sent) {
        Beat b = Sample.standingBy("b", A1);
        return Make.beat(
                "b",
                "files",
                b.boot(),
                b.definitionVersion(),
                A1,
                false,
                true,
                b.mirrors(),
                List.of(),
                "m",
                Map.of("a", a.me.incarnation() + sent * 1_000_000),
                false);
    }

    @Test
    void notifiesStandbyBeforeStoppingMirror() {
        OneMember a = mirrors(Sync.REPLICATING).at(1_000);
        a.on(new Input.MirrorRequest("w", TANK, false));
        assertThat(a.beat("b").mirrors()).extracting(MirrorState::sync).containsExactly(Sync.SOLO);
        assertThat(a.effects(MemberEffect.SetMirroring.class)).isEmpty();
        assertThat(a.at(1_100).hears(heard(a, 999)).effects(MemberEffect.SetMirroring.class))
                .isEmpty();
        assertThat(a.hears(heard(a, 1_000)).effects(MemberEffect.SetMirroring.class))
                .containsExactly(new MemberEffect.SetMirroring("w", TANK, false));
        assertThat(a.at(2_000).tick().beat("b").mirrors())
                .as("announced until the local replica reports it")
                .extracting(MirrorState::sync)
                .containsExactly(Sync.SOLO);
        assertThat(a.hears(heard(a, 2_000)).effects(MemberEffect.SetMirroring.class))
                .as("stopped once")
                .isEmpty();
    }

    @Test
    void stopsMirrorAfterTimeoutOrImmediatelyIfStandalone() {
        OneMember a = mirrors(Sync.REPLICATING).on(new Input.MirrorRequest("w", TANK, false));
        assertThat(a.at(4_999).tick().effects(MemberEffect.SetMirroring.class)).isEmpty();
        assertThat(a.at(5_000).tick().effects(MemberEffect.SetMirroring.class)).hasSize(1);
        OneMember alone = mirrors(Sync.SOLO).on(new Input.MirrorRequest("w", TANK, false));
        assertThat(alone.effects(MemberEffect.SetMirroring.class)).hasSize(1);
    }
}
