package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.installed.ContainerNode;
import sfo.it.cluster.installed.ManualPage;
import sfo.testing.LongTest;

/** Tests the agent and a group's units under systemd. One appliance runs Debian 12 and the other Debian 13. */
@Tag("I4")
@Tag("I5")
@LongTest
class SystemdIT extends ContainerScenario {
    private static final String PACKAGES =
            "samba, samba-vfs-modules, btrfs-progs, rsync, tgt, nfs-ganesha-vfs, rpcbind, libnfs-utils, needrestart";
    private static final String REPLACED = "CODE-REPLACED";

    /**
     * The test's units. The ledger service keeps the volume busy, and logs each start and stop to a file on the volume.
     * A logged stop shows that the unit stopped while the volume was still writable.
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
            printf '[Service]\\nExecStart=/bin/sleep infinity\\n' >other.service
            systemctl daemon-reload
            systemctl start other nftables
            """;

    /**
     * Simulates a package update, because the containers cannot reach a package mirror. It replaces libc as dpkg would,
     * and runs the packages' upgrade scripts with dpkg-reconfigure.
     */
    private static final String UPDATE = """
            for file in /usr/lib/*/libc.so.6; do cp -p $file $file.dpkg-new; mv $file.dpkg-new $file; done
            dpkg-reconfigure samba tgt nfs-ganesha rpcbind drbd-utils nftables
            needrestart -l -r a
            """;

    private static final String PROCESSES = """
            systemctl show --property=MainPID sfo-agent ledger sfo-g1-smb sfo-g1-nfs sfo-g1-iscsi
            pgrep qemu-storage
            ps -e -o unit:40,comm,pid | sed -nE '/^sfo-g1-nfs.* (rpc|dbus)/p'
            """;

    @Test
    void groupWithUnitSurvivesUpdatesMoveRebootsAndPowerOff() {
        open(ManualPage.read(GETTING_STARTED), PACKAGES, 12, 13);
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
        addServers();
        updateWithoutDisturbingClients();
        moveRenewsProcesses();
        assertThat(b.sh("cat /srv/sfo/g1/tank/ledger")).endsWith("stopped on a\nstarted on b\n");
        assertThat(a.succeeds("systemctl is-active ledger")).isFalse();

        reboot(a);
        int earlier = b.log().length();
        reboot(b);
        assertThat(b.log().substring(earlier))
                .contains("group g1 stopped cleanly")
                .doesNotContain("MiB differ", "full resync");
        assertThat(b.sfo.status().group().path("moved").asBoolean()).isTrue();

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

    private void addServers() {
        a.sfo.must("target create g1 vm --volume tank --size 16M --client 10.77.0.0/24");
        a.sfo.must("share create g1 export --nfs --path export --create-directories --client 10.77.0.0/24");
        a.sfo.must("share create g1 mac --smb --guest --path mac --create-directories --option", "vfs objects=catia");
        awaitWriteOn(a);
    }

    private void updateWithoutDisturbingClients() {
        long since = System.nanoTime();
        assertThat(a.sfo.check().codes()).doesNotContain(REPLACED);
        replaceSambaModule();
        cluster.members().forEach(this::update);
        assertThat(a.succeeds("systemctl restart sfo-g1-iscsi")).isFalse();
        assertThat(a.sfo.check().codes())
                .as("the agent and the group, on both")
                .filteredOn(REPLACED::equals)
                .hasSize(4);

        a.sh("systemctl stop sfo-agent");
        b.sh("systemctl restart sfo-agent");
        floodLogs();
        a.sh("systemctl start sfo-agent");
        awaitWriteOn(a);
        assertThat(a.sfo.check().codes())
                .as("the group, on both")
                .filteredOn(REPLACED::equals)
                .hasSize(2);
        assertThat(writer.errors(since)).isEmpty();
    }

    private void moveRenewsProcesses() {
        int earlier = b.log().length();
        a.sfo.whenReady("move g1");
        awaitWriteOn(b);
        assertThat(b.sfo.check().codes()).doesNotContain(REPLACED);
        assertThat(b.log().substring(earlier)).doesNotContain("MiB differ", "full resync");
        for (Node member : cluster.members()) {
            assertThat(
                            member.sh(
                                    "for pid in $(pgrep 'qemu-storage|sfo-watch|sfo-log'); do grep libc.so /proc/$pid/maps; done"))
                    .contains("libc.so")
                    .doesNotContain("(deleted)");
        }
    }

    /**
     * Simulates a Samba update by replacing a module with an empty file. Like a module from another Samba build, the
     * empty file cannot be loaded by the running server.
     */
    private void replaceSambaModule() {
        a.sh("cd /usr/lib/*/samba/vfs; mv catia.so /root; touch catia.so added.so");
        a.sfo.must("share create g1 later --smb --guest --path later --create-directories");
        client().output("smbclient", "-s", "/dev/null", "-N", "//" + ADDRESS + "/mac", "-c", "ls");
        a.sh("ls /proc/$(systemctl show --value --property=MainPID sfo-g1-smb)/root/usr/lib/*/samba/vfs/added.so");
        a.sh("mv catia.so /usr/lib/*/samba/vfs");
    }

    private void update(Node member) {
        String ours = member.sh(PROCESSES);
        String unrelated = member.sh("systemctl show --property=MainPID other");
        member.sh(UPDATE);
        assertThat(member.sh("systemctl show --property=MainPID other")).isNotEqualTo(unrelated);
        assertThat(member.sh(PROCESSES)).isEqualTo(ours);
    }

    private void floodLogs() {
        List<String> logs = a.sh("find /run/sfo -xdev -name '*.log'").lines().toList();
        assertThat(logs).anyMatch(log -> log.endsWith("/ganesha.log")).anyMatch(log -> log.endsWith("/core.log"));
        // Leave out hold.log and watch.log, because the agent reports any text in them as a warning.
        logs.stream().filter(log -> !log.matches(".*/(hold|watch).log")).forEach(log -> a.sh("seq 500000 >>" + log));
        until(
                "all logs are short",
                () -> a.sh("find /run/sfo -xdev -name '*.log' -size +1024k").isEmpty());
    }
}
