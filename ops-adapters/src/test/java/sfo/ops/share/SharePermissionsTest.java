package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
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

        List<Reason> found =
                new SharePermissions("g1", volume -> dir, new Accounts(EXEC)).findings(group(share), call());

        assertThat(String.join(" ", found.stream().map(Reason::code).toList())).isEqualTo(code);
    }

    private static GroupDefinition group(Share share) {
        Nic nic = new Nic("eth0", Nic.Use.SHARED);
        FailoverInterface slot = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse("10.77.0.100/24")),
                new MacChoice(MacChoice.Kind.AUTOMATIC, Optional.empty()),
                List.of(),
                List.of(),
                Map.of("a", nic, "b", nic));
        Volume tank = new Volume(
                "tank",
                1L << 30,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of());
        return new GroupDefinition("g1", 1, "a", List.of("a", "b"), List.of(slot), List.of(tank), List.of(share));
    }
}
