package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static sfo.it.scenario.HostFiles.filesContaining;
import static sfo.it.scenario.HostFiles.secretFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** A group joins an Active Directory whose controller is Samba on the clients' host. The appliances themselves do not join. */
@LongTest
class DomainIT extends Scenario {
    private static final String ADMIN = "Hunter-two-and-3";
    private static final String ALICE = "Alice-has-1-too";
    private static final String BOB = "Bob-has-1-as-well";
    private static final String CAROL = "Carol-only-reads-1";
    private static final String DENIED = "NT_STATUS_ACCESS_DENIED";
    private static final String CONTROLLER = "10.77.0.50";

    @Test
    void domainUsersLogInOnEitherApplianceAfterOneJoin() throws Exception {
        assumeThat(Path.of("/usr/share/samba/setup")).as("samba-ad-provision").isDirectory();
        serve(realServers().stepFaults().beforeStart(HostFiles::separateEtc).tools("samba", "samba-tool", "winbindd"));
        startController();
        assertThat(join(4, "not-the-password"))
                .contains("failed to join the domain")
                .doesNotContain("not-the-password");
        assertThat(join(0, ADMIN)).contains("CORP.TEST").doesNotContain("DNS update failed");
        for (String wrong : List.of(
                "CORP\\alcie",
                "CORP\\head office",
                "@CORP\\alice",
                "CROP\\alice",
                "@CORP\\Domain Users,CORP\\Domain Users",
                "@CORP\\newsletter",
                "@CORP\\Administrators")) {
            Reply refusal = a.sfo.refused("ACCOUNT-MISSING", "share create demo staff --smb --write", wrong);
            assertThat(refusal.out()).contains("does not exist");
        }
        a.sfo.must("share create demo staff --smb --write", "@CORP\\head office", "--read", "CORP\\carol");
        a.sfo.must("share create demo listed --smb --option", "valid users=@\"CORP\\head office\"");
        a.sfo.must("share create demo scans --smb --guest");
        a.sfo.must("share set demo scans --option", "force user=CORP\\alice");
        aliceWrites("on-a");
        assertRightsHold("on-a");
        String owner = owner(a, "staff/on-a");
        assertThat(owner).matches("1\\d{7}:\\d+\\s");

        cluster.awaitReady(a);
        var before = b.dump();
        // The delay gives winbindd time to notice that the controller is unreachable.
        b.failStep("raised-interface", "apply hang-ms 4000");
        cluster.failOverTo(b);
        aliceWrites("on-b");
        assertRightsHold("on-a");
        assertRightsHold("on-b");
        assertThat(owner(b, "staff/on-b")).isEqualTo(owner);
        assertThat(StockClients.of(cluster).smbError("scans", "mkdir scan", "-U%"))
                .isEmpty();
        assertThat(owner(b, "scans/scan")).isEqualTo(owner);
        domainUsersGetAHomeFolderAndABin();
        assertThat(smbAs("alice%wrong", "off", "ls")).contains("NT_STATUS_LOGON_FAILURE");
        assertThat(smbError("listed", "alice%" + ALICE, "put /etc/hosts hers")).isEmpty();
        assertThat(smbError("listed", "bob%" + BOB, "put /etc/passwd hers")).isEmpty();
        assertThat(smbError("listed", "carol%" + CAROL, "ls")).contains(DENIED);
        b.sfo.refused("ACCOUNT-MISSING", "share set demo staff --read", "CORP\\carlo");
        b.sfo.must("share set demo staff --read", "corp\\Carol,@CORP\\Domain Guests");
        b.output("pkill", "-KILL", "winbindd|^wb"); // pkill sees only b's own processes.
        aliceWrites("started-again");

        cluster.failBack(b);
        aliceWrites("at-home");
        a.sfo.awaitDryRun("move demo");
        a.sh("ip -n sfo-demo route add unreachable " + CONTROLLER);
        assertThat(a.sfo.run("move demo --dry-run").out()).contains("WOULD-GO-OFFLINE");
        a.sh("ip -n sfo-demo route del unreachable " + CONTROLLER);
        assertThat(HostDump.differences(before, b.dump())).isEmpty();
        assertThat(filesContaining(cluster, ADMIN)).allMatch(file -> file.startsWith("controller/"));
        onlyDomainUsersNeedTheController();

        b.sfo.must("share set demo staff --read", "CORP\\carol,CORP\\Guest");
        a.sfo.must("domain leave demo -y");
        assertThat(smbAs("alice%" + ALICE, "off", "ls")).contains("NT_STATUS_");
    }

    private void domainUsersGetAHomeFolderAndABin() {
        b.sfo.must("share create demo homes --smb --homes --recycle 30");
        assertThat(smbError("alice", "alice%" + ALICE, "put /etc/hosts f; del f; get .recycle/alice/f /dev/null"))
                .isEmpty();
        assertThat(smbError("alice", "bob%" + BOB, "ls")).contains("NT_STATUS_BAD_NETWORK_NAME");
        assertThat(b.sh("cd " + TANK + "/homes; stat -c '%n %a %u' *")).matches("CORP\\\\alice 700 1\\d{7}\\s");
        b.sfo.must("share destroy demo homes -y");
    }

