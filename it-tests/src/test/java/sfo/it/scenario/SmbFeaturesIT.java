package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A Windows or Mac user's shares behave the same before and after a failover. */
@Timeout(300)
@HostTest
@LongTest
class SmbFeaturesIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String ROOT = "/srv/sfo/demo/tank";
    private static final String TEAM = "Public Files";
    private static final String OWNER = "daemon%secret";
    private static final String OTHER = "bin%secret";

    private final Exec exec = new Exec();
    private NamespaceLab lab;
    private Sfo sfo;

    @BeforeEach
    void aServesABtrfsVolume() throws Exception {
        Labs.assumePossible("mkfs.btrfs", "smbcacls", "smbpasswd", "testparm");
        lab = NamespaceLab.make(false);
        sfo = new Sfo(lab);
        for (String appliance : Lab.APPLIANCES) {
            lab.boot(appliance);
            // The appliances disagree about the time zone, which must not affect Previous Versions.
            lab.startAgent(appliance, Map.of("TZ", appliance.equals("a") ? "Asia/Tokyo" : "America/Denver"));
        }
        sfo.createGroup(LIMIT);
        sfo.must("a", "cdp", "create", "demo/tank", "--size", "256M", "--fs", "btrfs");
        onA("cd " + ROOT + " && mkdir -p team backup homes/daemon && chown daemon team backup homes/daemon");
    }

    @AfterEach
    void end() {
        if (lab != null) {
            lab.close();
        }
    }

    @Test
    void namesHomesAclsStreamsRecycleBinEncryptionAndPreviousVersionsSurvive() throws Exception {
        createShares();
        String local =
                Files.writeString(lab.folder().resolve("first"), "first draft").toString();
        String later = Files.writeString(lab.folder().resolve("second"), "second draft")
                .toString();
        assertThat(smb(
                        TEAM,
                        OWNER,
                        "put " + local + " report; put " + local + " report:note; put " + local + " secret"))
                .doesNotContain("NT_STATUS");
        assertThat(smb("homes", OWNER, "put " + local + " mine")).doesNotContain("NT_STATUS");
        assertThat(client("smbcacls", TEAM, OWNER, "secret", "--add", "ACL:bin:DENIED/0/FULL"))
                .isBlank();
        Instant before = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        sfo.must(
                "a",
                "auto",
                "create",
                "demo",
                "keep-20",
                "--snap",
                "--volume",
                "tank",
                "--at",
                "0 3 1 1 *",
                "--zone",
                "Europe/Berlin",
                "--keep",
                "20");
        sfo.must("a", "auto", "run", "keep-20");
        await().atMost(LIMIT).until(() -> smb(TEAM, OWNER, "allinfo report").contains("@GMT"));
        String version = versions().get(0);
        assertThat(LocalDateTime.parse(version, DateTimeFormatter.ofPattern("'@GMT-'yyyy.MM.dd-HH.mm.ss"))
                        .toInstant(ZoneOffset.UTC))
                .isBetween(before, Instant.now());
        assertThat(smb(TEAM, OWNER, "put " + later + " report; put " + local + " report:note"))
                .doesNotContain("NT_STATUS");
        clientsSeeEverything(version, "on-a");

        sfo.awaitMirrors("a", "b", LIMIT);
        onA("sync -f " + ROOT); // Samba does not flush extended attributes.
        lab.cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--skip", "smb:old stuff");

        clientsSeeEverything(version, "on-b");
        assertThat(smb("old stuff", OWNER, "ls")).contains("NT_STATUS_BAD_NETWORK_NAME");
    }

    private void createShares() throws Exception {
        sfo.must(
                "a",
                "share",
                "create",
                "demo",
                TEAM,
                "--smb",
                "--path",
                "team",
                "--option",
                "vfs objects=catia fruit streams_xattr acl_xattr recycle",
                "--option",
                "recycle:keeptree=yes");
        sfo.must("a", "share", "set", "demo", TEAM, "--option", "comment=Bob's \"#1\"; 100% $free");
        sfo.must("a", "share", "create", "demo", "old stuff", "--smb", "--path", "backup");
        sfo.must("a", "share", "create", "demo", "gone $oon", "--smb", "--path", "backup");
        sfo.must("a", "share", "destroy", "demo", "gone $oon", "-y");
        Path old = Files.writeString(lab.folder().resolve("smb.conf"), """
                [homes]
                path = /old/homes/%S
                valid users = %S
                writable = yes
                [Büro 資料]
                path = /old/team
                [backup$]
                path = /old/backup
                server smb encrypt = required
                """);
        sfo.must("a", "share", "import", "demo", old.toString(), "--root", "/old=tank", "-y");
        assertThat(sfo.must("a", "share", "list"))
                .contains(TEAM, "backup$", "homes/%S")
                .doesNotContain("gone");
        onA("for u in daemon bin; do printf 'secret\\nsecret\\n' | smbpasswd -c $(find /run "
                + lab.folder().resolve("a") + " -path '*/demo/smb/smb.conf' | head -1) -s -a $u; done");
    }

    private void clientsSeeEverything(String version, String scratch) throws Exception {
        assertThat(smb(TEAM, OTHER, "get report -")).contains("second draft");
        assertThat(smb(TEAM, OTHER, "get secret -")).as("a deny entry").contains("NT_STATUS_ACCESS_DENIED");
        assertThat(client("smbcacls", TEAM, OWNER, "secret")).contains("bin:DENIED");
        assertThat(smb(TEAM, OWNER, "get report:note -")).as("a named stream").contains("first draft");

        assertThat(versions()).containsExactly(version);
        assertThat(smb(TEAM, OWNER, "get " + version + "/report -")).contains("first draft");
        assertThat(smb(TEAM, OWNER, "get " + version + "/report:note -")).contains("first draft");
        assertThat(smb(TEAM, OTHER, "get " + version + "/secret -")).contains("NT_STATUS_ACCESS_DENIED");
        assertThat(smb("daemon", OWNER, "get " + version + "/mine -")).contains("first draft");

        smb(TEAM, OWNER, "put " + lab.folder().resolve("first") + " " + scratch + "; del " + scratch);
        assertThat(smb(TEAM, OWNER, "get .recycle/" + scratch + " -")).contains("first draft");

        assertThat(smb("daemon", OWNER, "get mine -")).contains("first draft");
        assertThat(smb("daemon", OTHER, "get mine -")).contains("NT_STATUS_ACCESS_DENIED");

        assertThat(smb("Büro 資料", OWNER, "get report -")).contains("second draft");
        assertThat(smb("backup$", OWNER, "ls")).contains("blocks available");
        assertThat(client("smbclient", "backup$", OWNER, "-m", "SMB2", "-c", "ls"))
                .as("without encryption")
                .contains("NT_STATUS_ACCESS_DENIED");
    }

    private List<String> versions() throws Exception {
        return smb(TEAM, OWNER, "allinfo report")
                .lines()
                .filter(line -> line.startsWith("@GMT"))
                .toList();
    }

    private String smb(String share, String user, String commands) throws Exception {
        return client("smbclient", share, user, "-c", commands);
    }

    private String client(String program, String share, String user, String... arguments) throws Exception {
        List<String> argv = new ArrayList<>(
                List.of(program, "--configfile=/dev/null", "-U", user, "//" + Lab.ADDRESS + "/" + share));
        argv.addAll(List.of(arguments));
        Exec.Output output = exec.run(Call.within(LIMIT), lab.atClient(argv), "");
        return output.out() + output.err();
    }

    private void onA(String script) throws Exception {
        exec.need(Call.within(LIMIT), lab.inside("a", List.of("sh", "-ec", script)), "");
    }
}
