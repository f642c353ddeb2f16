package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.installed.ManualPage;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** Executes the page "An office file server". The clients' host is also the old server. */
@LongTest
class OfficeIT extends Scenario {
    private static final String ANN = "-Uann%old-ann";
    private static final String BOB = "-Ubob%old-bob";
    private static final String CARL = "-Ucarl%secret";
    private static final String DENIED = "NT_STATUS_ACCESS_DENIED";
    private static final String FULL = "NT_STATUS_DISK_FULL";

    private final ManualPage page = ManualPage.read("shares/office.md");

    @TempDir
    Path directory;

    private String oldSid = "";

    @Test
    void everythingHoldsAfterAPowerCutAndARestoreOnDrbd() throws IOException {
        serve(ownKernels().engine(Engine.DRBD).groupName("g1").volume("--size 300M --fs btrfs"));
        moveInAndWork();
        a.sfo.must("snapshot create g1/tank before");

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertEverythingHolds(b);
        assertThat(b.sfo.text("audit g1 --user carl")).containsPattern("failed logon +NT_STATUS_WRONG_PASSWORD");
        assertThat(run("Audit", b))
                .containsPattern("bob +10.77.0.50 +rename +tank/sales/draft.docx -> tank/sales/offer.docx")
                .containsPattern("carl +10.77.0.50 +delete +tank/sales/offer.docx");
        must("sales", "rename .recycle/carl/offer.docx offer.docx", CARL);
        must("sales", "put /etc/passwd offer.docx", ANN);

        cluster.closeAtEnd(clients().holdOpen("sales", "offer.docx", ANN)::destroy);
        Wait.until(
                "ann has the file open",
                () -> b.sfo.text("clients g1 --files"),
                text -> text.contains("tank/sales/offer.docx"));
        assertThat(run("Open files", b)).containsPattern("ann +\\S+ +write +tank/sales/offer.docx");
        assertThat(b.sfo.text("clients g1 --files")).contains("No SMB client has a file open");

        b.sfo.must("snapshot restore g1/tank before -y");
        assertEverythingHolds(b);
        assertThat(b.sfo.text("audit g1 --path offer.docx"))
                .as("what happened after the snapshot")
                .contains(".recycle/carl/offer.docx -> tank/sales/offer.docx");
    }

    @Test
    void everythingHoldsAfterARebuildFromTheOffSiteCopy() throws IOException {
        Path vault = Files.createDirectory(directory.resolve("vault"));
        serve(namespaces().volume("--size 512M --fs btrfs"));
        moveInAndWork();
        a.sfo.must("job create g1 offsite --sync --secrets --at @monthly --to " + vault);
        a.sfo.must("job run g1 offsite");

        create(namespaces());
        cluster.start();
        a.sfo.must("restore g1 -y --from " + vault);

        assertEverythingHolds(a);
        must("sales", "mkdir new; rmdir new", ANN);
        assertThat(a.sfo.text("audit g1 --path sales/new")).containsPattern("ann +\\S+ +delete");
    }

    private static ClusterSpec namespaces() {
        return localServers().groupName("g1").tools("rsync", "smbcacls").beforeStart(HostFiles::separateEtc);
    }

    private void moveInAndWork() {
        oldSid = prepareOldServer();
        a.sh("umask 077; printf 'Name;Groups;Password\\nann;;\\nCarl;sales;secret\\ndora;;\\n' >/run/staff.csv");
        run("Setting up", a);
        run("Server name", a);

        must("sales", "put /etc/hosts draft.docx", ANN);
        must("sales", "put /etc/passwd draft.docx; rename draft.docx offer.docx", BOB);
        assertThat(clients().smbError("sales", "ls", "-Ucarl%wrong")).contains("NT_STATUS_LOGON_FAILURE");
        must("sales", "del offer.docx", CARL);
        must("ann", "put /etc/hosts private", ANN);
        must("bob", "put /etc/hosts his", BOB);
        must("sales", "get report /dev/null", BOB);
        assertThat(clients().smbError("sales", "put /etc/hosts report", BOB)).contains(DENIED);
        run("When somebody leaves", a);
        assertEverythingHolds(a);
    }

