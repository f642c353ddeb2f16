package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.cli.render.ShareAccess;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Audience;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;

class NfsArgumentsTest {
    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole console = FakeConsole.script();

    @Test
    void aHostTakesPrecedenceOverANetworkAndAWildcard() {
        assertThat(console.types(
                        agent,
                        "share create g1 vm --nfs --mount-path /srv//vm/ --client *.example.com(ro)"
                                + " --client 10.0.0.0/24 --client 10.0.0.5(rw,no_root_squash)"))
                .isZero();
        Share share = ((Requests.NewShares) agent.asked.get(0)).shares().get(0).as(1);
        assertThat(ShareAccess.rights(share)).isEqualTo("per-client");
        assertThat(ShareAccess.describe(share).lines())
                .containsExactly(
                        "10.0.0.5(rw,no_root_squash)", "10.0.0.0/24(rw)", "*.example.com(ro)", "mount: /srv/vm");
    }

    @Test
    void plainAddressesNeedNoRules() {
        assertThat(console.types(agent, "share create g1 vm --nfs --mount-path /vm --client 10.0.0.0/24"))
                .isZero();
        assertThat(((Requests.NewShares) agent.asked.get(0)).shares().get(0).options())
                .isEqualTo(Map.of(NfsClient.SECURE, "true"));
    }

    @Test
    void aNewListOfClientsRemovesTheOldRules() {
        Share export =
                new Share("docs", Share.Protocol.NFS, "tank", "docs", false, false, List.of("10.0.0.5"), 1, Map.of());
        agent.groups.set(0, FakeOperations.view(FakeOperations.G1.withShares(List.of(export)), "a"));

        assertThat(console.types(agent, "share set g1 docs --nfs --everyone")).isZero();
        assertThat(((Requests.ShareChange) agent.asked.get(0)).options())
                .isEqualTo(Map.of(NfsExport.RULES, "", Audience.OPTION, Audience.EVERYONE));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --nfs --client 10.0.0.5(rx) | one of rw, ro
            --nfs --client 10.0.0.5(rw) --read-only | no rw on a read-only share
            --nfs --client 10.0.0.5(rw) --client 10.0.0.5(ro) | one rule for each client
            --nfs --mount-path srv | an absolute path
            --smb --mount-path /srv | only to NFS exports
            --smb --client 10.0.0.5(rw) | a literal IPv4
            """)
    void refusesBadArguments(String arguments, String reason) {
        assertThat(console.types(agent, "share create g1 vm " + arguments)).isEqualTo(2);
        assertThat(console.err.toString()).contains(reason);
        assertThat(agent.asked).isEmpty();
    }
}
