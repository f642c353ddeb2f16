package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.protocol.control.Requests.MembersChange;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Volume;
import sfo.testing.Make;

/** Tests membership changes of a group that is active on b. */
@Timeout(20)
class MembersTest {
    private static final GroupDefinition PAIR = Sample.group();
    private static final GroupDefinition BARE =
            Sample.with(List.of(Sample.slot("fo0", "10.77.0.100/24")), List.of(), List.of());

    private static GroupDefinition change(GroupDefinition d, String out, String in) {
        return change(d, out, in, Map.of(), Map.of());
    }

    private static GroupDefinition change(
            GroupDefinition d, String out, String in, Map<String, Nic> nics, Map<String, String> backing) {
        return DefinitionRules.withMembers(
                d,
                new MembersChange(
                        d.name(),
                        Optional.of(out).filter(o -> !o.isEmpty()),
                        Optional.of(in).filter(i -> !i.isEmpty()),
                        nics,
                        backing,
                        Optional.empty()),
                "b");
    }

    @Test
    void addedMemberVotesWithFormerMembersAndInheritsTheHomeNic() {
        GroupDefinition both = change(BARE, "", "c");
        assertThat(both.members()).containsExactly("a", "b", "c");
        assertThat(both.home()).isEqualTo("a");
        assertThat(both.electorates()).containsExactly(Set.of("a", "b"), Set.of("a", "b", "c"));
        assertThat(both.interfaces().get(0).nics().get("c"))
                .isEqualTo(BARE.interfaces().get(0).nics().get("a"));
        assertThat(both.settled().electorates()).containsExactly(Set.of("a", "b", "c"));
        Nic spare = new Nic("eth9", Nic.Use.SPARE);
        assertThat(change(BARE, "", "c", Map.of("fo0", spare), Map.of())
                        .interfaces()
                        .get(0)
                        .nics())
                .containsEntry("c", spare);
    }

    @Test
    void removedMemberIsDroppedWhenTheChangeSettles() {
        GroupDefinition three = change(BARE, "", "c").settled();
        GroupDefinition both = change(three, "a", "");
        assertThat(both.members()).containsExactly("b", "c");
        assertThat(both.home()).as("the holder, where the home goes").isEqualTo("b");
        assertThat(both.electorates()).containsExactly(Set.of("a", "b", "c"), Set.of("b", "c"));
        assertThat(both.interfaces().get(0).nics()).containsOnlyKeys("a", "b", "c");
        assertThat(both.settled().interfaces().get(0).nics()).containsOnlyKeys("b", "c");
        assertThat(change(three, "c", "").home()).isEqualTo("a");
    }

    @Test
    void replacementInheritsHomeNicAndBackings() {
        GroupDefinition both = change(PAIR, "a", "c", Map.of(), Map.of("tank", "/dev/vg0/tank"));
        assertThat(both.members()).containsExactly("c", "b");
        assertThat(both.home()).isEqualTo("c");
        assertThat(both.volumes().get(0).backing()).containsKeys("a", "b").containsEntry("c", "/dev/vg0/tank");
        GroupDefinition settled = both.settled();
        assertThat(settled.volumes().get(0).backing()).containsOnlyKeys("b", "c");
        assertThat(settled.former()).isEmpty();
        assertThat(change(PAIR, "a", "c").volumes().get(0).backing()).containsEntry("c", "");
    }

    @Test
    void newMemberUsesTheSameSharedDiskPath() {
        GroupDefinition pair = Sample.with(BARE.interfaces(), List.of(Sample.shared("disk")), List.of());
        Volume disk = change(pair, "", "c").volumes().get(0);
        assertThat(disk.backing()).containsOnlyKeys("a", "b", "c").containsEntry("c", "shared:/dev/disk/by-id/lun");
        assertRefused(() -> change(pair, "", "c", Map.of(), Map.of("disk", "/dev/sdz")), "/dev/sdz", "on every member");
    }

    @Test
    void rollbackRemovesTheNewMemberCompletely() {
        GroupDefinition both = change(PAIR, "a", "c");
        Terms former = both.agreed().get(0);
        assertThat(former).isEqualTo(PAIR.terms());
        GroupDefinition back = both.towards(former);
        assertThat(back).isEqualTo(PAIR.above(both.version()));
    }

    @Test
    void rejectsInvalidMembershipChanges() {
        assertRefused(() -> change(BARE, "", "b"), "member", "b", "already a member (a, b)");
        assertRefused(() -> change(BARE, "z", ""), "member", "z", "one of a, b");
        assertRefused(() -> change(BARE, "b", "c"), "b", "a standby");
        assertRefused(() -> change(BARE, "a", ""), "sfo group replace files a NEW", "sfo group destroy files");
        assertRefused(() -> change(BARE, "", "c", Map.of("fo1", new Nic("x", Nic.Use.SHARED)), Map.of()), "fo1", "fo0");
        assertRefused(() -> change(PAIR, "a", "c", Map.of(), Map.of("pool", "/x")), "pool", "one of tank");
        GroupDefinition watched = BARE.on(new Terms(List.of("w"), Optional.empty()));
        assertRefused(() -> change(watched, "", "w"), "w", "sfo group set files --no-witness w");
    }

    private static void assertRefused(org.assertj.core.api.ThrowableAssert.ThrowingCallable change, String... why) {
        assertThatThrownBy(change).isInstanceOf(Invalid.class).hasMessageContainingAll(why);
    }

    private static Views.SurveyView survey(String appliance, List<String> nics, boolean witness, String... peers) {
        return Make.surveyView(
                appliance,
                nics.stream()
                        .map(n -> new Views.NicView(n, "02:00:00:00:00:01", true, List.of(), "free"))
                        .toList(),
                List.of(),
                witness,
                List.of(peers));
    }

    @Test
    void newMemberMustRespondKnowItsPeersAndHaveTheNic() {
        GroupDefinition after = change(BARE, "a", "c");
        String device = Objects.requireNonNull(after.interfaces().get(0).nics().get("c"))
                .device();
        Views.SurveyView b = survey("b", List.of(), false, "a", "c");
        assertThat(DefinitionRules.flawsOfMembers(BARE, after, List.of(b, survey("c", List.of(device), false, "b"))))
                .as("who leaves is not asked")
                .isEmpty();
        assertThat(DefinitionRules.flawsOfMembers(BARE, after, List.of(b)))
                .satisfiesExactly(Says.text("c is not responding"));
        assertThat(DefinitionRules.flawsOfMembers(BARE, after, List.of(b, survey("c", List.of("lan7"), false, "a"))))
                .satisfiesExactly(
                        nic -> assertThat(nic).contains("no NIC", device, "lan7"),
                        peer -> assertThat(peer).contains("c does not have b as a peer"));
        assertThat(DefinitionRules.flawsOfMembers(BARE, after, List.of(b, survey("c", List.of(), true, "b"))))
                .singleElement()
                .asString()
                .contains("c is a witness");
    }
}
