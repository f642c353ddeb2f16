package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.api.TakenAway;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;

/** Tests the piece-by-piece comparison of a mirror's two replicas while one of them is being written. */
@Timeout(60)
class ReplicaComparerTest {
    private static final Volume TANK = new Volume(
            "tank",
            40L << 20,
            Volume.FileSystem.XFS,
            Volume.Mode.SYNCHRONOUS,
            Volume.LinkLoss.SOLO,
            7810,
            Map.of("a", "", "b", ""));
    private static final GroupDefinition GROUP = new GroupDefinition(
                    "g1", 1, "a", List.of("a", "b"), List.of(), List.of(), List.of())
            .withVolumes(List.of(TANK));

    private final List<Long> here = new ArrayList<>();
    private final List<Long> there = new ArrayList<>();
    private String link = "link-1";
    private MirrorState.Sync sync = MirrorState.Sync.REPLICATING;
    private int asked;

    private ReplicaComparer sides() {
        return new ReplicaComparer(
                "a",
                (group, volume, call) -> new MirrorState(
                        group,
                        volume.name(),
                        MirrorState.Role.PRIMARY,
                        new Claim(1, "a", "x"),
                        sync,
                        Optional.empty(),
                        0,
                        link,
                        ""),
                (group, volume, first, count, call) -> part(here, first, count),
                (appliance, group, volume, first, count) -> answer(first, count),
                (_, _, _) -> Optional.empty());
    }

    private CompletionStage<List<Long>> answer(long first, int count) {
        asked++;
        return CompletableFuture.completedFuture(part(there, first, count));
    }

    private static List<Long> part(List<Long> all, long first, int count) {
        return List.copyOf(all.subList((int) first, (int) Math.min(all.size(), first + count)));
    }

    private void pieces(int count) {
        for (long i = 0; i < count; i++) {
            here.add(i);
            there.add(i);
        }
    }

    private String compare() throws HostException {
        return sides().compare(GROUP, TANK, () -> {});
    }

    @Test
    void comparesEveryPiece() throws Exception {
        pieces(2 * ReplicaComparer.AT_ONCE + 3);
        assertThat(compare()).isEqualTo("identical on a and b (checksums of 35 chunks compared)");
        assertThat(asked).isEqualTo(3);
        there.set(34, -1L);
        assertThatThrownBy(this::compare)
                .hasMessageContaining("differs between a and b: 1 blocks differ, at byte " + (34L << 20));
        here.remove(34);
        assertThatThrownBy(this::compare).hasMessageContaining("differ in size");
    }

    @Test
    void concurrentWriteIsNotReportedAsDamage() throws Exception {
        pieces(ReplicaComparer.AT_ONCE);
        here.set(3, 77L);
        ReplicaComparer late = new ReplicaComparer(
                "a",
                (g, v, c) -> state(),
                (g, v, first, count, c) -> part(here, first, count),
                (a, g, v, first, count) -> {
                    CompletionStage<List<Long>> before = answer(first, count);
                    there.set(3, 77L);
                    return before;
                },
                (_, _, _) -> Optional.empty());
        assertThat(late.compare(GROUP, TANK, () -> {})).startsWith("identical on a and b");
        assertThat(asked).isGreaterThan(1);
    }

    private MirrorState state() throws HostException {
        return new MirrorState(
                "g1", "tank", MirrorState.Role.PRIMARY, new Claim(1, "a", "x"), sync, Optional.empty(), 0, link, "");
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 4 * ReplicaComparer.AT_ONCE})
    void aNewLinkEndsTheComparisonAtOnce(int size) {
        pieces(size);
        List<Long> asked = new ArrayList<>();
        ReplicaComparer broken = new ReplicaComparer(
                "a",
                (g, v, c) -> state(),
                (g, v, first, count, c) -> part(here, first, count),
                (a, g, v, first, count) -> {
                    link = "link-2";
                    asked.add(first);
                    return answer(first, count);
                },
                (_, _, _) -> Optional.empty());
        assertThatThrownBy(() -> broken.compare(GROUP, TANK, () -> {})).hasMessageContaining("was interrupted");
        assertThat(asked).containsExactly(0L);
    }

    @Test
    void interruptedComparisonIsInconclusive() throws Exception {
        pieces(4);
        assertThat(sides().comparable("g1", TANK)).isTrue();
        sync = MirrorState.Sync.SOLO;
        assertThat(sides().comparable("g1", TANK)).isFalse();
        assertThatThrownBy(() -> sides().compare(GROUP, TANK, () -> {
                    throw new TakenAway("it is served elsewhere");
                }))
                .isInstanceOf(TakenAway.class);
        ReplicaComparer refusing = new ReplicaComparer(
                "a",
                (g, v, c) -> state(),
                (g, v, first, count, c) -> part(here, first, count),
                (a, g, v, first, count) -> CompletableFuture.failedFuture(new HostException("bad sector")),
                (_, _, _) -> Optional.empty());
        assertThatThrownBy(() -> refusing.compare(GROUP, TANK, () -> {}))
                .hasMessageContaining("b cannot read its replica of volume tank: bad sector");
    }
}
