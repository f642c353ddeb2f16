package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.cli.render.ShareAccess;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Durability;
import sfo.protocol.model.Share;

class DurabilityOptionTest {
    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole console = FakeConsole.script();

    @ParameterizedTest
    @CsvSource({"client, client", "strict, strict", "group, ''"})
    void createAndSetStoreTheOption(String word, String stored) {
        assertThat(console.types(agent, "share create g1 vm --nfs --everyone --durability " + word))
                .isZero();
        assertThat(console.types(agent, "share set g1 docs --smb --durability " + word))
                .isZero();

        Share created =
                ((Requests.NewShares) agent.asked.get(0)).shares().get(0).as(1);
        assertThat(created.options().getOrDefault(Durability.OPTION, "")).isEqualTo(stored);
        assertThat(ShareAccess.describe(created).contains("durability")).isEqualTo(!stored.isEmpty());
        assertThat(((Requests.ShareChange) agent.asked.get(1)).options()).isEqualTo(Map.of(Durability.OPTION, stored));
    }
}
