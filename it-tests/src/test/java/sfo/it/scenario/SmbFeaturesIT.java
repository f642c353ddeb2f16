package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A Windows or Mac user's shares behave the same before and after a failover. */
@HostTest
@LongTest
class SmbFeaturesIT extends Scenario {
    private static final String TEAM = "Public Files";
    private static final String OWNER = "-Udaemon%secret";
    private static final String OTHER = "-Ubin%secret";
    private static final String DENIED = "NT_STATUS_ACCESS_DENIED";
    private static final DateTimeFormatter VERSION =
            DateTimeFormatter.ofPattern("'@GMT-'yyyy.MM.dd-HH.mm.ss").withZone(ZoneOffset.UTC);

    private StockClients clients;

    /** Waits until the file {@code report} has previous versions, and returns their names. */
    static List<String> awaitVersions(StockClients clients, String share, String... options) {
        String info = Wait.until(
                "a previous version is listed",
                () -> clients.smb(share, "allinfo report", options).out(),
                text -> text.contains("@GMT"));
        return info.lines().filter(line -> line.startsWith("@GMT")).toList();
    }

    @BeforeEach
    void createShares() throws IOException {
        create(localServers().withoutVolume().tools("mkfs.btrfs", "smbcacls", "smbpasswd", "testparm"));
        // The appliances disagree about the time zone, which must not affect Previous Versions.
        a.agent.environment.put("TZ", "Asia/Tokyo");
        b.agent.environment.put("TZ", "America/Denver");
        cluster.serve();
        clients = StockClients.of(cluster);
        a.sfo.must("cdp create demo/tank --size 256M --fs btrfs");
        a.sh("cd " + TANK + "; mkdir -p team backup homes/daemon; chown daemon team backup homes/daemon");

        String modules = "vfs objects=catia fruit streams_xattr acl_xattr recycle";
        a.sfo.must("share create demo --smb --path team --option recycle:keeptree=yes --option", modules, TEAM);
        a.sfo.must("share set demo", TEAM, "--option", "comment=Bob's \"#1\"; 100% $free");
        a.sfo.must("share create demo --smb --path backup", "old stuff");
        a.sfo.must("share create demo --smb --path backup", "gone $oon");
        a.sfo.must("share destroy demo -y", "gone $oon");
        Path old = Files.writeString(cluster.folder().resolve("smb.conf"), """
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
        a.sfo.must("share import demo " + old + " --root /old=tank -y --accept-exposure");
        assertThat(a.sfo.text("share list"))
                .contains(TEAM, "backup$", "homes/%S")
                .doesNotContain("gone");
        a.sh("""
                conf=$(find /run %s -path '*/demo/smb/smb.conf' | head -1)
                for user in daemon bin; do printf 'secret\\nsecret\\n' | smbpasswd -c $conf -s -a $user; done
                """.formatted(a.home()));
    }

    @Test
    void namesHomesAclsStreamsRecycleBinEncryptionAndPreviousVersionsSurvive() {
        client().sh("echo first draft >/run/first; echo second draft >/run/second");
        asOwner(TEAM, "put /run/first report; put /run/first report:note; put /run/first secret");
        asOwner("homes", "put /run/first mine");
        assertThat(smbcacls("secret --add ACL:bin:DENIED/0/FULL")).isBlank();

        Instant before = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        a.sfo.must("auto create demo keep-20 --snap --volume tank --zone Europe/Berlin --keep 20 --at", "0 3 1 1 *");
        a.sfo.must("auto run keep-20");
        String version = awaitVersions(clients, TEAM, OWNER).get(0);
        assertThat(Instant.from(VERSION.parse(version))).isBetween(before, Instant.now());
        asOwner(TEAM, "put /run/second report; put /run/first report:note");
        assertEveryFeatureWorks(version, "on-a");

        cluster.awaitMirrors(a, b);
        a.sh("sync -f " + TANK); // Flush before the power cut, because Samba does not flush extended attributes.
        cluster.failOverTo(b, "--skip", "smb:old stuff");
        assertEveryFeatureWorks(version, "on-b");
        assertThat(clients.smbError("old stuff", "ls", OWNER)).contains("NT_STATUS_BAD_NETWORK_NAME");
    }

    private void assertEveryFeatureWorks(String version, String scratch) {
        assertThat(read(TEAM, OTHER, "report")).contains("second draft");
        assertThat(read(TEAM, OTHER, "secret")).as("a deny entry").contains(DENIED);
        assertThat(smbcacls("secret")).contains("bin:DENIED");
        assertThat(read(TEAM, OWNER, "report:note")).as("a named stream").contains("first draft");

        assertThat(read(TEAM, OWNER, version + "/report")).contains("first draft");
        assertThat(read(TEAM, OWNER, version + "/report:note")).contains("first draft");
        assertThat(read(TEAM, OTHER, version + "/secret")).contains(DENIED);
        assertThat(read("daemon", OWNER, version + "/mine")).contains("first draft");
        assertThat(awaitVersions(clients, TEAM, OWNER)).containsExactly(version);

        asOwner(TEAM, "put /run/first " + scratch + "; del " + scratch);
        assertThat(read(TEAM, OWNER, ".recycle/daemon/" + scratch)).contains("first draft");
        assertThat(read("daemon", OWNER, "mine")).contains("first draft");
        assertThat(read("daemon", OTHER, "mine")).contains(DENIED);
        assertThat(read("Büro 資料", OWNER, "report")).contains("second draft");
        asOwner("backup$", "ls");
        assertThat(clients.smbError("backup$", "ls", OWNER, "-mSMB2"))
                .as("without encryption")
                .contains(DENIED);
    }

    private void asOwner(String share, String commands) {
        assertThat(clients.smbError(share, commands, OWNER)).isEmpty();
    }

    private String read(String share, String user, String file) {
        Exec.Output output = clients.smb(share, "get " + file + " -", user);
        return output.out() + output.err();
    }

    private String smbcacls(String arguments) {
        return client().sh(
                        "smbcacls --configfile=/dev/null %s '//%s/%s' %s".formatted(OWNER, ADDRESS, TEAM, arguments));
    }
}
