package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** A served group changes its address, gateway and NIC, as real clients and the members' gates see it. */
@LongTest
class InterfaceChangeOnHostsIT extends AdminScenario {
    private static final String NEW = "10.77.0.101";
    private static final String NEW6 = "fd77::101";

    @Test
    void clientsFollowAChangeAFailoverAndAnUndo() throws Exception {
        writeLetter("a", "data");
        assertThat(client("ip", "addr", "add", "fd77::50/64", "dev", "eth0", "nodad")
                        .ok())
                .isTrue();
        assertThat(expect(3, "a", "group set demo --address 10.77.0.50/24 --dry-run")
                        .codes())
                .containsExactly("ADDRESS-ANSWERS");
        assertThat(expect(3, "a", "group set demo --gateway 10.77.0.253").codes())
                .contains("GATEWAY-SILENT");
        assertThat(expect(4, "a", "group set demo --address 10.88.0.100/24 --gateway 10.88.0.254")
                        .text())
                .contains("gateway 10.88.0.254 is not responding");
        assertServes(Lab.ADDRESS);

        Exec.Output changed =
                type("a", "group", "set", "demo", "--address", NEW + "/24", "--address", NEW6 + "/64", "-y");
        System.out.println(changed.err() + changed.out());
        assertThat(changed.exit()).as("%s", changed).isZero();
        assertThat(changed.err()).startsWith("Warning: clients of " + Lab.ADDRESS + " must reconnect");
        assertServes(NEW);
        assertThat(smb(NEW6)).isEqualTo("kept\n");
        assertThat(client("ping", "-c1", "-W1", Lab.ADDRESS).ok()).isFalse();
        for (String member : Lab.APPLIANCES) {
            until("the gate of " + member + " follows", () -> {
                String rules = shell(member, "nft list ruleset");
                return rules.contains(NEW) && rules.contains(NEW6) && !rules.contains(Lab.ADDRESS);
            });
        }

        sfo.awaitDone("b", LIMIT, "check", "demo");
        fail("a", "b");
        mustFailover();
        assertServes(NEW);
        lab.powerOn("a");
        goHome();
        assertServes(NEW);

        changeNicUnderALease();
        expect(0, "a", "group set demo --address " + Lab.ADDRESS + "/24 --no-gateway");
        assertThat(shell("a", "ip -n sfo-demo route")).doesNotContain("default");
        assertServes(Lab.ADDRESS);
    }

    /** The storage NIC's switch port joins the clients' network, where the old interface would answer a probe. */
    private void changeNicUnderALease() throws Exception {
        expect(0, "a", "group set demo --lease 10");
        onSwitch("ip link set p1a master br0; ip link set p1b master br0");
        expect(0, "a", "group set demo --nic a=eth1");
        String parent = shell("a", "cat /sys/class/net/eth1/ifindex").strip();
        assertThat(shell("a", "ip -n sfo-demo link show fo0")).contains("fo0@if" + parent + ":");
        assertThat(shell("a", "ip netns exec sfo-demo nft list ruleset")).contains("hook egress device \"fo0\"");
        assertServes(NEW);
    }

    private void assertServes(String address) throws Exception {
        assertThat(smb(address)).isEqualTo("kept\n");
        until(
                "NFS on " + address,
                () -> client("nfs-cat", "nfs://" + address + "/n/letter").out().equals("kept\n"));
    }

    private String smb(String address) throws Exception {
        return client("smbclient", "-s", "/dev/null", "-EN", "-I", address, "//demo/s", "-c", "get letter -")
                .out();
    }

    private Exec.Output client(String... argv) throws Exception {
        return exec.run(Call.within(LIMIT), lab.atClient(List.of(argv)), "");
    }
}
