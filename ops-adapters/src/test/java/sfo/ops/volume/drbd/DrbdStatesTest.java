package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Observation;
import sfo.ops.volume.drbd.rules.Provisioning;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** Uses output recorded from DRBD 8.4.11 with utilities 9.22 on two machines. */
@HostTest
class DrbdStatesTest {
    private static final Instant SINCE = Instant.parse("2026-12-18T03:00:00Z");
    static final Volume VOLUME =
            Samples.volume("tank", 60 << 20, Volume.FileSystem.EXT4, Map.of("a", "drbd:r0", "b", "drbd:r0"));

    private static final String PRIMARY =
            said("Primary", "Connected role:Secondary", "UpToDate", "Established", "UpToDate", 0);
    private static final String REPLICA =
            said("Secondary", "Connected role:Primary", "UpToDate", "Established", "UpToDate", 0);
    private static final String EQUAL =
            said("Secondary", "Connected role:Secondary", "UpToDate", "Established", "UpToDate", 0);
    private static final String PEER_GONE =
            said("Secondary", "Connecting role:Unknown", "UpToDate", "Off", "DUnknown", 0);
    private static final String ALONE = said("Primary", "Connecting role:Unknown", "UpToDate", "Off", "DUnknown", 40);
    private static final String SOURCE =
            said("Primary", "Connected role:Secondary", "UpToDate", "SyncSource", "Inconsistent", 62624);
    private static final String TARGET =
            said("Secondary", "Connected role:Primary", "Inconsistent", "SyncTarget", "UpToDate", 63764);
    private static final String CUT_OFF =
            said("Secondary", "Connecting role:Unknown", "Inconsistent", "Off", "DUnknown", 58976);
    private static final String SPLIT = said("Secondary", "StandAlone role:Unknown", "UpToDate", "Off", "DUnknown", 40);
    private static final String SPLIT_PRIMARY =
            said("Primary", "StandAlone role:Unknown", "UpToDate", "Off", "DUnknown", 40);

    /** The recorded output, with the fields that differ between states as parameters. */
    private static String said(
            String role, String connection, String disk, String replication, String peerDisk, int outOfSync) {
        return """
                exists resource name:r0 role:%s suspended:no write-ordering:flush
                exists connection name:r0 peer-node-id:0 conn-name:peer connection:%s congested:no
                exists device name:r0 volume:0 minor:0 disk:%s size:65496 read:0 written:70005 al-writes:8 bm-writes:0 upper-pending:0 lower-pending:0 al-suspended:no blocked:no
                exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:%s peer-disk:%s resync-suspended:no received:320 sent:0 out-of-sync:%d pending:0 unacked:0
                exists -
                """.formatted(role, connection, disk, replication, peerDisk, outOfSync);
    }

    private static MirrorState state(Role role, Sync sync, String said, boolean alone) {
        return state(role, sync, said, alone, false);
    }

    private static MirrorState state(Role role, Sync sync, String said, boolean alone, boolean diverged) {
        MirrorRecord record = MirrorRecord.fresh("g1", VOLUME)
                .under(new Claim(3, "a", "0123456789"))
                .linked("session", "", Optional.empty())
                .as(role, sync, SINCE);
        return stateOf(record, DrbdEvents.parse(said), alone, diverged);
    }

    private static MirrorState stateOf(MirrorRecord record, Optional<DrbdStatus> now, boolean alone, boolean diverged) {
        var stamp = new Stamp(SINCE, "boot", "next", SINCE);
        var facts = new DrbdFacts(record.volume(), record, Set.of(), now, Evidence.of(alone), Set.of(), stamp);
        Set<Marker> markers = new Observation().decide(facts).applyTo(facts).markers();
        DrbdStates.State is = DrbdStates.of(facts.withStored(record, markers), Evidence.of(diverged));
        return record.state(is.role(), is.sync(), is.bytesBehind(), is.detail()).withResync(is.resync());
    }

    private static void assertIs(MirrorState state, Role role, Sync sync) {
        assertThat(state.role()).isEqualTo(role);
        assertThat(state.sync()).isEqualTo(sync);
        assertThat(state.since()).contains(SINCE);
    }

    private static Optional<String> unfit(String said, boolean ours, boolean alone) {
        return unfit(said, ours, alone, Evidence.NO);
    }

    private static Optional<String> unfit(String said, boolean ours, boolean alone, Evidence diverged) {
        MirrorRecord record = MirrorRecord.fresh("g1", VOLUME);
        Set<Condition> conditions = ours ? Set.of() : Set.of(Condition.UNRECORDED);
        var stamp = new Stamp(SINCE, "boot", "next", SINCE);
        var facts =
                new DrbdFacts(VOLUME, record, Set.of(), DrbdEvents.parse(said), Evidence.UNKNOWN, conditions, stamp);
        return Provisioning.register(record, alone, diverged).decide(facts).refusal();
    }

