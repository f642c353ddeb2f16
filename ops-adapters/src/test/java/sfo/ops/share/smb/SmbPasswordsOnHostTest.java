package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

/** Changes users while Samba runs. smbclient never reconnects, so the tests notice every dropped connection. */
@HostTest
class SmbPasswordsOnHostTest extends Sandbox {
    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "smbstatus");
    private final SmbPasswords passwords = new SmbPasswords(EXEC, host.servers("a"));
    private final Path state = Path.of(host.state());
    private final Path conf = host.servers("a").server(host.group, "smb").file("smb.conf");

    @BeforeEach
    void serve() throws Exception {
        host.createFiles();
        host.open();
        Share share = new Share("one", Share.Protocol.SMB, "tank", "one", false, false, List.of(), 1, Map.of());
        new SmbServerAdapter(EXEC, host.servers("a")).apply(host.smbServer(share), call());
    }

    private ServerHost.Session logIn(String user, String password) throws Exception {
        ServerHost.Session session = host.openShare("one", user + "%" + password);
        atEnd(session::close);
        assertThat(session.ask("ls hello")).contains(" hello ");
        return session;
    }

    private void set(String user, String password) throws Exception {
        passwords.set(host.group, state, user, password, call());
    }

    /** Another server's database, in which the user has the password "copied". */
    private Path databaseWith(String user, int rid) {
        sh("printf 'copied\\ncopied\\n' | pdbedit -s $0 -b tdbsam:$PWD/other.tdb -a -t -u $1 -U $2", conf, user, rid);
        return dir.resolve("other.tdb");
    }

    @Test
    void aChangeOfPasswordOrGroupsEndsOnlyThatUsersSessions() throws Exception {
        set("bin", "first");
        set("daemon", "first");
        ServerHost.Session other = logIn("bin", "first");

        ServerHost.Session session = logIn("daemon", "first");
        set("daemon", "second");
        assertThat(session.ask("ls hello")).contains("NT_STATUS_CONNECTION_");

        session = logIn("daemon", "second");
        passwords.copy(databaseWith("daemon", 1234), false, host.group, state, "daemon", call());
        assertThat(session.ask("ls hello")).contains("NT_STATUS_CONNECTION_");

        for (boolean joined : List.of(true, false)) {
            session = logIn("daemon", "copied");
            new SmbClients(EXEC, host.servers("a"))
                    .apply(Set.of(new SmbClients.Membership("daemon", "staff", joined)), call());
            assertThat(session.ask("ls hello")).contains("NT_STATUS_CONNECTION_");
        }
        assertThat(other.ask("ls hello")).contains(" hello ");
    }

    @Test
    void aNewUserDoesNotGetTheSidOfARemovedOne() throws Exception {
        Path other = databaseWith("daemon", 1000);
        passwords.copy(other, true, host.group, state, "daemon", call());
        String sid = sidOf("daemon");
        passwords.remove(host.group, state, "daemon", call());
        set("bin", "secret");
        assertThat(sidOf("bin")).isNotEqualTo(sid);
    }

    @Test
    void aChangeFlushesTheDatabaseButNotTheClientsFiles() throws Exception {
        List<List<String>> commands = new ArrayList<>();
        Exec recording = new Exec(argv -> {
            commands.add(argv);
            return argv;
        });
        SmbPasswords recorded = new SmbPasswords(recording, host.servers("a"));
        recorded.set(host.group, state, "bin", "first", call());
        recorded.copy(databaseWith("daemon", 1234), true, host.group, state, "daemon", call());
        recorded.remove(host.group, state, "bin", call());

        assertThat(commands)
                .filteredOn(argv -> argv.getFirst().equals("sync"))
                .hasSize(3)
                .allSatisfy(argv -> assertThat(argv)
                        .contains(state + "/private/passdb.tdb", state + "/private")
                        .doesNotContain("--file-system"));
    }

    @Test
    void stagedPasswordsWaitForAllOfTheirUsersAndReplaceNone() throws Exception {
        GroupUser daemon = new GroupUser("daemon", 1, "daemon", Map.of("daemon", 1L), List.of());
        GroupUser bin = new GroupUser("bin", 2, "bin", Map.of("bin", 2L), List.of());
        Map<GroupUser, String> staged = Map.of(daemon, "staged", bin, "Grüße \uD83D\uDD11");
        passwords.stage(host.group, state, staged, call());
        passwords.settle(host.group, state, List.of(daemon), call());
        assertThat(passwords.users(host.group, state, call())).isEmpty();
        assertThatThrownBy(() -> passwords.stage(host.group, state, staged, call()))
                .hasMessageContaining("another import");

        set("daemon", "own");
        passwords.settle(host.group, state, List.of(daemon, bin), call());
        logIn("daemon", "own");
        logIn("bin", "Grüße \uD83D\uDD11");

        String sid = sidOf("bin");
        passwords.remove(host.group, state, "bin", call());
        set("bin", "returned");
        assertThat(sidOf("bin")).isEqualTo(sid);
    }

    private String sidOf(String user) {
        return sh("pdbedit -s $0 -Lv -u $1 | grep '^User SID:'", conf, user);
    }

    @Test
    void aUserWhoReturnsWithAnotherSidCanChangeItsFiles() throws Exception {
        sh("printf 'first\\nfirst\\n' | smbpasswd -c $0 -s -a daemon", conf);
        String put = "put " + Files.writeString(dir.resolve("local"), "text") + " file";
        assertThat(host.smb("one", "daemon%first", put + "; " + put)).doesNotContain("NT_STATUS");
        passwords.remove(host.group, state, "daemon", call());
        set("daemon", " two words ");
        assertThat(host.smb("one", "daemon% two words ", put)).doesNotContain("NT_STATUS");
    }
}
