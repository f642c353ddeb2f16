package sfo.agent.rules.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.rules.health.Ladder.Rung;
import sfo.protocol.json.Json;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Fault.Kind;

class LadderTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    @ParameterizedTest
    @EnumSource(names = {"DAEMON", "SERVER", "VOLUME"})
    void repairsABoundedNumberOfTimesAndThenHandsOver(Kind kind) {
        Fault fault = kind.fails("x", "");
        assertThat(Ladder.rung(fault, Duration.ZERO, Ladder.MOST_REPAIRS - 1)).isEqualTo(Rung.REPAIR);
        assertThat(Ladder.rung(fault, Duration.ZERO, Ladder.MOST_REPAIRS)).isEqualTo(Rung.HAND_OVER);
    }

    @ParameterizedTest
    @CsvSource({"DISK, PT1S", "DAEMON, PT17S", "SERVER, PT12S"})
    void waitsBeforeItTakesAHangForAFailure(Kind kind, Duration grace) {
        Fault fault = kind.hangs("x", "");
        assertThat(Ladder.rung(fault, grace.minusMillis(1), 0)).isEqualTo(Rung.WAIT);
        assertThat(Ladder.rung(fault, grace, 0)).isIn(Rung.REPAIR, Rung.HAND_OVER);
    }

    @Test
    void handsOverAtOnceForADiskAndAfterAFlapForALink() {
        assertThat(Ladder.rung(Kind.DISK.fails("x", ""), Duration.ZERO, 0)).isEqualTo(Rung.HAND_OVER);
        assertThat(Ladder.rung(Kind.LINK.fails("x", ""), Duration.ZERO, 0)).isEqualTo(Rung.WAIT);
        assertThat(Ladder.rung(Kind.LINK.fails("x", ""), Ladder.LINK_GRACE, 0)).isEqualTo(Rung.HAND_OVER);
    }

    @ParameterizedTest
    @EnumSource(names = {"DAMAGE", "ERRORS", "UNKNOWN", "OTHER"})
    void doesNothingAboutAFaultInTheDataOrOneThatItDoesNotKnow(Kind kind) {
        assertThat(Ladder.rung(kind.fails("x", ""), LONG, 0)).isEqualTo(Rung.STOP);
    }

    @Test
    void takesTheStorageForTheCauseOfAServersFault() {
        Fault disk = Kind.DISK.fails("tank", "");
        assertThat(Ladder.cause(List.of(Kind.SERVER.hangs("smb", ""), disk))).contains(disk);
        assertThat(Ladder.cause(List.of(Kind.ERRORS.fails("tank", "")))).isEmpty();
    }

    @Test
    void readsAFaultOfALaterReleaseAsAnOutage() {
        Fault fault = Json.read("{\"kind\":\"FAN\",\"name\":\"x\",\"text\":\"t\"}", Fault.class);
        assertThat(fault.kind()).isEqualTo(Kind.OTHER);
        assertThat(fault.isOutage()).isTrue();
    }
}
