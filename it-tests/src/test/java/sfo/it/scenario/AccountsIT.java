package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.filesContaining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.Reply;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** Users are imported from a spreadsheet, moved in from an old server, and disabled. */
@LongTest
class AccountsIT extends Scenario {
    private static final String IMPORT = "user import demo /run/staff.csv";
    private static final String DISABLED = "NT_STATUS_ACCOUNT_DISABLED";

    @Test
    void importsFiveHundredUsersOnDrbd() {
        serve(ownKernels().engine(Engine.DRBD).volume("--size 256M --fs btrfs"));
        a.sh("umask 077; { echo name,groups; seq -f 'user.%g,staff2' 500; } >/run/staff.csv");

        long start = System.nanoTime();
        a.sfo.must(IMPORT);
        Duration command = Duration.ofNanos(System.nanoTime() - start);
        until("b has the accounts", () -> b.succeeds("id user.500"));
        System.out.printf(
                "500 users: the command took %s, and the standby had them after %s%n",
                command, Duration.ofNanos(System.nanoTime() - start));

        String password =
                a.sh("grep ^user.500, /run/staff-passwords.csv | cut -d, -f2").strip();
        a.sfo.must("share create demo team --smb --write @staff2");
        cluster.awaitReady(a);
        a.sfo.must("user set demo user.500 --disable");
        cluster.failOverTo(b);
        assertThat(logOn("user.500%" + password)).contains(DISABLED);
        b.sfo.must("user set demo user.500 --enable");
        assertThat(logOn("user.500%" + password)).isEmpty();
    }

    @Test
    void anImportOnTheStandbyIsCheckedFirstAndCanBeRepeated() throws IOException {
        serveTeam();
        sheet(b, "Name;Groups;Password", "Ann.Lee;staff2;geheim-ä8c1f0", "bob;\"staff2; sales\";", "taken;;");
        b.sh("useradd -u 4002 taken");
        b.sfo.refused("ACCOUNT-DIFFERS", IMPORT);
        // Only b has what an earlier release has left of a removed user.
        b.sh("userdel taken; groupadd -g 70005 taken; useradd -u 70005 -g taken -c 'simple-failover user' taken");
        assertThat(b.sfo.expect(2, IMPORT).out()).contains("line 4", "removed user");
        b.sh("sed -i /^taken/d /run/staff.csv; echo earlier >/run/earlier");
        b.sfo.must(IMPORT + " --dry-run");
        b.sfo.expect(2, IMPORT + " --save-passwords /run/earlier");
        b.sfo.expect(2, IMPORT + " --save-passwords /run/missing/passwords");
        assertThat(b.sh("cat /run/earlier")).isEqualTo("earlier\n");
        assertThat(b.succeeds("test -e /run/staff-passwords.csv")).isFalse();
        assertThat(users(a)).doesNotContain("ann", "bob");

        Reply imported = b.sfo.must(IMPORT);
        assertThat(b.sh("stat -c %a /run/staff-passwords.csv")).isEqualTo("600\n");
        String generated =
                b.sh("grep ^bob, /run/staff-passwords.csv | cut -d, -f2").strip();
        assertThat(logOn("bob%" + generated)).isEmpty();
        assertThat(logOn("ann.lee%geheim-ä8c1f0")).isEmpty();
        until("b has the accounts", () -> b.succeeds("id bob"));
        assertThat(b.sh("id -Gn bob; grpck -r; pwck -r | grep -E 'bob|ann' | grep -v nonexistent || true"))
                .isEqualTo("bob staff2 sales\n");
        assertThat(imported.out() + a.sfo.history()).doesNotContain(generated, "8c1f0");
        assertThat(filesContaining(cluster, generated)).isEmpty();
        assertThat(filesContaining(cluster, "8c1f0")).isEmpty();

        assertThat(changeOwnPassword("bob", generated, "his-own")).contains("Password changed");
        String before =
                a.sfo.must("group show demo").json().findPath("definition").toString();
        assertThat(b.sfo.must(IMPORT).json().findValuesAsText("action")).containsExactly("keep", "keep");
        assertThat(a.sfo.must("group show demo").json().findPath("definition")).hasToString(before);
        assertThat(logOn("bob%his-own")).isEmpty();
    }

