package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** A group in an Active Directory, whose controller is Samba's own on the clients' machine. No appliance is a member itself. */
@LongTest
class DomainIT extends LabStories {
    private static final String ADMIN = "Hunter-two-and-3";
    private static final String ALICE = "Alice-has-1-too";
    private static final String CONTROLLER = "10.77.0.50";
    private static final String DATA = "/srv/sfo/demo/tank/data/";

    @BeforeAll
    static void withAController() throws Exception {
        Labs.assumePossible("samba", "samba-tool", "winbindd");
        assumeTrue(Files.isDirectory(Path.of("/usr/share/samba/setup")), "needs samba-ad-provision");
    }

    @Test
    void itJoinsOnceAndItsUsersComeInOnEitherAppliance() throws Exception {
        startController();
        Exec.Output refused = join("not-the-password");
        assertThat(refused.exit()).as("%s", refused).isEqualTo(4);
        assertThat(refused.out() + refused.err())
                .contains("failed to join the domain")
                .doesNotContain("not-the-password");
        Exec.Output joined = join(ADMIN);
        assertThat(joined.exit()).as("%s", joined).isZero();
        assertThat(joined.out()).contains("CORP.TEST").doesNotContain("DNS update failed");
        sfo.must(
                "a",
                "share",
                "create",
                "demo",
                "staff",
                "--smb",
                "--volume",
                "tank",
                "--option",
                "valid users=@\"CORP\\head office\"");
        onA("share create demo scans --smb --guest --volume tank");
        sfo.must("a", "share", "set", "demo", "scans", "--option", "force user=CORP\\alice");
        aliceWrites("on-a");
        String owner = inside("a", "stat", "-c", "%u:%g", DATA + "on-a");
        assertThat(owner).matches("1\\d{7}:1\\d{7}\\s");
        sfo.awaitDone("a", LIMIT, "backup", "now");
        NavigableMap<String, NavigableSet<String>> before = lab.dump("b");

        fault("raised-interface", "apply hang-ms 4000"); // its winbindd has time to find that no controller answers
        lab.cutPower("a");
        mustFailover("--reason", "a lost its power");
        aliceWrites("on-b");
        assertThat(inside("b", "stat", "-c", "%u:%g", DATA + "on-b")).isEqualTo(owner);
        List<String> guest =
                List.of("smbclient", "-s", "/dev/null", "-U%", "//" + Lab.ADDRESS + "/scans", "-c", "mkdir scan");
        exec.need(Call.within(LIMIT), lab.atClient(guest), "");
        assertThat(inside("b", "stat", "-c", "%u:%g", DATA + "scan")).isEqualTo(owner);
        assertThat(as("alice%wrong", "off", "ls")).contains("NT_STATUS_LOGON_FAILURE");
        assertThat(as("Administrator%" + ADMIN, "off", "ls")).contains("NT_STATUS_ACCESS_DENIED");

        inside("b", "pkill", "-KILL", "winbindd|^wb"); // it sees no processes but its own
        aliceWrites("started-again");

        lab.powerOn("a");
        goHome();
        aliceWrites("at-home");
        sfo.awaitDone("a", LIMIT, "move", "demo", "--dry-run");
        inside("a", "ip", "-n", "sfo-demo", "route", "add", "unreachable", CONTROLLER);
        assertThat(type("a", "move", "demo", "--dry-run", "--json").out()).contains("WOULD-GO-OFFLINE");
        inside("a", "ip", "-n", "sfo-demo", "route", "del", "unreachable", CONTROLLER);
        assertThat(HostDump.differences(before, lab.dump("b"))).isEmpty();
        assertThat(filesWith(ADMIN)).allMatch(file -> file.startsWith("controller/"));
        onA("domain leave demo -y");
        assertThat(as("alice%" + ALICE, "off", "ls")).contains("NT_STATUS_");
    }

    private void startController() throws Exception {
        Path home = Files.createDirectory(lab.folder().resolve("controller"));
        exec.need(
                Call.within(Duration.ofMinutes(5)),
                lab.atClient(List.of("sh", "-ec", """
                cd "$0"
                mount --bind "$0" /var/lib/samba
                for own in /etc /var/cache /var/log; do mount -t tmpfs none $own/samba; done
                samba-tool domain provision --quiet --realm=CORP.TEST --domain=CORP --host-name=dc \\
                    --host-ip=$1 --adminpass="$2" --option='dns forwarder=' \\
                    --option='server services=s3fs rpc ldap cldap kdc winbindd dns'
                samba-tool user create alice "$3"
                samba-tool group add 'head office'
                samba-tool group addmembers 'head office' alice
                mkdir -p /run/samba
                samba --model=single >log.out 2>&1
                """, home.toString(), CONTROLLER, ADMIN, ALICE)),
                "");
        List<String> asked = List.of("smbclient", "-s", "/dev/null", "-U", "CORP/alice%" + ALICE, "-L", CONTROLLER);
        until(
                "the controller answers",
                () -> exec.run(Call.within(LIMIT), lab.atClient(asked), "").ok());
    }

    private Exec.Output join(String password) throws IOException {
        Path file = Files.writeString(lab.folder().resolve("password"), password + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        Exec.Output said =
                type("a", "domain", "join", "demo", "corp.test", "--dns", CONTROLLER, "--password", file.toString());
        Files.delete(file);
        return said;
    }

    /** With a ticket, which only the machine account's key opens; and by NTLM, which the server has its controller check. */
    private void aliceWrites(String file) {
        long begun = System.nanoTime();
        for (String kerberos : List.of("required", "off")) {
            Awaitility.await()
                    .atMost(LIMIT)
                    .untilAsserted(() -> assertThat(as("alice%" + ALICE, kerberos, "put /etc/hosts " + file + "; ls"))
                            .contains(" on-a ", " " + file + " ")
                            .doesNotContain("NT_STATUS"));
            System.out.printf(
                    "%s, Kerberos %s: after %d ms%n", file, kerberos, (System.nanoTime() - begun) / 1_000_000);
        }
    }

    /** By the name that the group has entered at the domain's name server. */
    private String as(String user, String kerberos, String commands) throws HostException {
        List<String> argv =
                new ArrayList<>(List.of("env", "KRB5_CONFIG=" + lab.folder().resolve("controller/private/krb5.conf")));
        argv.addAll(List.of("smbclient", "-s", "/dev/null", "--realm=CORP.TEST", "-W", "CORP", "-U", user));
        argv.addAll(List.of("--use-kerberos=" + kerberos, "//demo.corp.test/staff", "-c", commands));
        Exec.Output said = exec.run(Call.within(LIMIT), lab.atClient(argv), "");
        return said.out() + said.err();
    }
}