    @Test
    void theSourceOfAResyncReportsHowMuchOfTheDeviceIsInSync() {
        ResyncProgress expected = ResyncProgress.copying((65496 - 62624) * 1024L, 65496 * 1024L);
        assertThat(state(Role.PRIMARY, Sync.SYNCING, SOURCE, false).resync()).contains(expected);
        assertThat(state(Role.PRIMARY, Sync.SYNCING, SOURCE.replace("SyncSource", "PausedSyncS"), false)
                        .resync())
                .contains(expected);
        assertThat(state(Role.PRIMARY, Sync.SYNCING, SOURCE.replace("SyncSource", "WFBitMapS"), false)
                        .resync())
                .isEmpty();
        assertThat(state(Role.PRIMARY, Sync.SOLO, ALONE, false).resync()).isEmpty();
        assertThat(state(Role.PRIMARY, Sync.REPLICATING, PRIMARY, false).resync())
                .isEmpty();
    }

    @Test
    void refusesAResourceThatWouldLoseWrites() {
        assertThat(unfit(EQUAL, false, false)).isEmpty();
        assertThat(unfit(PRIMARY, true, false)).isEmpty();
        assertThat(unfit(PRIMARY, false, false))
                .hasValueSatisfying(why -> assertThat(why).contains("is already primary", "drbdadm secondary r0"));
        assertThat(unfit(SPLIT, false, true))
                .hasValueSatisfying(why -> assertThat(why)
                        .contains("has local writes", "drbdadm adjust r0")
                        .doesNotContain("discard"));
        assertThat(unfit(SPLIT, false, true, Evidence.UNKNOWN).orElseThrow())
                .contains("cannot tell whether the replicas have diverged");
        assertThat(unfit(SPLIT, false, true, Evidence.YES).orElseThrow()).contains("--discard-my-data r0");
        String made = said("Secondary", "Connected role:Secondary", "Inconsistent", "Established", "Inconsistent", 0);
        assertThat(unfit(made, true, false))
                .hasValueSatisfying(why ->
                        assertThat(why).contains("Inconsistent on both appliances", "drbdadm primary --force r0"));
    }

    @Test
    void bothSidesOfAMirrorThatIsWell() {
        assertIs(state(Role.PRIMARY, Sync.REPLICATING, PRIMARY, false), Role.PRIMARY, Sync.REPLICATING);
        assertIs(state(Role.SECONDARY, Sync.REPLICATING, REPLICA, false), Role.SECONDARY, Sync.REPLICATING);
    }

    @ParameterizedTest
    @CsvSource({
        "Primary,   Secondary, Diskless,     Established, UpToDate,     REPLICATING",
        "Primary,   Secondary, Inconsistent, SyncTarget,  UpToDate,     REPLICATING",
        "Primary,   Secondary, Diskless,     Established, Inconsistent, FAILED",
        "Primary,   Secondary, UpToDate,     Established, Diskless,     SOLO",
        "Primary,   Secondary, UpToDate,     VerifyS,     UpToDate,     REPLICATING",
        "Secondary, Primary,   UpToDate,     Established, Diskless,     REPLICATING",
        "Secondary, Primary,   UpToDate,     SyncSource,  Inconsistent, REPLICATING",
        "Secondary, Primary,   UpToDate,     VerifyT,     UpToDate,     REPLICATING",
        "Secondary, Primary,   UpToDate,     WFBitMapT,   UpToDate,     LOST",
        "Secondary, Primary,   Diskless,     Established, UpToDate,     FAILED"
    })
    void replicatingMeansThatTheReplicaHasEveryWrite(
            String role, String peerRole, String disk, String replication, String peerDisk, Sync expected) {
        Role recorded = Role.valueOf(role.toUpperCase(Locale.ROOT));
        String now = said(role, "Connected role:" + peerRole, disk, replication, peerDisk, 0);
        assertIs(state(recorded, Sync.REPLICATING, now, false), recorded, expected);
    }

    @Test
    void aFrozenManagedPrimaryIsNotStandalone() {
        Volume managed = VOLUME.withManagedDrbd(
                Optional.of(new ManagedDrbd("1", 100, Map.of("a", "/dev/sdb", "b", "/dev/sdb"), false)));
        MirrorRecord record = MirrorRecord.fresh("g1", managed).as(Role.PRIMARY, Sync.REPLICATING, SINCE);
        Optional<DrbdStatus> frozen = DrbdEvents.parse(ALONE.replace(" suspended:no", " suspended:fencing"));
        assertIs(stateOf(record, frozen, false, false), Role.PRIMARY, Sync.BLOCKED);
    }

    @Test
    void aReplicaThatLostItsPrimary() {
        assertIs(state(Role.SECONDARY, Sync.REPLICATING, PEER_GONE, false), Role.SECONDARY, Sync.LOST);
    }