    @Test
    void anInterruptedImportAddsAllUsersOrNone() {
        serveTeam();
        sheet(a, "name,groups,password", "ann,staff2,first", "bob,staff2,second");
        wrapPdbedit(a);
        String staged = "test -e " + TANK + "/.sfo/private/staged-passwords";

        a.sh("echo 'echo broken >&2; exit 1' >/run/hook");
        a.sfo.expect(3, IMPORT);
        a.sh(": >/run/hook");
        assertThat(users(a)).doesNotContain("ann", "bob");

        // This is what an agent leaves if it dies just before it stores the users.
        a.killAgent();
        a.sh("echo 'ann:70002:X:0CB6948805F797BF2A82807973B89537:[U]:LCT-60000000:' >" + TANK
                + "/.sfo/private/staged-passwords");
        a.start();
        until("the agent has discarded the passwords", () -> !a.succeeds(staged));
        cluster.awaitReady(a);
        assertThat(users(a)).doesNotContain("ann", "bob");

        a.sh("echo 'case \"$*\" in *--import=*) exit 1;; esac' >/run/hook");
        assertThat(a.sfo.attempt(IMPORT).text()).contains("stored, but not yet in effect");
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        until("b has completed the import", () -> !b.succeeds(staged));
        assertThat(logOn("ann%first")).isEmpty();
        assertThat(logOn("bob%second")).isEmpty();

        sheet(b, "name,groups,password", "ann,staff2,other", "carl,staff2,third");
        wrapPdbedit(b);
        b.sh(
                "echo 'case \"$*\" in *--import=*) : >/run/held; while [ -e /run/held ]; do sleep 0.1; done; exit 1;; esac' >/run/hook");
        CompletableFuture<Reply> killed = b.sfo.begin(IMPORT);
        until("pdbedit has started", () -> b.succeeds("test -e /run/held"));
        b.killAgent();
        killed.join();
        b.sh(": >/run/hook; rm /run/held");
        b.start();
        until("the agent has completed the import", () -> !b.succeeds(staged));
        assertThat(logOn("carl%third")).isEmpty();
        assertThat(logOn("ann%first")).isEmpty();
    }

    @Test
    void aLeaverStaysDisabled(@TempDir Path vault) throws IOException {
        serveTeam();
        sheet(a, "name,groups,password", "ann,staff2,secret", "bob,staff2,secret");
        a.sfo.must(IMPORT);
        StockClients clients = StockClients.of(cluster);
        assertThat(clients.smbError("team", "put /etc/hosts hers; put /etc/hosts his", "-Uann%secret"))
                .isEmpty();
        a.sfo.must("snapshot create demo/tank before");
        cluster.closeAtEnd(clients.holdOpen("team", "hers", "-Uann%secret")::destroy);
        cluster.closeAtEnd(clients.holdOpen("team", "his", "-Ubob%secret")::destroy);
        Wait.until(
                "both have a file open",
                () -> a.sfo.text("clients demo --files"),
                text -> text.contains("team/hers") && text.contains("team/his"));
        assertThat(a.sfo.expect(2, "share close demo tank/team/hres -y").codes())
                .containsExactly("NOT-FOUND");

        b.sfo.must("user set demo ann --disable --dry-run");
        assertThat(logOn("ann%secret")).isEmpty();
        b.sfo.must("user set demo ann --disable");
        assertThat(a.sfo.text("clients demo --files")).contains("team/his").doesNotContain("team/hers");
        a.sfo.must("share close demo tank/team/hers -y");
        assertThat(logOn("ann%secret")).contains(DISABLED);
        assertThat(changeOwnPassword("ann", "secret", "her-own")).doesNotContain("Password changed");
        assertThat(users(b)).containsPattern("ann .*disabled").doesNotContainPattern("bob .*disabled");

        a.sh("umask 077; echo secret >/run/password");
        a.sfo.must("user passwd demo ann --password /run/password");
        assertThat(logOn("ann%secret")).contains(DISABLED);
        a.sfo.must(IMPORT);
        a.sfo.must("user set demo ann --group sales");
        a.sfo.must("share close demo tank/team/his -y");
        a.sfo.must("snapshot restore demo/tank before -y");
        assertThat(logOn("ann%secret")).contains(DISABLED);
        a.sfo.must("job create demo with --sync --secrets --at @monthly --to "
                + Files.createDirectory(vault.resolve("with")));
        a.sfo.must("job run demo with");
        a.sfo.must("job destroy demo with -y");
        a.sfo.must(
                "job create demo without --sync --at @monthly --to " + Files.createDirectory(vault.resolve("without")));
        a.sfo.must("job run demo without");

        rebuildFrom(vault.resolve("with"));
        assertThat(logOn("ann%secret")).contains(DISABLED);
        assertThat(logOn("bob%secret")).isEmpty();

        rebuildFrom(vault.resolve("without"));
        sheet(a, "name,password", "ann,secret", "bob,secret");
        a.sfo.must(IMPORT);
        assertThat(logOn("ann%secret")).contains(DISABLED);
        assertThat(logOn("bob%secret")).isEmpty();
        Path file = Files.writeString(
                vault.resolve("demo.conf"),
                a.sfo.text("export demo").replaceFirst("disabled = true", "disabled = false"));
        a.sfo.must("apply -y " + file);
        assertThat(StockClients.of(cluster).smbError("team", "get hers /dev/null", "-Uann%secret"))
                .isEmpty();
    }

