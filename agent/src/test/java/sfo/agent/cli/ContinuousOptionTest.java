package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.cli.render.ShareAccess;
import sfo.protocol.control.Requests;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Share;

class ContinuousOptionTest {
    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole console = FakeConsole.script();

    @ParameterizedTest
    @CsvSource({"--continuous, yes", "--no-continuous, ''"})
    void createAndSetStoreTheOption(String flag, String value) {
        assertThat(console.types(agent, "share create g1 vm --smb " + flag)).isZero();
        assertThat(console.types(agent, "share set g1 docs --smb " + flag)).isZero();

        Share created =
                ((Requests.NewShares) agent.asked.get(0)).shares().get(0).as(1);
        assertThat(ShareAccess.rights(created).endsWith(",continuous")).isEqualTo(!value.isEmpty());
        assertThat(((Requests.ShareChange) agent.asked.get(1)).options())
                .isEqualTo(Map.of(ContinuousShares.OPTION, value));
    }
}
