package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.network.TestNetwork.MAC;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;
import static sfo.ops.network.TestNetwork.usual;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Nic;
import sfo.testing.HostTest;

@HostTest
class SecondMacTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);

    @ParameterizedTest
    @CsvSource({
        "true,10.77.0.1/24,10.77.0.100/24",
        "false,10.77.0.1/24,10.77.0.100/24",
        "true,fd77::1/64,fd77::100/64",
        "false,fd77::1/64,fd77::100/64"
    })
    void findsAFilterInEitherDirection(boolean sent, String gateway, String address) throws Exception {
        FailoverInterface slot = TestNetwork.definition(
                "fo0", Nic.parse("eth0"), TestNetwork.given(MAC), List.of(Cidr.parse(gateway)), address);
        assertThat(lan.testNics("b", slot)).isEmpty();
        lan.filter("b", 0, sent);
        assertThat(lan.testNics("b", slot)).containsExactly("MAC-FILTERED");
        assertThat(lan.testNics("a", slot)).isEmpty();
    }

    @Test
    void standbyUsesNoServedAddressAndLeavesNothingBehind() throws Exception {
        String before = lan.dump("a");
        TestNetwork.Capture capture = lan.capture("a", 0);
        assertThat(lan.testNics("a", usual())).isEmpty();
        until(() -> run(in(lan.bridge), "bridge", "fdb").contains(testAddress()));
        assertThat(capture.framesFrom(MAC, V4, V6)).isEmpty();
        assertThat(run(in(lan.client), "ip", "-4", "neigh")).doesNotContain(testAddress());
        assertThat(lan.dump("a")).isEqualTo(before);
    }

    @Test
    void portSeesNoTestAddressIfOptedOutOrActive() throws Exception {
        assertThat(lan.testNics("a", TestNetwork.on("eth0,no-mac-test"))).isEmpty();
        lan.takeOver("a", usual());
        assertThat(lan.testNics("a", usual())).isEmpty();
        assertThat(run(in(lan.bridge), "bridge", "fdb")).contains(MAC).doesNotContain(testAddress());
        lan.filter("a", 0, true);
        assertThat(lan.testNics("a", usual())).containsExactly("MAC-FILTERED");
    }

    @Test
    void withoutAGatewayTheActiveApplianceAnswers() throws Exception {
        ip(lan.client, "link set eth0 down");
        lan.filter("b", 0, false);
        assertThat(lan.testNics("b", usual())).containsExactly("MAC-UNTESTED");
        lan.open("a", usual());
        assertThat(lan.testNics("b", usual())).containsExactly("MAC-FILTERED");
        ip(lan.bridge, "link set p0a down");
        assertThat(lan.testNics("b", usual())).containsExactly("MAC-UNTESTED");
    }

    /** The octets that all test addresses of the NIC share. */
    private String testAddress() throws HostException {
        return SecondMac.testAddress(lan.linkOfA("eth0").orElseThrow()).value().substring(0, 12);
    }
}
