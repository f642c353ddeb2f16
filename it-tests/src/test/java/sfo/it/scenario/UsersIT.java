package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.filesContaining;
import static sfo.it.scenario.HostFiles.writeLetter;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** Users, imports and export IDs of a real pair. Each appliance has its own /etc. */
@LongTest
@Execution(CONCURRENT)
class UsersIT extends Scenario {
    private static final String ADD_TO_OLD_PASSDB =
            "mkdir -p /var/lib/samba/private; printf 'old\\nold\\n' | pdbedit -s /dev/null -b tdbsam:/run/old.tdb -a -t -u old";

    @BeforeEach
    void serveWithSeparateAccounts() {
        serve(localServers().beforeStart(HostFiles::separateEtc));
    }

    @Test
    void usersHaveTheSameIdsAndPasswordsAfterAFailover() throws Exception {
        a.sh("groupadd -g 4500 family; useradd -u 4001 -G family old");
        b.sh("useradd -u 4002 other");
        a.sfo.must("user add demo alice --group staff2 --password " + password(a, "first 8c1f0"));
        a.sh(ADD_TO_OLD_PASSDB);
        assertRefused("user add demo absent --passdb /run/old.tdb", "has no user absent");
        assertRefused("user add demo old --passdb /etc/passwd", "expected a Samba user database");
        a.sfo.must("user add demo old --passdb /run/old.tdb");
        assertRefused("user add demo thief --uid 4002 --no-password", "belongs to other");
        Reply unknown = b.sfo.expect(2, "user passwd demo nobody2 --password " + password(b, "x"));
        assertThat(unknown.codes()).containsExactly("NOT-FOUND");
        until("b has the accounts", () -> ids(b).equals(ids(a)));
        assertThat(ids(b)).contains("uid=70000(alice)", "70001(staff2)", "uid=4001(old)", "4500(family)");

        a.sh("install -d -m 770 -g staff2 " + TANK + "/team");
        a.sfo.must("share create demo team --smb --path team");
        a.sfo.must("user passwd demo alice --password " + password(a, "second"));
        assertThat(smbError("alice%first 8c1f0", "ls")).contains("LOGON_FAILURE");
        assertThat(smbError("alice%second", "mkdir hers")).isEmpty();
        assertThat(smbError("old%old", "mkdir his")).contains("ACCESS_DENIED");
        assertThat(b.sfo.check().codes()).noneMatch(code -> code.startsWith("ACCOUNT"));
        a.sh("sync -f " + TANK);

        cluster.failOverTo(b);
        assertThat(smbError("alice%second", "mkdir hers/more")).isEmpty();
        assertThat(b.sh("stat -c %U " + TANK + "/team/hers")).isEqualTo("alice\n");
        b.sfo.must("user set demo old --group staff2 --remove-group family");
        assertThat(smbError("old%old", "mkdir his")).isEmpty();
        b.sfo.must("user remove demo alice -y");
        assertThat(smbError("alice%second", "ls")).containsAnyOf("LOGON_FAILURE", "ACCESS_DENIED");
        assertThat(b.sfo.must("user list demo").json().findValuesAsText("name")).containsOnly("old");

        a.start();
        until("a has caught up", () -> ids(a).equals(ids(b)));
        assertThat(ids(a)).doesNotContain("family");
        assertThat(filesContaining(cluster, "first 8c1f0")).isEmpty();
    }

    @Test
    void aNewUserInheritsNothingFromARemovedOne() {
        String add = "user add demo %s --password " + password(a, "secret");
        password(b, "secret");
        a.sh("groupadd -g 4500 family; useradd -u 4001 -G family old");
        // An earlier release has removed this user before b was installed.
        a.sh("groupadd -g 70000 gone; useradd -u 70000 -g gone -G family -c 'simple-failover user' gone");
        assertThat(a.sfo.expect(2, add.formatted("gone")).out()).contains("--uid 70000");
        cluster.awaitReady(a);
        b.sfo.must("move demo --to b");
        assertThat(b.sfo.expect(2, add.formatted("gone --group staff2")).out()).contains("--uid 70000");
        cluster.awaitReady(b);
        b.sfo.must("undo demo");

        a.sfo.must(add.formatted("sam --group finance"));
        a.sfo.must(add.formatted("old --group finance"));
        until("b has the accounts", () -> b.sh("getent group finance || true").contains("sam,old"));
        b.stopAgent();
        a.sfo.must(add.formatted("brief"));
        for (String user : List.of("sam", "old", "brief")) {
            a.sfo.must("user remove demo " + user + " -y");
        }
        assertThat(a.sh("id -Gn sam; id -Gn old")).isEqualTo("sam\nold family\n");
        b.start();
        until("b has caught up", () -> b.sh("id -Gn sam").equals("sam\n"));
        cluster.awaitReady(a);

        cluster.failOverTo(b);
        for (String user : List.of("sam", "Sam", "old", "brief", "brief --dry-run")) {
            assertThat(b.sfo.expect(2, add.formatted(user)).out()).containsAnyOf("removed user", "in more than case");
        }
        assertThat(b.sfo.must(add.formatted("tom")).text()).contains("ID 70004");
        b.sfo.must(add.formatted("sam --uid 70001"));
        assertThat(b.sh("id sam")).isEqualTo("uid=70001(sam) gid=70001(sam) groups=70001(sam)\n");
    }

