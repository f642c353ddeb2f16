package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

@HostTest
class SharePermissionsTest extends Sandbox {
    @ParameterizedTest
    @CsvSource({
        "'',      0,     777,  ACCESS-OPEN",
        "'',      daemon, 2770, ''",
        "'',      69999, 2770, RIGHTS-NOT-APPLIED",
        "@daemon, daemon, 2770, ''",
        "@daemon, daemon, 2777, RIGHTS-NOT-APPLIED",
        "@daemon, bin,   2770, RIGHTS-NOT-APPLIED"
    })
    void aDirectoryThatDoesNotMatchItsShareIsReported(String writers, String owner, String mode, String code)
            throws Exception {
        sh("mkdir s; chgrp " + owner + " s; chmod " + mode + " s");
        Map<String, String> options = writers.isEmpty() ? Map.of() : Map.of(Rights.WRITE, writers);
        Share share = new Share("s", Share.Protocol.SMB, "tank", "s", false, false, List.of(), 1, options);

        List<Reason> found = new SharePermissions("g1", volume -> dir, new Accounts(EXEC))
                .findings(Samples.group("g1", share), call());

        assertThat(String.join(" ", found.stream().map(Reason::code).toList())).isEqualTo(code);
    }
}
