package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Volume;
import sfo.testing.Make;

class ManagedDrbdRulesTest {
    private static final Volume DRAFT = Sample.volume("tank").on(Map.of("a", "/dev/sdb", "b", "/dev/sdc"));

    private static Volume plan(long bytes, List<GroupDefinition> known) {
        return ManagedDrbdRules.plan(
                "g1",
                DRAFT,
                bytes,
                "1",
                known,
                List.of(
                        Make.survey("10.0.0.1", 2L << 40, List.of(100), List.of(DRAFT.port() + 1)),
                        Make.survey("10.0.0.2", 1L << 40, List.of(101), List.of(DRAFT.port()))));
    }

    private static GroupDefinition group() {
        return Sample.group().withVolumes(List.of(plan(0, List.of())));
    }

    @Test
    void minorAndPortAreFreeOnEveryMember() {
        Volume volume = plan(0, List.of());
        assertThat(volume.drbd()).contains("sfo-g1.tank");
        assertThat(volume.port()).isEqualTo(DRAFT.port() + 2);
        assertThat(volume.managedDrbd().orElseThrow().minor()).isEqualTo(102);
        assertThat(plan(0, List.of(group())).managedDrbd().orElseThrow().minor())
                .isEqualTo(103);
    }

    @Test
    void theSmallerDeviceLimitsTheSize() {
        assertThat(plan(0, List.of()).bytes()).isEqualTo((1L << 40) - (33 << 20));
        assertThatThrownBy(() -> plan(1L << 40, List.of())).hasMessageContaining("at most 1048543M");
    }

    @Test
    void aNewMemberInheritsADevicePathUnlessASpareIsErased() {
        var replace = new Requests.MembersChange(
                "files", Optional.of("b"), Optional.of("c"), Map.of(), Map.of(), Optional.empty());
        assertThat(DefinitionRules.withMembers(group(), replace, "a")
                        .volumes()
                        .get(0)
                        .managedDrbd()
                        .orElseThrow()
                        .devices())
                .isEqualTo(Map.of("a", "/dev/sdb", "c", "/dev/sdc"));
        var erase = new Requests.MembersChange(
                "files", Optional.empty(), Optional.of("c"), Map.of(), Map.of(), Optional.empty(), true);
        assertThatThrownBy(() -> DefinitionRules.withMembers(group(), erase, "a"))
                .hasMessageContaining("--backing tank=");
        var rebuild = new Requests.MembersChange(
                "files", Optional.of("b"), Optional.of("b"), Map.of(), Map.of(), Optional.empty());
        assertThat(DefinitionRules.withRebuilt(group(), rebuild).volumes()).isEqualTo(group().volumes());
    }

    @Test
    void onlyAManagedVolumeHasTheNewField() {
        Volume volume = plan(0, List.of());
        assertThat(Json.read(Json.text(volume), Volume.class)).isEqualTo(volume);
        assertThat(Json.text(DRAFT)).doesNotContain("managedDrbd");
    }

    @Test
    void aSpareGetsADeviceAndLosesItWhenItLeaves() {
        var joining = new Requests.MembersChange(
                "files", Optional.empty(), Optional.of("c"), Map.of(), Map.of("tank", "/dev/sdx"), Optional.empty());
        GroupDefinition three = DefinitionRules.withMembers(group(), joining, "a");
        assertThat(three.volumes().get(0).managedDrbd().orElseThrow().devices())
                .containsOnlyKeys("a", "b", "c")
                .containsEntry("c", "/dev/sdx");
        assertThat(three.on(three.terms().of("a", List.of("a", "c")))
                        .volumes()
                        .get(0)
                        .managedDrbd()
                        .orElseThrow()
                        .devices())
                .containsOnlyKeys("a", "c");
    }