    private void onlyDomainUsersNeedTheController() throws IOException {
        Path password = secretFile(cluster.folder().resolve("dave"), BOB);
        a.sfo.client("user add demo dave --password " + password);
        a.sfo.must("share create demo own --smb --write dave");
        a.sfo.must("share create demo mixed --smb --write", "CORP\\Administrator,dave");
        a.sfo.must("share create demo open --smb --guest");
        long generation = a.sfo.status().generation();
        lan().drop(a, "p0client", Switch.ANY);
        for (int round = 0; round < 2; round++) {
            assertThat(fromLaptop("open", "put /etc/hosts his", "visitor%x")).isEmpty();
            assertThat(fromLaptop("own", "put /etc/hosts his", "dave%" + BOB)).isEmpty();
            assertThat(fromLaptop("mixed", "put /etc/hosts his", "dave%" + BOB)).isEmpty();
            assertThat(fromLaptop("own", "ls", "dave%wrong")).contains("NT_STATUS_LOGON_FAILURE");
            assertThat(fromLaptop("own", "ls", "visitor%x")).contains(DENIED);
            a.sfo.awaitReason("DOMAIN-UNAVAILABLE");
        }
        lan().heal(a);
        aliceWrites("controller-back");
        a.sfo.await("the controller is back", status -> !status.codes().contains("DOMAIN-UNAVAILABLE"));
        a.sfo.must("share set demo mixed --write dave");
        assertThat(a.sfo.status().generation()).isEqualTo(generation);
    }

    /** The controller runs on the clients' host, so this client runs on the switch. Returns its errors. */
    private String fromLaptop(String share, String commands, String user) {
        return lan().sh(
                        "smbclient -s /dev/null --use-kerberos=off -U LAPTOP/%s //%s/%s -c '%s' 2>&1 | grep NT_STATUS || :"
                                .formatted(user, ADDRESS, share, commands));
    }

    /** Alice's colleague changes her file, the reader only reads it, and another user of the domain stays out. */
    private void assertRightsHold(String file) {
        assertThat(smbError("staff", "bob%" + BOB, "put /etc/passwd " + file)).isEmpty();
        assertThat(smbError("staff", "carol%" + CAROL, "get " + file + " /dev/null"))
                .isEmpty();
        assertThat(smbError("staff", "carol%" + CAROL, "put /etc/hosts " + file))
                .contains(DENIED);
        assertThat(smbError("staff", "Administrator%" + ADMIN, "ls")).contains(DENIED);
    }

    private String smbError(String share, String user, String commands) {
        return StockClients.of(cluster).smbError(share, commands, "-UCORP/" + user);
    }

    private static String owner(Node node, String file) {
        return node.sh("stat -c %u:%g " + TANK + "/" + file);
    }

    private void startController() throws IOException {
        Path home = Files.createDirectory(cluster.folder().resolve("controller"));
        String script = """
                cd "$0"
                mount --bind "$0" /var/lib/samba
                for own in /etc /var/cache /var/log; do mount -t tmpfs none $own/samba; done
                samba-tool domain provision --quiet --realm=CORP.TEST --domain=CORP --host-name=dc \\
                    --host-ip=$1 --adminpass="$2" --option='dns forwarder=' \\
                    --option='server services=s3fs rpc ldap cldap kdc winbindd dns'
                samba-tool user create alice "$3"
                samba-tool user create bob "$4"
                samba-tool user create carol "$5"
                samba-tool group add newsletter --group-type=Distribution
                samba-tool group add 'head office'
                samba-tool group addmembers 'head office' alice,bob
                mkdir -p /run/samba
                samba --model=single >log.out 2>&1
                """;
        client().output("sh", "-ec", script, home.toString(), CONTROLLER, ADMIN, ALICE, BOB, CAROL);
        String login = "smbclient -s /dev/null -U CORP/alice%" + ALICE + " -L " + CONTROLLER;
        until("the controller answers", () -> client().succeeds(login));
    }

    private String join(int exit, String password) throws IOException {
        Path file = secretFile(cluster.folder().resolve("password"), password);
        Reply reply = a.sfo.client("domain join demo corp.test --dns " + CONTROLLER + " --password " + file);
        Files.delete(file);
        assertThat(reply.exit()).as("%s", reply).isEqualTo(exit);
        return reply.out() + reply.err();
    }

    /**
     * Writes once with Kerberos, which tests the machine account's key, and once with NTLM, which tests the server's
     * connection to the domain controller.
     */
    private void aliceWrites(String file) {
        for (String kerberos : List.of("required", "off")) {
            Wait.until(
                    "alice writes " + file + " with Kerberos " + kerberos,
                    () -> smbAs("alice%" + ALICE, kerberos, "put /etc/hosts " + file + "; ls"),
                    list -> list.contains(" on-a ") && list.contains(" " + file + " ") && !list.contains("NT_STATUS"));
        }
    }

    /** Connects to the name that the group has registered in the domain's DNS. */
    private String smbAs(String user, String kerberos, String commands) {
        return client().sh("""
                KRB5_CONFIG=%s/controller/private/krb5.conf smbclient -s /dev/null --realm=CORP.TEST -W CORP \\
                    -U %s --use-kerberos=%s //demo.corp.test/staff -c '%s' 2>&1 || true
                """.formatted(cluster.folder(), user, kerberos, commands));
    }
}