    @Test
    void theNfsServerForgetsAUsersFormerGroups() {
        a.sfo.must("user add demo alice --group staff2 --no-password");
        a.sh("cd " + TANK + "; install -d -m 755 team; echo hello | install -m 640 -g staff2 /dev/stdin team/file");
        a.sfo.must("share create demo team --nfs --path team --client 10.77.0.0/24 --option Manage_Gids=true");
        StockClients clients = StockClients.of(cluster);
        String file = "file?uid=70000&gid=70000";
        assertThat(clients.nfsRead("team", file)).isEqualTo("hello\n");
        a.sfo.must("user set demo alice --remove-group staff2");
        assertThat(clients.nfsRead("team", file)).doesNotContain("hello");
        a.sfo.must("user set demo alice --group staff2");
        assertThat(clients.nfsRead("team", file)).isEqualTo("hello\n");
        a.sfo.must("user remove demo alice -y");
        assertThat(clients.nfsRead("team", file)).doesNotContain("hello");
    }

    @Test
    void importsTheExportsAndAUserOfAnotherServer() throws Exception {
        partialImportIsCountedAndCanBeCompleted();
        createdDirectoryIsWritableForGuests();
        importedUserKeepsItsSid();
    }

    private void partialImportIsCountedAndCanBeCompleted() throws IOException {
        writeLetter(a, "one");
        Path file = Files.writeString(cluster.folder().resolve("exports"), "/old/one *(rw)\n/old/two/deep *(rw)\n");
        String command = "share import demo " + file + " --root /old=tank -y";
        Reply strict = a.sfo.expect(3, command + " --strict");
        assertThat(strict.text()).contains("1 of 2");
        assertThat(strict.json().at("/body/missingDirectories/0").asText()).isEqualTo("tank:two/deep");
        a.sfo.must(command + " --strict --create-directories --dry-run");
        assertThat(a.sh("ls " + TANK)).doesNotContain("two");
        assertThat(a.sfo.must(command).text()).contains("1 of 2");

        int removed = highestExportId();
        a.sfo.must("share destroy demo one -y");
        Reply complete = a.sfo.must(command + " --strict --create-directories");
        assertThat(complete.json().at("/body/imported").asInt()).isEqualTo(2);
        assertThat(a.sh("ls " + TANK + "/two")).isEqualTo("deep\n");
        assertThat(highestExportId()).isEqualTo(removed + 2);
    }

    private void createdDirectoryIsWritableForGuests() {
        a.sfo.must("share create demo fresh --smb --guest --path fresh --create-directories");
        StockClients.of(cluster).smb("fresh", "put /etc/hosts letter");
        a.sh("rm " + TANK + "/fresh/letter");
        assertThat(a.sfo.must("check demo").codes()).doesNotContain("SHARE-UNWRITABLE");
        a.sh("chmod 755 " + TANK + "/fresh");
        assertThat(a.sfo.must("check demo").codes()).contains("SHARE-UNWRITABLE");
        a.sfo.must("share destroy demo fresh -y");
    }

    private void importedUserKeepsItsSid() {
        a.sh("useradd -u 4001 old; " + ADD_TO_OLD_PASSDB + " -U 1234");
        String command = "user add demo old --passdb /run/old.tdb --server-sid S-1-5-21-11-22-33";
        a.sfo.must(command);
        a.sfo.must("share create demo team --smb");
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertThat(client().sh("rpcclient -s /dev/null -U old%old -c 'lookupnames old' " + ADDRESS))
                .contains("S-1-5-21-11-22-33-1234");
    }

    private void assertRefused(String command, String message) {
        assertThat(a.sfo.expect(3, command).out()).contains(message);
    }

    private int highestExportId() {
        List<JsonNode> ids = a.sfo.must("share list demo").json().findValues("id");
        return ids.stream().mapToInt(JsonNode::asInt).max().orElseThrow();
    }

    private static String ids(Node node) {
        return node.sh("id alice 2>&1 || true; id old 2>&1 || true");
    }

    private static String password(Node node, String text) {
        node.sh("umask 077; echo '" + text + "' >/run/password");
        return "/run/password";
    }

    private String smbError(String user, String command) {
        return StockClients.of(cluster).smbError("team", command, "-U", user);
    }
}
