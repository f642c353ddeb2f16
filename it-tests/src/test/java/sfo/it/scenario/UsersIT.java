package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.it.harness.Reply;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** Users, imports and export IDs of a real pair. Each appliance has its own /etc, as real ones do. */
@LongTest
class UsersIT extends AdminScenario {
    @Override
    void beforeTheyStart() throws IOException {
        lab.separateEtc();
    }

    @Test
    void usersHaveTheSameIdsAndPasswordsAfterAFailover() throws Exception {
        shell("a", "groupadd -g 4500 family; useradd -u 4001 -G family old");
        shell("b", "useradd -u 4002 other");
        expect(0, "a", "user add demo alice --group staff2 --password " + password("first 8c1f0"));
        shell(
                "a",
                "mkdir -p /var/lib/samba/private; printf 'old\\nold\\n' | pdbedit -s /dev/null -b tdbsam:/run/old.tdb -a -t -u old");
        assertThat(expect(3, "a", "user add demo absent --passdb /run/old.tdb").text())
                .contains("has no user absent");
        assertThat(expect(3, "a", "user add demo old --passdb /etc/passwd").text())
                .contains("expected a Samba user database");
        expect(0, "a", "user add demo old --passdb /run/old.tdb");
        assertThat(expect(3, "a", "user add demo thief --uid 4002 --no-password")
                        .out())
                .contains("belongs to other");
        assertThat(expect(2, "b", "user passwd demo nobody2 --password " + password("x"))
                        .codes())
                .containsExactly("NOT-FOUND");
        until("b has the accounts", () -> ids("b").equals(ids("a")));
        assertThat(ids("b")).contains("uid=70000(alice)", "70001(staff2)", "uid=4001(old)", "4500(family)");

        shell("a", "install -d -m 770 -g staff2 " + TANK + "/team");
        expect(0, "a", "share create demo team --smb --path team");
        expect(0, "a", "user passwd demo alice --password " + password("second"));
        assertThat(smb("alice%first 8c1f0", "ls")).contains("LOGON_FAILURE");
        assertThat(smb("alice%second", "mkdir hers")).isEmpty();
        assertThat(smb("old%old", "mkdir his")).contains("ACCESS_DENIED");
        assertThat(check("b")).noneMatch(code -> code.startsWith("ACCOUNT"));

        shell("a", "sync -f " + TANK);
        fail("a", "b");
        mustFailover();
        assertThat(smb("alice%second", "mkdir hers/more")).isEmpty();
        assertThat(shell("b", "stat -c %U " + TANK + "/team/hers")).isEqualTo("alice\n");
        expect(0, "b", "user set demo old --group staff2 --remove-group family");
        assertThat(smb("old%old", "mkdir his")).isEmpty();
        expect(0, "b", "user remove demo alice");
        assertThat(smb("alice%second", "ls")).containsAnyOf("LOGON_FAILURE", "ACCESS_DENIED");
        assertThat(expect(0, "b", "user list demo").json().findValuesAsText("name"))
                .containsOnly("old");

        lab.powerOn("a");
        until("a has caught up", () -> ids("a").equals(ids("b")));
        assertThat(ids("a")).doesNotContain("family");
        assertThat(filesWith("first 8c1f0")).isEmpty();
    }

    @Test
    void aPartialImportIsCountedAndCanBeCompleted() throws Exception {
        writeLetter("a", "one");
        Path file = Files.writeString(lab.folder().resolve("exports"), "/old/one *(rw)\n/old/two/deep *(rw)\n");
        String command = "share import demo " + file + " --root /old=tank";
        Reply strict = expect(3, "a", command + " --strict");
        assertThat(strict.text()).contains("1 of 2");
        assertThat(strict.json().at("/body/missingDirectories/0").asText()).isEqualTo("tank:two/deep");
        expect(0, "a", command + " --strict --create-directories --dry-run");
        assertThat(shell("a", "ls " + TANK)).doesNotContain("two");

        assertThat(expect(0, "a", command).text()).contains("1 of 2");
        int removed = highestId();
        expect(0, "a", "share destroy demo one");
        assertThat(expect(0, "a", command + " --strict --create-directories")
                        .json()
                        .at("/body/imported")
                        .asInt())
                .isEqualTo(2);
        assertThat(shell("a", "ls " + TANK + "/two")).isEqualTo("deep\n");
        assertThat(highestId()).isEqualTo(removed + 2);

        expect(0, "a", "share create demo fresh --smb --guest --path fresh --create-directories");
        shell("a", "setpriv --reuid 65534 --regid 65534 --clear-groups test -w " + TANK + "/fresh");
        assertThat(expect(0, "a", "check demo").codes()).doesNotContain("SHARE-UNWRITABLE");
        shell("a", "chmod 755 " + TANK + "/fresh");
        assertThat(expect(0, "a", "check demo").codes()).contains("SHARE-UNWRITABLE");
    }

    @Test
    void aUserWhoMovesInKeepsItsSid() throws Exception {
        shell("a", "useradd -u 4001 old; mkdir -p /var/lib/samba/private");
        shell("a", "printf 'old\\nold\\n' | pdbedit -s /dev/null -b tdbsam:/run/old.tdb -a -t -u old -U 1234");
        String command = "user add demo old --passdb /run/old.tdb --server-sid S-1-5-21-11-22-33";
        assertThat(expect(3, "a", command).text()).contains("has another SID");
        expect(0, "a", "share destroy demo s");
        expect(0, "a", command);
        expect(0, "a", "share create demo team --smb");
        sfo.await("b", "b knows the share", LIMIT, status -> status.toString().contains("team"));
        fail("a", "b");
        mustFailover();
        List<String> lookup =
                List.of("rpcclient", "-s", "/dev/null", "-U", "old%old", Lab.ADDRESS, "-c", "lookupnames old");
        assertThat(exec.need(Call.within(LIMIT), lab.atClient(lookup), "")).contains("S-1-5-21-11-22-33-1234");
    }

    private int highestId() throws IOException {
        return expect(0, "a", "share list demo").json().findValues("id").stream()
                .mapToInt(JsonNode::asInt)
                .max()
                .orElseThrow();
    }

    private String ids(String appliance) throws Exception {
        return shell(appliance, "id alice 2>&1 || true; id old 2>&1 || true");
    }

    private String password(String text) throws Exception {
        shell("a", "umask 077; echo '" + text + "' >/run/password");
        shell("b", "umask 077; echo '" + text + "' >/run/password");
        return "/run/password";
    }

    /** The error that the server returned; empty on success. */
    private String smb(String user, String command) throws Exception {
        List<String> argv =
                List.of("smbclient", "-s", "/dev/null", "-U", user, "//" + Lab.ADDRESS + "/team", "-c", command);
        Exec.Output output = exec.run(Call.within(LIMIT), lab.atClient(argv), "");
        String text = output.out() + output.err();
        return output.ok() && !text.contains("NT_STATUS") ? "" : text;
    }
}
