package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.installed.ManualPage;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** Executes the manual's page "Restoring data". The clients' host is also the vault. */
@LongTest
class RestoringPageIT extends Scenario {
    private static final String LOGIN = "-Ualice%secret-8c1f0";
    private static final String IQN = IscsiTarget.iqn("g1", "vm");
    private static final String LUN = "iscsi://host%secret-8c1f0@" + ADDRESS + "/" + IQN + "/1";

    private final ManualPage page = ManualPage.read("operate/restoring.md");

    @Test
    void dataComesBackAfterAFailoverAndAfterTheLossOfTheSite(@TempDir Path vault) {
        Shell.LOCAL.sh("cd " + vault
                + "; mkdir tank; echo figures >good; echo encrypted >bad; ssh-keygen -q -t ed25519 -N '' -f key");
        startPair("a", "b", vault);
        cluster.createGroup();
        a.sh("umask 077; echo secret-8c1f0 >/run/secret");
        a.sfo.must("cdp create g1/tank --size 256M --fs btrfs");
        a.sfo.must("user add g1 alice --password /run/secret");
        a.sfo.must("share create g1 docs --smb", "--option", "vfs objects=acl_xattr streams_xattr");
        a.sfo.must("target create g1 vm --size 16M --chap-user host --chap-secret /run/secret");
        smb("mkdir reports; put %s/good reports/q1; put %<s/good reports/q1:notes".formatted(vault));
        client().sh("qemu-io -f raw -c 'write -P 7 0 1M' " + LUN);
        String original = whatClientsSee();
        assertThat(original).contains("figures\nfigures\n", "alice");
        run("Prepare");

        smb("put " + vault + "/bad reports/q1");
        client().sh("qemu-io -f raw -c 'write -P 9 0 64k' " + LUN);
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        run("From a snapshot");
        assertThat(whatClientsSee()).isEqualTo(original);
        String day = b.sfo.must("restore g1 --from root@vault:/srv/tank --list")
                .json()
                .at("/body/0/name")
                .asText();
        // Ransomware overwrites or renames every file, and the next sync copies the damage.
        smb("put %s/bad reports/q1; rename reports reports.locked; put %<s/bad README".formatted(vault));
        long logins = logins(vault);
        b.sfo.must("auto run g1 nightly");
        assertThat(logins(vault) - logins).isLessThanOrEqualTo(3);
        assertThat(vault.resolve("tank/docs/reports.locked/q1")).hasContent("encrypted");
        run("From an off-site copy", day);
        assertThat(whatClientsSee()).isEqualTo(original);
        assertThat(b.sh("ls /srv/sfo/g1/tank/docs")).isEqualTo("reports\n");
        Path oldSite = cluster.folder();
        startPair("c", "d", vault);
        assertThat(oldSite).doesNotExist();
        String changeTimes = "find " + vault + "/tank -printf '%p %C@\\n'";
        String copy = Shell.LOCAL.sh(changeTimes);
        run("A whole site", day);
        assertThat(whatClientsSee()).isEqualTo(original);
        assertThat(Shell.LOCAL.sh(changeTimes)).isEqualTo(copy);

        a.sfo.must("auto adopt g1 nightly -y --accept-loss");
        a.sfo.must("auto run g1 nightly");
        smb("del reports/q1");
        run("By hand");
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertThat(whatClientsSee()).isEqualTo(original);
    }

    private void startPair(String first, String second, Path vault) {
        create(localServers()
                .groupName("g1")
                .nodes(first, second)
                .tools("rsync", "sshd", "smbcacls", "iscsi-inq")
                .beforeStart(HostFiles::separateEtc));
        cluster.start();
        client().sh("""
    cd %s; mount -t tmpfs none /srv; mkdir -p /run/sshd /srv/tank; mount --bind tank /srv/tank
    /usr/sbin/sshd -E $PWD/log -f /dev/null -h $PWD/key -o PidFile=none -o StrictModes=no -o AuthorizedKeysFile=$PWD/key.pub
    echo "vault $(cat key.pub)" >known
    { echo HostName 10.77.0.50; echo HostKeyAlias vault
      echo IdentityFile $PWD/key; echo UserKnownHostsFile $PWD/known; } >config
    """.formatted(vault));
        cluster.members().forEach(member -> member.sh("mount --bind " + vault + "/config /etc/ssh/ssh_config"));
    }

    private static long logins(Path vault) {
        return Shell.LOCAL
                .sh("cat " + vault + "/log")
                .lines()
                .filter(line -> line.startsWith("Accepted"))
                .count();
    }

    private void run(String section) {
        run(section, "");
    }

    /** @param state replaces the page's date */
    private void run(String section, String state) {
        assertThat(page.section(section).steps()).isNotEmpty();
        for (ManualPage.Step step : page.section(section).steps()) {
            var node = cluster.node(step.host());
            String command = step.command().replace("2027-01-31", state);
            System.out.println(node + "# " + command + "\n"
                    + (command.startsWith("sfo ")
                            ? node.sfo.text(command.substring("sfo ".length()))
                            : node.sh(command)));
        }
    }

    private void smb(String commands) {
        assertThat(StockClients.of(cluster).smbError("docs", commands, LOGIN)).isEmpty();
    }

    /** The content, alternate data stream, owner and ACL of reports/q1, then the LUN's serial number and checksum. */
    private String whatClientsSee() {
        return client().sh("""
    smbclient -s /dev/null -E %s -c 'get reports/q1 -; get reports/q1:notes -'
    smbcacls -s /dev/null %<s reports/q1; smbcacls -s /dev/null --numeric %<s reports/q1
    iscsi-inq -e 1 -c 128 %s
    qemu-img convert -f raw %<s /run/lun; sha256sum /run/lun
    """.formatted(LOGIN + " //" + ADDRESS + "/docs", LUN));
    }
}