    @Test
    void aPrimaryAloneSaysHowMuchTheOtherLacks() {
        MirrorState alone = state(Role.PRIMARY, Sync.REPLICATING, ALONE, false);
        assertIs(alone, Role.PRIMARY, Sync.SOLO);
        assertThat(alone.bytesBehind()).isEqualTo(40 << 10);
    }

    @Test
    void aResynchronisationFromBothSides() {
        assertIs(state(Role.PRIMARY, Sync.SOLO, SOURCE, false), Role.PRIMARY, Sync.SYNCING);
        assertIs(state(Role.SECONDARY, Sync.LOST, TARGET, false), Role.SECONDARY, Sync.INCONSISTENT);
    }

    @Test
    void anInterruptedResyncIsInconsistent() {
        MirrorState state = state(Role.SECONDARY, Sync.LOST, CUT_OFF, false);
        assertIs(state, Role.SECONDARY, Sync.INCONSISTENT);
        assertThat(state.detail()).contains("drbdadm connect r0");
    }

    @Test
    void aSplitBrainIsNamedOnBothSidesWithTheCommandsThatMendIt() {
        MirrorState replica = state(Role.SECONDARY, Sync.LOST, SPLIT, false, true);
        assertIs(replica, Role.SECONDARY, Sync.FAILED);
        assertThat(replica.detail()).contains("split brain", "drbdadm connect --discard-my-data r0");
        MirrorState primary = state(Role.PRIMARY, Sync.SOLO, SPLIT_PRIMARY, false, true);
        assertIs(primary, Role.PRIMARY, Sync.SOLO);
        assertThat(primary.detail()).contains("split brain");
    }

    @Test
    void standAloneIsNoEvidenceOfASplitBrain() {
        assertThat(state(Role.SECONDARY, Sync.LOST, SPLIT, false).detail()).doesNotContain("split brain", "discard");
        assertThat(state(Role.PRIMARY, Sync.SOLO, SPLIT_PRIMARY, false).detail())
                .doesNotContain("split brain", "discard");
    }

    @Test
    void anOutdatedReplicaIsNeverTakenForOneInSync() {
        assertIs(
                state(Role.SECONDARY, Sync.LOST, PEER_GONE.replace("disk:UpToDate", "disk:Outdated"), false),
                Role.SECONDARY,
                Sync.OUTDATED);
    }

    @Test
    void aFormerPrimaryReportsWhetherItWasStandalone() {
        assertIs(state(Role.PRIMARY, Sync.REPLICATING, "exists -\n", false), Role.IDLE, Sync.LOST);
        assertIs(state(Role.PRIMARY, Sync.REPLICATING, "exists -\n", true), Role.IDLE, Sync.SOLO);
        assertIs(state(Role.PRIMARY, Sync.REPLICATING, PEER_GONE, true), Role.IDLE, Sync.SOLO);
    }

    @Test
    void equalSidesWithoutAPrimaryAreReadyForAHandOver() {
        assertIs(state(Role.IDLE, Sync.CLEAN, EQUAL, false), Role.IDLE, Sync.CLEAN);
    }

    @Test
    void aPrimaryThatTheAgentDidNotMakeIsNoHealthyOne() {
        MirrorState state = state(Role.SECONDARY, Sync.LOST, ALONE, false);
        assertIs(state, Role.PRIMARY, Sync.FAILED);
        assertThat(state.detail()).contains("drbdadm secondary r0");
    }

    @Test
    void reportsALostDisk() {
        String diskless = PRIMARY.replace(" disk:UpToDate", " disk:Diskless");
        assertThat(state(Role.PRIMARY, Sync.REPLICATING, diskless, false).detail())
                .contains("Diskless", "drbdadm attach r0");
    }

    @Test
    void aNewManagedReplicaHasNoInterruptedResync() {
        Volume managed = VOLUME.withManagedDrbd(
                Optional.of(new ManagedDrbd("1", 100, Map.of("a", "/dev/sdb", "b", "/dev/sdb"), false)));
        MirrorRecord record = MirrorRecord.fresh("g1", managed).under(new Claim(3, "a", "0123456789"));
        String empty = said("Secondary", "Connecting role:Unknown", "Inconsistent", "Off", "DUnknown", 65496);
        assertThat(stateOf(record, DrbdEvents.parse(empty), false, false).detail())
                .doesNotContain("interrupted");
        assertThat(stateOf(record, DrbdEvents.parse(CUT_OFF), false, false).detail())
                .contains("interrupted");
    }

    @Test
    void theEndOfTheLinkToADemotedPrimaryIsALoss() {
        assertIs(state(Role.SECONDARY, Sync.CLEAN, PEER_GONE, false), Role.SECONDARY, Sync.LOST);
    }
}
