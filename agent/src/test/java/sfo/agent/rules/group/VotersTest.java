package sfo.agent.rules.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Resource;
import sfo.testing.Make;

/** Members and witnesses are the voters. During a change, both the old and the new voters need a majority. */
@Timeout(20)
class VotersTest {
    private static final Claim A1 = Sample.claim(1, "a");

    private static Terms terms(String witnesses, int lease) {
        return new Terms(
                "a",
                List.of("a", "b"),
                witnesses.isEmpty() ? List.of() : List.of(witnesses.split(" ", -1)),
                lease == 0 ? Optional.empty() : Optional.of(new Lease(lease)),
                Optional.empty());
    }

    /** Members a and b with these witnesses. For a pending change, pass {@code "OLD > NEW"}. */
    private static GroupDefinition pair(String witnesses) {
        String[] both = witnesses.split("> ?", -1);
        GroupDefinition first = Sample.group().on(terms(both[0].strip(), 0));
        return both.length == 1 ? first : first.towards(terms(both[1].strip(), 0));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''        | b       | false | true",
                "''        | a b     | true  | true",
                "w         | b       | false | false",
                "w         | b w     | true  | true",
                "w         | b z     | false | false",
                "v w       | b w     | false | false",
                "v w       | a b w   | true  | true",
                "'> w'     | b       | false | false",
                "'> w'     | b w     | false | true",
                "'> w'     | a b     | true  | true",
                "'w >'     | a w     | false | true",
                "'v > w'   | b v     | false | false",
                "'v > w'   | b v w   | true  | true",
                "'v > w'   | a b     | true  | true"
            })
    void computesMajoritiesAndRequiredVotes(String witnesses, String those, boolean majority, boolean claim) {
        Set<String> all = Set.of(those.split(" ", -1));
        assertThat(GroupRules.isMajority(pair(witnesses), all)).isEqualTo(majority);
        assertThat(GroupRules.suffice(pair(witnesses), all)).isEqualTo(claim);
        assertThat(GroupRules.agreeing(pair(witnesses), all)).isEqualTo(majority ? all.size() : 0);
    }

    private static OptionalLong confirmed(GroupDefinition group, Beat... beats) {
        return LeaseRules.confirmed(group, "a", A1, "run:", List.of(beats));
    }

    private static Beat hears(String from, long mark) {
        Map<String, String> heard = Map.of("a", "run:" + mark);
        return Make.beat(from, "files", "boot", 3, A1, false, true, List.of(), List.of(), "m", heard, false);
    }

    @Test
    void aLeaseIsConfirmedByAWitnessAsByAMember() {
        assertThat(confirmed(pair("w"), hears("w", 700))).hasValue(700);
        assertThat(confirmed(pair("w"), hears("w", 700), hears("b", 900))).hasValue(900);
        assertThat(confirmed(pair("v w"), hears("w", 700))).isEmpty();
        assertThat(confirmed(pair("v w"), hears("w", 700), hears("v", 900))).hasValue(700);
        assertThat(confirmed(pair(""), hears("w", 700))).as("no witness of it").isEmpty();
    }

    @Test
    void voterChangeUsesTheOlderConfirmationOfBothMajorities() {
        assertThat(confirmed(pair("> w"), hears("w", 900))).isEmpty();
        assertThat(confirmed(pair("> w"), hears("b", 700), hears("w", 900))).hasValue(700);
        assertThat(confirmed(pair("v > w"), hears("v", 700))).isEmpty();
        assertThat(confirmed(pair("v > w"), hears("v", 700), hears("w", 900))).hasValue(700);
    }

    @Test
    void leaseChangeUsesTheShorterLeaseAndWaitsForTheLonger() {
        GroupDefinition changes = Sample.group().on(terms("", 20)).towards(terms("", 5));
        assertThat(LeaseRules.shortest(changes)).contains(new Lease(5));
        assertThat(LeaseRules.longest(changes)).contains(new Lease(20));
        assertThat(LeaseRules.binds(changes)).isTrue();
        GroupDefinition begins = Sample.group().towards(terms("", 5));
        GroupDefinition ends = Sample.group().on(terms("", 5)).towards(terms("", 0));
        for (GroupDefinition half : List.of(begins, ends)) {
            assertThat(LeaseRules.longest(half)).contains(new Lease(5));
            assertThat(LeaseRules.binds(half)).isFalse();
        }
        assertThat(begins.gated()).isFalse();
        assertThat(ends.gated()).isTrue();
        assertThat(ends.settled().gated()).isFalse();
    }

    private static Requests.TermsChange change(List<String> more, List<String> fewer) {
        return new Requests.TermsChange("files", Optional.empty(), more, fewer, Optional.empty(), Optional.empty());
    }

    @Test
    void addsAndRemovesWitnessesButRejectsMembers() {
        GroupDefinition one = DefinitionRules.withTerms(pair("v"), change(List.of("w"), List.of()));
        assertThat(one.terms()).isEqualTo(terms("v w", 0));
        assertThat(one.agreed()).containsExactly(terms("v", 0), terms("v w", 0));
        assertThat(one.version()).isEqualTo(pair("v").version() + 1);
        GroupDefinition other = DefinitionRules.withTerms(one, change(List.of(), List.of("v")));
        assertThat(other.terms()).isEqualTo(terms("w", 0));
        assertThat(other.agreed()).as("as it was before both").startsWith(terms("v", 0));
        GroupDefinition back = DefinitionRules.withTerms(other, change(List.of("v"), List.of("w")));
        assertThat(back.former()).isEmpty();
        assertThatThrownBy(() -> DefinitionRules.withTerms(one, change(List.of("b"), List.of())))
                .isInstanceOf(Invalid.class)
                .hasMessageContainingAll("witness", "b", "not a member");
        assertThatThrownBy(() -> DefinitionRules.withTerms(one, change(List.of(), List.of("x"))))
                .isInstanceOf(Invalid.class)
                .hasMessageContainingAll("x", "v, w");
    }

    private static Views.SurveyView survey(String appliance, boolean witness, String... peers) {
        List<Views.NicView> nics = witness
                ? List.of()
                : List.of(new Views.NicView("eth0", "02:00:00:00:00:01", true, List.of(), "has addresses"));
        Views.PluginView lease = new Views.PluginView(
                Resource.IsolationLease.class.getSimpleName(), "network", "", false, List.of("nft"));
        return Make.surveyView(appliance, nics, witness ? List.of() : List.of(lease), witness, List.of(peers));
    }

    @Test
    void newWitnessMustRespondAndVotersMustKnowEachOther() {
        Views.SurveyView a = survey("a", false, "b", "w");
        Views.SurveyView b = survey("b", false, "a");
        Views.SurveyView w = survey("w", true, "a", "b");
        assertThat(DefinitionRules.flaws(pair("w"), List.of(a, b, w)))
                .satisfiesExactly(Says.text("add w to sfo.peers", "settings of b"));
        assertThat(DefinitionRules.flaws(pair("w"), List.of(a, survey("b", false, "a", "w"))))
                .satisfiesExactly(Says.text("w is not responding"));
        var old = new Views.SurveyView("w", List.of(), List.of(), true, List.of("a", "b"), List.of(), List.of());
        assertThat(DefinitionRules.flaws(pair("w"), List.of(a, survey("b", false, "a", "w"), old)))
                .satisfiesExactly(Says.text("agent on w", "upgrade"));
        assertThat(DefinitionRules.flaws(pair(""), List.of(a, survey("b", true, "a"))))
                .satisfiesExactly(Says.text("b is a witness", "--witness"));
        assertThat(DefinitionRules.flawsOfTerms(pair(""), pair("> w"), List.of(a, b, w)))
                .satisfiesExactly(Says.text("add w to sfo.peers", "settings of b"));
        assertThat(DefinitionRules.flawsOfTerms(pair(""), pair("> w"), List.of(a, survey("b", false, "a", "w"))))
                .satisfiesExactly(Says.text("w is not responding"));
        assertThat(DefinitionRules.flawsOfTerms(
                        pair("w"),
                        pair("w > v w"),
                        List.of(survey("a", false, "b", "v", "w"), survey("v", true, "a", "b", "w"))))
                .as("one that votes already is not asked")
                .isEmpty();
        assertThat(DefinitionRules.flawsOfTerms(pair("w"), pair("w >"), List.of(a)))
                .as("one that goes need not answer")
                .isEmpty();
        assertThat(DefinitionRules.flawsOfTerms(
                        pair("w"), pair("w >"), List.of(survey("a", false, "b"), survey("b", false, "a"))))
                .as("nor be in anybody's settings still")
                .isEmpty();
        assertThat(DefinitionRules.flawsOfTerms(pair(""), pair("> w"), List.of(a, survey("b", false, "a", "w"), old)))
                .satisfiesExactly(Says.text("agent on w", "upgrade"));
        assertThat(DefinitionRules.flawsOfTerms(
                        pair(""), Sample.group().towards(terms("", 5)), List.of(survey("a", false, "b"))))
                .containsExactly("a lacks nft (on a, run: sfo plugin list)");
    }
}
