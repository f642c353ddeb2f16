package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.AccountRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.Domain;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

/** Tests the rules for kernel servers, domain membership and address conflicts. */
class ServersRulesTest {
    private static final Domain CORP = new Domain("corp.test", "corp", List.of("10.77.0.2"));
    private static final GroupDefinition BARE = Sample.group().withShares(List.of());

    @Test
    void domainMembershipRequiresWinbindAndPinsTheAccountVolume() {
        GroupDefinition member = DefinitionRules.withDomain(BARE, CORP);
        assertThat(Prerequisites.uses(member, Domain.PLUGIN)).isTrue();
        assertThatThrownBy(() -> DefinitionRules.withoutVolume(member, "tank")).hasMessageContaining("machine account");
        GroupDefinition left = DefinitionRules.withoutDomain(member);
        assertThat(Prerequisites.uses(left, Domain.PLUGIN)).isFalse();
        assertThatThrownBy(() -> DefinitionRules.withoutDomain(left)).hasMessageContaining("sfo domain join");
        GroupDefinition empty = DefinitionRules.withoutVolume(left, "tank");
        assertThatThrownBy(() -> DefinitionRules.withDomain(empty, CORP)).hasMessageContaining("sfo volume create");
    }

    @Test
    void rejoinsOnlyTheSameDomain() {
        GroupDefinition member = DefinitionRules.withDomain(BARE, CORP);
        Domain moved = new Domain("CORP.test", "corp", List.of("10.77.0.3"));
        assertThat(DefinitionRules.withDomain(member, moved).domain()).contains(moved);
        assertThatThrownBy(
                        () -> DefinitionRules.withDomain(member, new Domain("other.test", "other", CORP.nameServers())))
                .hasMessageContaining("sfo domain leave");
    }

    @Test
    void doesNotRequireLocalDomainAccounts() {
        Map<String, String> options = Map.of("valid users", "bob CORP\\alice");
        GroupDefinition group = BARE.withShares(
                List.of(new Share("s", Share.Protocol.SMB, "tank", "", false, false, List.of(), 1, options)));
        assertThat(AccountRules.named(List.of(group))).hasSize(2);
        assertThat(AccountRules.named(List.of(DefinitionRules.withDomain(group, CORP))))
                .containsExactly("user bob");
    }

    @Test
    void switchesToTheKernelServerOnlyWhileUnused() {
        GroupDefinition byKernel = DefinitionRules.byKernel(BARE, KernelServer.NFS, true);
        assertThat(Prerequisites.uses(byKernel, KernelServer.NFS.plugin())).isTrue();
        assertThat(Prerequisites.uses(byKernel, KernelServer.ISCSI.plugin())).isFalse();
        assertThat(Prerequisites.uses(byKernel, "NfsServer")).isFalse();
        GroupDefinition serving = byKernel.withShares(List.of(Sample.nfs("export", 1)));
        assertThat(DefinitionRules.byKernel(serving, KernelServer.NFS, true)).isEqualTo(serving);
        assertThatThrownBy(() -> DefinitionRules.byKernel(serving, KernelServer.NFS, false))
                .hasMessageContaining("remove export");
    }

    @Test
    void reportsAFailoverAddressOnTheHostWithAnyPrefix() {
        GroupDefinition group = BARE.withInterfaces(List.of(Sample.slot("fo0", "10.77.0.10/24")));
        NicView nic = new NicView("eth1", "", true, List.of("10.77.0.100/24", "10.77.0.10/32"), "free");
        assertThat(ReadinessRules.addressesTaken(group, List.of(nic)))
                .singleElement()
                .satisfies(reason -> {
                    assertThat(reason.weight()).isEqualTo(Reason.Weight.BLOCKS);
                    assertThat(reason.mend()).endsWith("ip addr del 10.77.0.10/32 dev eth1");
                });
    }
}
