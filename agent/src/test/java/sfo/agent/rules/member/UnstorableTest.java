package sfo.agent.rules.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.Sample;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.Stopping;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.Make;

/** When the journal's disk is full, optional events are skipped and heartbeats continue. */
@Timeout(20)
class UnstorableTest {
    private static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");
    private static final GroupState HELD = GroupState.EMPTY
            .apply(new GroupEvent.Defined(1, Sample.group(), NOON))
            .apply(new GroupEvent.ClaimKnown(2, Sample.claim(1, "a"), "created", NOON));
    private static final Member B = Voting.member("b");

    private static Decision on(GroupState state, Memory memory, long millis, boolean storable, Input input) {
        Moment now = new Moment(
                NOON.plusMillis(millis), millis * 1_000_000, "moment-" + millis, Map.of(), storable, Stopping.NOTHING);
        return MemberRules.on(B, state, memory, now, input);
    }

    private static Input beat() {
        return new Input.Received(Make.beat(
                "a", "files", "boot-a", 3, HELD.claim(), true, false, List.of(), List.of(), "mark", Map.of(), false));
    }

    private static boolean saysSomething(Decision decision) {
        return decision.effects().stream()
                .anyMatch(act -> act instanceof MemberEffect.Send s && s.message() instanceof GroupMessage.Beat);
    }

    @Test
    void detectsSilentPeerAndKeepsSendingHeartbeats() {
        Memory heard = on(HELD, Memory.fresh(0), 0, false, beat()).memory();
        assertThat(heard.liveness().heartbeats()).containsKey("a");
        Decision silent = on(HELD, heard, 3_001, false, new Input.Tick());
        assertThat(silent.events()).isEmpty();
        assertThat(silent.memory().liveness().heartbeats()).isEmpty();
        assertThat(saysSomething(silent)).isTrue();
        Decision later = on(HELD, silent.memory(), 4_001, false, new Input.Tick());
        assertThat(saysSomething(later)).isTrue();
        assertThat(on(HELD, later.memory(), 5_001, true, new Input.Tick()).events())
                .as("as soon as it can be stored")
                .containsExactly(new GroupEvent.FellSilent(3, "a", NOON));
    }

    @Test
    void skipsStoringDeathButStoresItsRetraction() {
        Input dead = new Input.Probed("a", true, NOON);
        assertThat(on(HELD, OneMember.settledMemory(), 0, false, dead).events()).isEmpty();
        GroupEvent.LookedAt stored = new GroupEvent.LookedAt(3, "a", true, NOON);
        assertThat(on(HELD, OneMember.settledMemory(), 0, true, dead).events()).containsExactly(stored);
        Input alive = new Input.Probed("a", false, NOON.plusSeconds(1));
        assertThat(on(HELD.apply(stored), Memory.fresh(0), 1_000, false, alive).events())
                .as("otherwise a stale replica would count as up to date")
                .containsExactly(new GroupEvent.LookedAt(4, "a", false, NOON.plusSeconds(1)));
    }
}