    @ParameterizedTest
    @ValueSource(longs = {16L << 20, 1L << 30, 20L << 40})
    void theAdvisedEnlargementMakesRoom(long bytes) {
        Reason full = ManagedDrbdRules.withoutRoom("a", "/dev/sdb", bytes, bytes, Optional.empty())
                .orElseThrow();
        long more = Long.parseLong(full.mend().replaceAll("\\D", "")) << 20;
        assertThat(ManagedDrbdRules.withoutRoom("a", "/dev/sdb", bytes + more, bytes, Optional.empty()))
                .isEmpty();
    }

    @Test
    void onlyABuiltInMirrorOnDevicesIsConverted() {
        assertThat(ManagedDrbdRules.againstConversion(Sample.group(), DRAFT)).isEmpty();
        assertThat(ManagedDrbdRules.againstConversion(Sample.group(), DRAFT.on(Map.of("a", "/dev/sdb", "b", ""))))
                .isPresent();
        assertThat(ManagedDrbdRules.againstConversion(group(), group().volumes().get(0)))
                .isPresent();
    }

    @Test
    void automaticFailoverNeedsTheVoteAndCurrentVoters() {
        GroupDefinition automatic = ProtectionRules.withAutoFailover(
                group().on(new Terms(List.of("w"), Optional.of(new Lease(4)))),
                Optional.of(AutoFailover.on(Instant.EPOCH)));
        Claim claim = Sample.claim(1, "a");
        assertThat(VoteRules.restrainsDrbd(automatic, new ReplicaRecord(claim, 1, "b", true)))
                .isTrue();
        assertThat(VoteRules.restrainsDrbd(automatic, new ReplicaRecord(claim, 1, "", false)))
                .isFalse();
    }

    @Test
    void aMemberWithoutWireGuardIsRefusedUnlessEveryMemberTurnsEncryptionOff() {
        var plain = Make.survey("10.0.0.1", 1L << 30, List.of(), List.of());
        var encrypting =
                new ManagedDrbd.Survey("10.0.0.1", 1L << 30, List.of(), List.of(), 0, true, 0, Optional.empty());
        var lacking =
                new ManagedDrbd.Survey("10.0.0.2", 1L << 30, List.of(), List.of(), 0, false, 0, Optional.of("wg"));

        assertThat(ManagedDrbdRules.withoutWireGuard(Map.of("a", plain, "b", lacking)))
                .isEmpty();
        assertThat(ManagedDrbdRules.withoutWireGuard(Map.of("a", encrypting, "b", lacking)))
                .singleElement()
                .satisfies(reason -> {
                    assertThat(reason.text()).isEqualTo("b cannot encrypt DRBD's link without wg");
                    assertThat(reason.mend()).contains("encrypt-drbd = false");
                });
    }

    @Test
    void oneMemberRequiresEncryption() {
        var plain = Make.survey("10.0.0.1", 1L << 30, List.of(), List.of());
        var encrypting =
                new ManagedDrbd.Survey("10.0.0.2", 1L << 30, List.of(), List.of(), 0, true, 0, Optional.empty());
        Volume volume = ManagedDrbdRules.plan("g1", DRAFT, 0, "1", List.of(), List.of(plain, encrypting));
        ManagedDrbd changed = volume.managedDrbd()
                .orElseThrow()
                .adding("c", "b", Optional.empty())
                .replacing("b", "d", Optional.empty());
        assertThat(changed.encrypted()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"512, 4096, true", "4096, 512, true", "4096, 4096, false", "4096, 0, false"})
    void knownSectorSizesMustBeEqual(int first, int second, boolean refused) {
        IntFunction<ManagedDrbd.Survey> survey =
                sector -> new ManagedDrbd.Survey("", 1 << 30, List.of(), List.of(), 0, false, sector, Optional.empty());
        assertThat(ManagedDrbdRules.mixedSectors("tank", Map.of("a", survey.apply(first), "b", survey.apply(second)))
                        .isPresent())
                .isEqualTo(refused);
    }
}
