package sfo.agent.rules.progress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.progress.CopyFacts.Reading;
import sfo.agent.rules.progress.ProgressRules.Currency;
import sfo.agent.rules.progress.ProgressRules.Order;
import sfo.agent.rules.progress.ProgressRules.Overwrite;
import sfo.protocol.json.Json;
import sfo.protocol.model.BranchPoint;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ProgressRecord;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.peer.MirrorMessage.OpenTarget;

/** The primary was last mirrored between the indexes 98 and 100. */
class ProgressRulesTest {
    private static final Optional<BranchPoint> BRANCH = Optional.of(new BranchPoint("fs", 98, 100));
    private static final Volume TANK = Sample.volume("tank");

    private static VolumeProgress at(long index) {
        return new VolumeProgress("fs", index, 4096);
    }

    private static CopyFacts copy(long held, boolean asPrimary, Reading reading, long found, boolean watched) {
        return new CopyFacts(
                new CopyHistory(at(held), asPrimary, 0, Optional.empty()),
                reading,
                Optional.of(at(found)).filter(any -> reading == Reading.READ),
                watched);
    }

    private static Overwrite ask(
            Volume volume, Optional<BranchPoint> branch, boolean consent, Sync sync, Optional<CopyFacts> copy) {
        var claim = Sample.claim(1, "a");
        return ProgressRules.mayOverwrite(
                new OpenTarget("a", "files", volume, claim, consent, branch),
                new MirrorState("files", "tank", Role.IDLE, claim, sync, Optional.of(Sample.NOON), 0, "", ""),
                copy);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # sync, held, was primary, reading, on the disk, watched, order, allowed
            LOST,         100, false, READ,       100, false, AS_RECORDED, true
            # The last stamp may have been in flight, unless it was announced.
            LOST,         100, false, READ,       101, false, AS_RECORDED, true
            LOST,         101, false, READ,       101, false, AHEAD,       false
            # The replica's agent was stopped, or its data directory was restored.
            LOST,          10, false, READ,       102, false, AHEAD,       false
            # A former primary has written more while it stepped down.
            LOST,         100, true,  READ,       104, false, AS_RECORDED, true
            LOST,         101, true,  READ,       104, false, AHEAD,       false
            LOST,          10, true,  READ,       200, false, AHEAD,       false
            # The replica's disk was restored.
            LOST,         100, false, READ,        97, false, OLDER,       true
            CLEAN,         50, false, READ,        50, false, OLDER,       true
            FAILED,       100, false, READ,        50, false, AS_RECORDED, true
            LOST,         100, false, PENDING,      0, true,  UNKNOWN,     false
            LOST,         100, false, UNREADABLE,   0, false, UNKNOWN,     false
            FAILED,       100, false, UNREADABLE,   0, true,  AS_RECORDED, true
            FAILED,       200, false, UNREADABLE,   0, true,  AHEAD,       false
            REPLICATING,  200, false, NOT_NEEDED,   0, true,  UNKNOWN,     false
            # The link has ended since the facts were gathered, so the disk has yet to be read.
            LOST,         102, false, NOT_NEEDED,   0, true,  UNKNOWN,     false
            OUTDATED,     102, false, NOT_NEEDED,   0, true,  UNKNOWN,     false
            FAILED,       102, false, NOT_NEEDED,   0, true,  UNKNOWN,     false
            LOST,          50, false, NOT_NEEDED,   0, true,  UNKNOWN,     false
            CLEAN,        100, false, NOT_NEEDED,   0, true,  AS_RECORDED, true
            INCONSISTENT,   0, false, NOT_NEEDED,   0, false, AS_RECORDED, true
            NEW,            0, false, NOT_NEEDED,   0, false, AS_RECORDED, true
            SOLO,          10, true,  READ,        10, false, AS_RECORDED, false
            """)
    void comparesTheReplicaWithTheBranchPoint(
            Sync sync,
            long held,
            boolean asPrimary,
            Reading reading,
            long found,
            boolean watched,
            Order order,
            boolean allowed) {
        Optional<CopyFacts> copy = Optional.of(copy(held, asPrimary, reading, found, watched));
        Overwrite unasked = ask(TANK, BRANCH, false, sync, copy);
        assertThat(unasked.order()).isEqualTo(order);
        assertThat(unasked.refusal().isEmpty()).isEqualTo(allowed);
        assertThat(ask(TANK, BRANCH, true, sync, copy).refusal().isEmpty()).isEqualTo(order != Order.UNKNOWN);
    }

    @Test
    void anOlderPrimaryIsJudgedByTheEngineAloneButAReplicaWithoutFactsIsUnknown() {
        assertThat(ask(TANK, Optional.empty(), false, Sync.LOST, Optional.empty())
                        .refusal())
                .isEmpty();
        assertThat(ask(TANK, BRANCH, false, Sync.LOST, Optional.empty()).order())
                .isEqualTo(Order.UNKNOWN);
    }

    @Test
    void aFailedPrimaryIsNotOverwrittenBeforeItHasSteppedDown() {
        var claim = Sample.claim(1, "a");
        var failed =
                new MirrorState("files", "tank", Role.PRIMARY, claim, Sync.FAILED, Optional.of(Sample.NOON), 0, "", "");
        assertThat(ProgressRules.mayOverwrite(
                                new OpenTarget("b", "files", TANK, claim, false, BRANCH), failed, Optional.empty())
                        .refusal())
                .isPresent();
    }

    @Test
    void aReplicaWithAnotherFileSystemIsAheadWhateverItsIndex() {
        var other = Optional.of(new BranchPoint("other", 98, 100));
        assertThat(ask(TANK, other, false, Sync.LOST, Optional.of(copy(3, false, Reading.READ, 3, false)))
                        .order())
                .isEqualTo(Order.AHEAD);
    }

    @Test
    void anAsynchronousReplicaMayLagButMustNotBeAhead() {
        Volume asynchronous = new Volume(
                TANK.name(),
                TANK.bytes(),
                TANK.fileSystem(),
                Volume.Mode.ASYNCHRONOUS,
                TANK.onLinkLoss(),
                TANK.port(),
                TANK.backing());
        Map.of(
                        copy(100, false, Reading.READ, 50, false), Order.AS_RECORDED,
                        copy(200, true, Reading.READ, 200, false), Order.AS_RECORDED,
                        copy(200, false, Reading.READ, 200, false), Order.AHEAD)
                .forEach((copy, order) -> assertThat(ask(asynchronous, BRANCH, false, Sync.LOST, Optional.of(copy))
                                .order())
                        .isEqualTo(order));
    }

    @ParameterizedTest
    @CsvSource({
        "READ, 100, false, CURRENT",
        "READ, 99, true, BEHIND",
        "PENDING, 0, true, CURRENT",
        "PENDING, 0, false, PENDING",
        "UNREADABLE, 0, false, UNKNOWN"
    })
    void aStoredHistoryCountsOnlyIfThisAgentHasWatchedTheCopy(
            Reading reading, long found, boolean watched, Currency currency) {
        assertThat(ProgressRules.currency(copy(100, false, reading, found, watched), at(100)))
                .isEqualTo(currency);
    }

    @Test
    void writingAloneDoesNotMoveTheBranchPoint() {
        CopyHistory alone =
                CopyHistory.following(at(100), 100).found(at(100), false).written(at(900), false);
        assertThat(alone.found(at(900), true).branch()).contains(new BranchPoint("fs", 100, 100));
        assertThat(alone.found(at(40), true).branch()).contains(new BranchPoint("fs", 40, 40));
        assertThat(alone.linked().found(at(900), true).branch()).contains(new BranchPoint("fs", 100, 900));
    }

    @Test
    void theStoredFormatStaysReadable() {
        String stored = """
                {"known":{"generation":3,"sequence":7,"volumes":{"tank":{"fileSystem":"fs","index":100,"offset":4096}}},\
                "copies":{"db":{"held":{"fileSystem":"fs","index":5,"offset":4096},"asPrimary":false,"shared":5},\
                "tank":{"held":{"fileSystem":"fs","index":100,"offset":4096},"asPrimary":true,"shared":98,\
                "branch":{"fileSystem":"fs","shared":98,"last":100}}}}""";
        var expected = new StoredProgress(
                new ProgressRecord(3, 7, Map.of("tank", at(100))),
                Map.of("db", CopyHistory.following(at(5), 5), "tank", new CopyHistory(at(100), true, 98, BRANCH)),
                Map.of());
        assertThat(Json.readComplete(stored, StoredProgress.class)).isEqualTo(expected);
        assertThat(Json.readComplete(Json.text(expected), StoredProgress.class)).isEqualTo(expected);
    }
}
