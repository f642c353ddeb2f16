package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.HostRules;
import sfo.protocol.control.Requests.InterfaceChange;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;

class InterfaceRulesTest {
    private static final GroupDefinition GROUP = Sample.group();
    private static final InterfaceChange READDRESS = change(Map.of(), "10.77.0.101/24");

    private static InterfaceChange change(Map<String, Nic> nics, String... addresses) {
        List<Cidr> parsed = Stream.of(addresses).map(Cidr::parse).toList();
        return new InterfaceChange("files", "fo0", parsed, Optional.empty(), Optional.empty(), nics, false);
    }

    private static InterfaceChange nic(String member, String device, Nic.Use use) {
        return change(Map.of(member, new Nic(device, use)));
    }

    private static SurveyView survey(String appliance, List<String> features) {
        List<NicView> nics = List.of(
                new NicView(
                        "eth0", "", true, List.of(appliance.equals("a") ? "10.77.0.11/24" : "10.77.0.12/24"), "in use"),
                new NicView("eth2", "", true, List.of(), "free"),
                new NicView("eth3", "", true, List.of(), "a port", 1500, "bond0"));
        return new SurveyView(appliance, nics, List.of(), false, List.of(), List.of(), features);
    }

    private static List<String> codes(InterfaceChange change, Optional<String> active, SurveyView... surveys) {
        return InterfaceRules.against(GROUP, InterfaceRules.changed(GROUP, change), "fo0", active, List.of(surveys))
                .stream()
                .map(Reason::code)
                .toList();
    }

    private static List<String> codes(InterfaceChange change) {
        return codes(change, Optional.of("a"), survey("a", Feature.supported()), survey("b", Feature.supported()));
    }

    @Test
    void onlyWhatIsGivenChanges() {
        assertThat(InterfaceRules.changed(GROUP, READDRESS).interfaces())
                .containsExactly(Sample.slot("fo0", "10.77.0.101/24"));
        FailoverInterface was = GROUP.interfaces().get(0);
        InterfaceChange noGateway = new InterfaceChange(
                "files", "fo0", List.of(), Optional.of(List.of()), Optional.empty(), Map.of(), false);
        assertThat(InterfaceRules.changed(GROUP, noGateway).interfaces())
                .containsExactly(
                        new FailoverInterface("fo0", was.addresses(), was.mac(), List.of(), was.routes(), was.nics()));
    }

    @Test
    void unknownMemberAndKernelIscsiWithoutIpv4AreInvalid() {
        assertThatThrownBy(() -> InterfaceRules.changed(GROUP, nic("c", "eth0", Nic.Use.SHARED)))
                .hasMessageContaining("one of a, b");
        GroupDefinition lio = GROUP.withByKernel(List.of(KernelServer.ISCSI));
        assertThatThrownBy(() -> InterfaceRules.changed(lio, change(Map.of(), "fd77::100/64")))
                .hasMessageContaining("IPv4");
    }

    @Test
    void olderOrSilentMemberRefusesTheChange() {
        SurveyView a = survey("a", Feature.supported());
        assertThat(codes(READDRESS)).isEmpty();
        assertThat(codes(READDRESS, Optional.of("a"), a, survey("b", List.of())))
                .containsExactly("UPGRADE-NEEDED");
        assertThat(codes(READDRESS, Optional.of("a"), a)).containsExactly("MEMBER-SILENT");
        assertThat(codes(READDRESS, Optional.empty(), a)).as("during an outage").isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"eth0,ipvlan", "eth0,no-mac-test", "eth2,spare,no-mac-test"})
    void nicOptionsNeedEveryVoterUpgraded(String text) {
        assertThat(Nic.parse(text).text()).isEqualTo(text);
        InterfaceChange change = change(Map.of("b", Nic.parse(text)));
        List<String> older = Feature.supported().stream()
                .filter(name -> !name.equals("NIC_OPTIONS"))
                .toList();
        SurveyView a = survey("a", Feature.supported());
        assertThat(codes(change)).isEmpty();
        assertThat(codes(change, Optional.of("a"), a, survey("b", older))).containsExactly("UPGRADE-NEEDED");
        assertThat(codes(change, Optional.of("a"), a, survey("b", Feature.supported()), survey("w", older)))
                .containsExactly("UPGRADE-NEEDED");
    }

    @ParameterizedTest
    @ValueSource(strings = {"eth0,", ",ipvlan", "eth0,spare,ipvlan", "eth0,ipvaln"})
    void badNicOptionsAreInvalid(String text) {
        assertThatThrownBy(() -> Nic.parse(text)).isInstanceOf(Invalid.class);
    }

    @Test
    void adviceNamesTheTopmostDeviceAndKeepsSlotAndKind() {
        FailoverInterface second = Sample.slot("fo1", "10.77.0.101/24").on(Map.of("b", Nic.parse("eth0,ipvlan")));
        List<NicView> nics = List.of(
                new NicView("eth0", "", true, List.of(), "a port", 1500, "bond0"),
                new NicView("bond0", "", true, List.of(), "a port", 1500, "vmbr0"));
        assertThat(HostRules.nics(GROUP.withInterfaces(List.of(second)), "b", nics)
                        .get(0)
                        .mend())
                .endsWith("sfo group set files --nic b=vmbr0,ipvlan --slot fo1");

        GroupDefinition mixed = GROUP.withInterfaces(List.of(GROUP.interfaces().get(0), second));
        assertThat(HostRules.mixedKinds(mixed, List.of(GROUP), "a")).isEmpty();
        assertThat(HostRules.mixedKinds(mixed, List.of(GROUP), "b").get(0).mend())
                .endsWith("sfo group set files --nic b=eth0,ipvlan");
    }

    @Test
    void addressOfAMemberIsRefused() {
        assertThat(codes(change(Map.of(), "10.77.0.12/24"))).containsExactly("TAKEN-HERE");
    }

    @Test
    void nicMustExistAndBeUsable() {
        assertThat(codes(nic("a", "eth2", Nic.Use.SHARED))).isEmpty();
        assertThat(codes(nic("b", "eth9", Nic.Use.SHARED))).containsExactly("NIC-MISSING");
        assertThat(codes(nic("b", "eth3", Nic.Use.SHARED))).containsExactly("NIC-UNUSABLE");
        assertThat(codes(nic("b", "eth0", Nic.Use.SPARE))).containsExactly("NIC-UNUSABLE");
    }

    @Test
    void onlyAStandbyChangesToASpareNic() {
        assertThat(codes(nic("b", "eth2", Nic.Use.SPARE))).isEmpty();
        assertThat(codes(nic("a", "eth2", Nic.Use.SPARE))).containsExactly("NIC-UNUSABLE");
    }
}
