package sfo.agent.cli.render;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.cli.FakeConsole;
import sfo.agent.cli.FakeOperations;
import sfo.protocol.model.Share;

class ShareAccessTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            valid users | alice | any address; valid users = alice
            write list | alice | any user; write list = alice
            hosts deny | 10.0.0.5 | any address except 10.0.0.5
            hosts deny | ALL | nobody
            comment | Letters | any user
            """)
    void showsTheAccessLists(String key, String value, String shown) {
        Share share = new Share("s", Share.Protocol.SMB, "tank", "s", false, false, List.of(), 1, Map.of(key, value));
        assertThat(ShareAccess.describe(share).replace("\n", "; ")).isEqualTo(shown);
    }

    @Test
    void thePreviewShowsWarningsAndSquashing(@TempDir Path dir) throws Exception {
        Path exports = Files.writeString(dir.resolve("exports"), "/srv/a *(rw,all_squash,subtree_check)\n");
        FakeConsole console = FakeConsole.script();
        assertThat(console.types(new FakeOperations(), "share import g1 " + exports + " --root /srv=tank --dry-run"))
                .isZero();
        assertThat(console.out.toString()).contains("Squash = All_Squash", "warning:  a: subtree_check");
    }
}
