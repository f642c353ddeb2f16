package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

class ContinuousRulesTest {
    private static final Map<String, String> ON = Map.of(ContinuousShares.OPTION, "yes");
    private static final GroupDefinition EMPTY =
            Sample.group().withVolumes(List.of(Sample.volume("tank"))).withShares(List.of());

    private static GroupDefinition create(
            GroupDefinition group, Share.Protocol protocol, String path, Map<String, String> options) {
        return DefinitionRules.withShares(
                group, List.of(new Requests.NewShare("vm", protocol, "tank", path, false, false, List.of(), options)));
    }

    private static GroupDefinition set(GroupDefinition group, Map<String, String> options) {
        return DefinitionRules.withChanged(
                group,
                new Requests.ShareChange(
                        group.name(),
                        "vm",
                        Share.Protocol.SMB,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        options));
    }

    @ParameterizedTest
    @ValueSource(strings = {"srv", "srv/vm", "srv/vm/disks"})
    void refusesAnOverlappingExportInEitherOrder(String exported) {
        GroupDefinition nfs = create(EMPTY, Share.Protocol.NFS, exported, Map.of());
        GroupDefinition smb = create(EMPTY, Share.Protocol.SMB, "srv/vm", ON);
        GroupDefinition both =
                create(set(smb, Map.of(ContinuousShares.OPTION, "")), Share.Protocol.NFS, exported, Map.of());

        assertThatThrownBy(() -> create(nfs, Share.Protocol.SMB, "srv/vm", ON)).isInstanceOf(Invalid.class);
        assertThatThrownBy(() -> create(smb, Share.Protocol.NFS, exported, Map.of()))
                .isInstanceOf(Invalid.class);
        assertThatThrownBy(() -> set(both, ON)).isInstanceOf(Invalid.class);
        assertThat(create(smb, Share.Protocol.NFS, "srv/vm2", Map.of()).shares())
                .hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"oplocks, No, yes", "durable handles, 0, on", "posix locking, true, no"})
    void refusesAnOptionThatDisablesPersistentHandles(String key, String refused, String accepted) {
        GroupDefinition smb = create(EMPTY, Share.Protocol.SMB, "vm", ON);
        assertThatThrownBy(() -> set(smb, Map.of(key, refused))).hasMessageContaining(key + "=" + refused);
        assertThat(set(smb, Map.of(key, accepted)).shares()).allMatch(ContinuousShares::isOne);
    }

    @Test
    void refusesAContinuousExport() {
        assertThatThrownBy(() -> create(EMPTY, Share.Protocol.NFS, "vm", ON)).isInstanceOf(Invalid.class);
    }

    @Test
    void everyMemberNeedsANewSamba() {
        GroupDefinition group = create(EMPTY, Share.Protocol.SMB, "vm", ON);
        PluginView oldSamba = new PluginView(ContinuousShares.PLUGIN, "share", "", false, List.of("Samba: upgrade it"));

        SurveyView member =
                new SurveyView("b", List.of(), List.of(oldSamba), false, List.of("a"), List.of(), Feature.supported());

        assertThat(Prerequisites.toChange(EMPTY, group, List.of(member)))
                .map(Reason::code)
                .containsExactly("ADAPTER-LACKS");
        assertThat(Prerequisites.toJoin(group, member)).map(Reason::code).containsExactly("ADAPTER-LACKS");
        assertThat(Prerequisites.toFailOver(group, member, "a"))
                .map(Reason::weight)
                .containsExactly(Reason.Weight.WARNS);
        assertThat(Prerequisites.toChange(group, set(group, Map.of(ContinuousShares.OPTION, "")), List.of(member)))
                .isEmpty();
    }
}
