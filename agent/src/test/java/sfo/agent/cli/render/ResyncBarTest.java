package sfo.agent.cli.render;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.cli.FakeOperations.G1;
import static sfo.agent.cli.FakeOperations.NOW;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ResyncProgress;

class ResyncBarTest {
    private static final long MIB = 1L << 20;

    private static Views.GroupView group(ResyncProgress progress) {
        Claim claim = new Claim(1, "a", "32e864eb00000000");
        MirrorState mirror = new MirrorState(
                        "g1",
                        "tank",
                        MirrorState.Role.PRIMARY,
                        claim,
                        MirrorState.Sync.SYNCING,
                        Optional.of(NOW.minusSeconds(720)),
                        MIB,
                        "",
                        "")
                .withResync(Optional.of(progress));
        return new Views.GroupView(
                G1,
                Views.GroupState.DEGRADED,
                claim,
                true,
                "",
                List.of(mirror),
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false);
    }

    private static String status(Views.GroupView group) {
        Views.StatusView status =
                new Views.StatusView("a", "0.1.0", "boot", List.of(), List.of(group), Optional.empty());
        return new StatusPage(status, Optional.empty(), List.of(), false, NOW).text(80);
    }

    @Test
    void statusShowsTheAmountTheRateAndTheTimeLeft() {
        assertThat(status(group(ResyncProgress.copying(4310 * MIB, 10240 * MIB).withRate(112 * MIB))))
                .contains("""
                  Replicas       tank: primary, resyncing for 12m, copying 4.2G of 10G
                                 [########------------] 42%, 112M/s, 53s left
                """);
    }

    @Test
    void theWidestBarStaysOnOneLineOf80Columns() {
        Views.GroupView group = group(
                ResyncProgress.comparing(1010 * MIB * MIB, 1023 * MIB * MIB).withRate(170 * MIB));
        for (String text : List.of(
                status(group),
                Render.groupFully(group, NOW, 80),
                MirrorTable.text(MirrorTable.rows(List.of(group), List.of()), false, NOW, 80))) {
            assertThat(text).contains("[###################-] 98%, 170M/s, 22h 16m left\n", "comparing");
            assertThat(text.lines()).allMatch(line -> line.length() <= 80);
        }
    }

    @Test
    void nothingIsEstimatedWithoutARateAndTheBarIsFullOnlyAtTheEnd() {
        assertThat(ResyncBar.text(ResyncProgress.copying(0, 0)))
                .isEqualTo("[--------------------] 0%, time left unknown");
        assertThat(ResyncBar.amount(ResyncProgress.copying(0, 0))).isEqualTo("copying");
        assertThat(ResyncBar.text(ResyncProgress.copying(9999, 10_000).withRate(1024)))
                .isEqualTo("[###################-] 99%, 1K/s, 1s left");
        assertThat(ResyncBar.text(ResyncProgress.copying(11, 10).withRate(1024)))
                .isEqualTo("[####################] 100%, 1K/s, 0s left");
    }
}