    private void assertEverythingHolds(Node active) {
        must("sales", "put /etc/hosts report", ANN);
        assertThat(clients().smbError("sales", "get report /dev/null", CARL))
                .as("the old server's ACL")
                .contains(DENIED);

        must("ann", "get private /dev/null", ANN);
        assertThat(clients().smbError("ann", "ls", CARL)).contains(DENIED);
        must("sales", "get .recycle/carl/offer.docx /dev/null", CARL);
        assertThat(clients().smbError("sales", "get .recycle/carl/offer.docx /dev/null", ANN))
                .contains(DENIED);

        assertThat(clients().smbError("carl", "put " + directory + "/large large", CARL))
                .contains(FULL);
        must("ann", "put /etc/hosts more", ANN);
        must("carl", "del large; put /etc/hosts small", CARL);

        assertThat(clients().smbError("bob", "ls", BOB)).contains("NT_STATUS_ACCOUNT_DISABLED");
        assertThat(active.sh("stat -c %U /srv/sfo/g1/tank/homes/bob/his").strip())
                .isEqualTo("bob");

        for (String name : List.of("files", "oldserver")) {
            until(
                    "the name " + name + " is announced",
                    () -> client().succeeds(
                                    "nmblookup -s /dev/null -B 10.77.0.255 " + name + " | grep '^" + ADDRESS + " '"));
        }
    }

    /**
     * Has a Samba server store a report that ann can change and bob can read, and offers its files by rsync. Returns the
     * server's SID.
     */
    private String prepareOldServer() {
        String samba = """
                cp /etc/passwd /etc/group .; mount --bind passwd /etc/passwd; mount --bind group /etc/group; ip link set lo up
                printf 'ann:x:1501:1501::/:/bin/false\\nbob:x:1502:1502::/:/bin/false\\n' >>passwd
                printf 'ann:x:1501:\\nbob:x:1502:\\nsales:x:1600:ann,bob\\n' >>group
                mkdir -p srv/sales var/lib/samba/private; chgrp sales srv/sales; chmod 2770 srv/sales
                { echo '[global]'; echo 'netbios name = OLDSERVER'; echo "log file = $PWD/log"
                  for key in 'private dir' 'state directory' 'lock directory' 'cache directory' 'pid directory' 'ncalrpc dir'; do
                      echo "$key = $PWD/var/lib/samba/private"
                  done
                  printf '[sales]\\npath = %s\\nread only = no\\nvfs objects = acl_xattr\\n' $PWD/srv/sales; } >smb.conf
                for user in ann bob; do printf 'old-%s\\n' $user $user | pdbedit -s smb.conf -a -t -u $user >/dev/null; done
                smbd --daemon --configfile=$PWD/smb.conf
                until ss -ltn | grep -q :445; do sleep 0.1; done
                sid=$(net -s smb.conf getlocalsid | sed 's/.* //') ann="-s smb.conf -Uann%old-ann //127.0.0.1/sales"
                smbclient $ann -c 'put /etc/hosts report' >&2
                smbcacls $ann report --numeric --set "ACL:$sid-1000:ALLOWED/0/FULL,ACL:$sid-1001:ALLOWED/0/READ"
                smbcacls $ann '' --numeric --set 'ACL:S-1-22-2-1600:ALLOWED/OI|CI/FULL'
                echo $sid
                """;
        client().sh("cd " + directory + "; chmod 755 .; mkdir -m 755 old; head -c 24M /dev/urandom >large");
        String sid = client().output("env", "-C", directory + "/old", "unshare", "-mnpf", "sh", "-ec", samba);
        client().sh("""
                cd %s; printf '[old]\\npath = %%s\\nuid = 0\\n' $PWD/old >rsyncd.conf
                rsync --daemon --config=rsyncd.conf --log-file=rsyncd.log </dev/null
                """.formatted(directory));
        return sid.strip();
    }

    /** Runs a section of the page with smaller quotas, and returns its output. */
    private String run(String section, Node node) {
        List<ManualPage.Step> steps = page.section(section).steps();
        assertThat(steps).isNotEmpty();
        StringBuilder output = new StringBuilder();
        for (ManualPage.Step step : steps) {
            String command = step.command()
                    .replace("root@oldserver:", "rsync://10.77.0.50/old")
                    .replace("/root/", "/run/")
                    .replace("SID", oldSid)
                    .replace("20G", "16M")
                    .replace("500G", "64M")
                    .replace("share close", "share close -y");
            // Only the last argument is quoted.
            String[] parts = command.split(" ?\"");
            output.append(
                    command.startsWith("sfo ")
                            ? node.sfo.text(
                                    parts[0].substring("sfo ".length()), Arrays.copyOfRange(parts, 1, parts.length))
                            : node.sh(command));
        }
        return output.toString();
    }

    private void must(String share, String commands, String user) {
        assertThat(clients().smbError(share, commands, user)).as(commands).isEmpty();
    }

    private StockClients clients() {
        return StockClients.of(cluster);
    }
}