    @Test
    void anOldServerMovesInAfterTheFirstShareAndUser() {
        serveTeam();
        sheet(a, "name,groups,password", "ann,staff2,secret");
        a.sfo.must(IMPORT);
        String sid = runOldServer();
        a.sh("rsync -aAX /run/old/data/ " + TANK + "/old/");
        a.sfo.must("share import demo /run/old/smb.conf --root /run/old/data=tank:old -y");
        StockClients clients = StockClients.of(cluster);
        assertThat(clients.smbError("old", "put /etc/hosts trial", "-Uann%secret"))
                .isEmpty();

        String add = "user add demo %s --passdb /run/old/passdb.tdb --server-sid " + sid;
        assertThat(a.sfo.expect(3, add.formatted("olga")).out()).contains("has another SID", "old/trial");
        assertThat(clients.smbError("old", "del trial", "-Uann%secret")).isEmpty();
        a.sfo.must(add.formatted("olga"));
        a.sfo.must(add.formatted("otto"));
        a.sfo.must(add.formatted("oona"));
        assertOldAclHolds(clients);

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertOldAclHolds(clients);
    }

    private void assertOldAclHolds(StockClients clients) {
        assertThat(clients.smbError("old", "put /etc/hosts report", "-Uolga%old"))
                .isEmpty();
        assertThat(clients.smbError("old", "get report /dev/null", "-Uotto%old"))
                .isEmpty();
        assertThat(clients.smbError("old", "put /etc/hosts report", "-Uotto%old"))
                .contains("ACCESS_DENIED");
        assertThat(clients.smbError("old", "get report /dev/null", "-Uoona%old"))
                .contains("ACCESS_DENIED");
        assertThat(logOn("ann%secret")).isEmpty();
    }

    /** Has a Samba server on a's loopback store a file that olga can change and otto can read. Returns its SID. */
    private String runOldServer() {
        return a.sh("""
                mkdir -p /run/old/data; cd /run/old; chmod 777 data
                for key in 'private dir' 'state directory' 'lock directory' 'cache directory' 'pid directory' 'ncalrpc dir'; do
                    echo "$key = /run/old"
                done >directories
                cat >smb.conf <<END
                [global]
                netbios name = OLD
                interfaces = 127.0.0.1
                bind interfaces only = yes
                log file = /run/old/log
                $(cat directories)
                [old]
                path = /run/old/data
                read only = no
                vfs objects = acl_xattr
                END
                for user in olga otto oona; do
                    useradd $user; printf 'old\\nold\\n' | pdbedit -s smb.conf -a -t -u $user >/dev/null
                done
                smbd --daemon --configfile=/run/old/smb.conf </dev/null >/dev/null 2>&1
                client="-s /run/old/smb.conf -Uolga%old //127.0.0.1/old"
                for try in $(seq 100); do smbclient $client -c 'put /etc/hosts report' >/dev/null 2>&1 && break; sleep 0.1; done
                sid=$(net -s smb.conf getlocalsid | sed 's/.* //')
                smbcacls $client report --numeric --set "ACL:$sid-1000:ALLOWED/0/FULL,ACL:$sid-1001:ALLOWED/0/READ" >&2
                kill -- -$(cat smbd.pid)
                sed -i /interfaces/d smb.conf
                echo $sid
                """).strip();
    }

    private void serveTeam() {
        serve(spec().volume("--size 256M"));
        a.sfo.must("share destroy demo s -y");
        a.sfo.must("user add demo first --group staff2 --no-password");
        a.sfo.must("share create demo team --smb --write @staff2");
    }

    private static ClusterSpec spec() {
        return localServers().tools("rsync", "smbcacls").beforeStart(HostFiles::separateEtc);
    }

    private void rebuildFrom(Path copy) {
        create(spec());
        cluster.start();
        a.sfo.must("restore demo -y --from " + copy);
    }

    private static void sheet(Node node, String... lines) {
        node.sh("umask 077; cat >/run/staff.csv <<'END'\n" + String.join("\n", lines) + "\nEND\n");
    }

    /** From now on, pdbedit first runs the shell commands in /run/hook. */
    private static void wrapPdbedit(Node node) {
        node.sh("""
                cd %s; cp /usr/bin/pdbedit real-pdbedit; : >/run/hook
                printf '#!/bin/sh\\n. /run/hook\\nexec %1$s/real-pdbedit "$@"\\n' >pdbedit
                chmod +x pdbedit; mount --bind pdbedit /usr/bin/pdbedit
                """.formatted(node.home()));
    }

    private String changeOwnPassword(String user, String old, String changed) {
        return client().sh("printf '%%s\\n' %s %s %2$s | smbpasswd -c /dev/null -s -r %s -U %s 2>&1 || true"
                .formatted(old, changed, ADDRESS, user));
    }

    private static String users(Node node) {
        return node.sfo.text("user list demo");
    }

    private String logOn(String login) {
        return StockClients.of(cluster).smbError("team", "ls", "-U" + login);
    }
}
