package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.installed.ContainerNode;
import sfo.testing.LongTest;

/** The agent and the units of a group under systemd, on Debian 12 beside 13. */
@Tag("I4")
@Tag("I5")
@LongTest
class SystemdIT extends ContainerScenario {
    /**
     * The test's units. The ledger service keeps the volume busy, and records where it started and that it stopped in
     * time.
     */
    private static final String UNITS = """
            cd /etc/systemd/system
            cat >ledger.service <<'END'
            [Service]
            WorkingDirectory=/srv/sfo/g1/tank
            ExecStartPre=/bin/sh -c 'ip -br link show fo0 && echo started on %H >>ledger'
            ExecStart=/bin/sleep infinity
            ExecStop=/bin/sh -c 'echo stopped on %H >>ledger'
            END
            printf '[Service]\\nType=oneshot\\nExecStart=/bin/ls /no/such/ledger\\n' >broken.service
            systemctl daemon-reload
            """;

    @Test
    void groupWithUnitSurvivesMoveRebootsAndPowerOff() {
        open(GETTING_STARTED, 12, 13);
        createShare();
        assertThat(a.sh("systemctl show --value --property=OOMPolicy sfo-g1-smb"))
                .isEqualTo("continue\n");
        for (String action : List.of("start", "reload", "restart", "stop")) {
            a.sh("systemctl " + action + " nftables");
            until(
                    "the gate is back after the " + action + " of nftables",
                    () -> a.sh("nft list ruleset").contains(ADDRESS));
        }
        a.sh("sfo support-bundle --output /mnt/bundle.zip");
        assertThat(Shell.LOCAL.output("unzip", "-p", cluster.folder() + "/bundle.zip", "logs/*"))
                .contains("Serving the dashboard");

        addUnit();
        b.sfo.must("drill g1");
        a.sfo.whenReady("move g1 --to b");
        assertThat(b.sh("cat /srv/sfo/g1/tank/ledger")).endsWith("stopped on a\nstarted on b\n");
        assertThat(a.succeeds("systemctl is-active ledger")).isFalse();
        awaitWriteOn(b);

        reboot(a);
        int earlier = b.log().length();
        reboot(b);
        assertThat(b.log().substring(earlier))
                .contains("group g1 stopped cleanly")
                .doesNotContain("MiB differ", "full resync");

        ContainerNode.of(b).shutDown("poweroff");
        a.sfo.whenReady("failover g1");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    private void addUnit() {
        cluster.members().forEach(member -> member.sh(UNITS));
        assertThat(a.sfo.run("service add g1 ledger").toString()).contains("on b is not allowed");
        for (Node member : cluster.members()) {
            member.sh("echo 'sfo.allowed-units = [ledger, broken]' >>/etc/sfo/sfo.conf");
            member.sh("systemctl restart sfo-agent");
        }
        cluster.awaitReady(a);
        a.sfo.must("service add g1 ledger");
        assertThat(a.sfo.attempt("service add g1 broken").toString()).contains("cannot access '/no/such/ledger'");
        a.sh("systemctl kill --signal=KILL ledger");
        until("the dead unit is reported", () -> a.sfo.text("service list").contains("not running"));
        until("the unit is restarted", () -> a.sfo.text("service list").matches("(?s).*service +running.*"));
        cluster.awaitReady(a);
    }

    private void reboot(Node member) {
        ContainerNode.of(member).shutDown("reboot");
        member.boot();
        member.sh("systemctl is-active sfo-gate");
        assertThat(member.sh("cat /var/lib/sfo/gate.nft")).contains(ADDRESS);
        assertThat(member.sh("nft list ruleset")).contains(ADDRESS);
        awaitWriteOn(b);
    }
}
