package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** Tests the home folders and recycle bins of two users, with smbclient. */
@HostTest
class UserFoldersOnHostTest extends Sandbox {
    private static final List<String> USERS = List.of("daemon", "bin");

    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "setpriv");
    private final GroupServers servers = host.servers("a");

    private boolean guests;

    @BeforeEach
    void open() {
        assumeTrue(InstalledModules.lacks().isEmpty(), "needs samba-vfs-modules");
        host.open();
        inVolume("mkdir -m 777 docs; mkdir -m 755 homes; echo salaries >../local");
    }

    /** @param options separated by semicolons */
    private void serve(String name, String path, String options) throws Exception {
        Map<String, String> all = Stream.of(options.split("; "))
                .map(option -> option.split("=", 2))
                .collect(Collectors.toMap(option -> option[0], option -> option[1]));
        SmbServer server =
                host.smbServer(new Share(name, Share.Protocol.SMB, "tank", path, false, guests, List.of(), 1, all));
        new SmbServerAdapter(EXEC, servers).apply(server, call());
        for (String user : USERS) {
            new SmbPasswords(EXEC, servers).set(host.group, Path.of(server.state()), user, "secret", call());
        }
    }

    private String inVolume(String script) {
        return sh("cd $0; " + script, host.volume).strip();
    }

    private String as(String user, String share, String commands) {
        return host.smb(share, user + "%secret", commands);
    }

    private void writeAndDelete(String user, String share, String file) {
        assertThat(as(user, share, "put " + dir.resolve("local") + " " + file + "; del " + file))
                .doesNotContain("NT_STATUS");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            recycle=30                                                    | .recycle
            recycle=30; vfs objects=catia fruit streams_xattr acl_xattr   | .recycle
            vfs objects=recycle; recycle:repository=.recycle/%U           | .recycle
            vfs objects=recycle                                           | .recycle
            vfs objects=recycle; recycle:repository=./it's $old/%S/%u/    | it's $old/docs
            """)
    void eachUsersFilesAreKeptAndPrivate(String options, String bins) throws Exception {
        serve("docs", "docs", options);

        USERS.forEach(user -> writeAndDelete(user, "docs", "of-" + user));

        for (String user : USERS) {
            String get = "get \"" + bins + "/" + user + "/of-" + user + "\" -";
            assertThat(USERS)
                    .filteredOn(reader -> as(reader, "docs", get).contains("salaries"))
                    .containsExactly(user);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "install -d -o daemon -m 700 .recycle; echo old >.recycle/f",
                "install -d -o daemon -m 777 .recycle; echo old >.recycle/f",
                "mkdir .recycle; install -d -o daemon -m 777 .recycle/bin; echo old >.recycle/bin/f",
                "mkdir -m 700 ../private; echo old >../private/f; ln -s ../private .recycle"
            })
    void aBinThatSomebodyElseHasMadeIsSetAsideUnchanged(String setUp) throws Exception {
        inVolume("cd docs; " + setUp);
        String folderOfFile = "stat -c '%U %a' \"$(dirname \"$(find . -name f)\")\"";
        String before = inVolume(folderOfFile);
        serve("docs", "docs", "vfs objects=recycle; recycle:repository=.recycle/%U");

        writeAndDelete("bin", "docs", "offer");

        assertThat(inVolume("find . -name offer; stat -c '%U %a' docs/.recycle docs/.recycle/bin")
                        .lines())
                .containsExactly("./docs/.recycle/bin/offer", "root 755", "bin 700");
        assertThat(inVolume(folderOfFile)).isEqualTo(before);
    }

    @Test
    void onlyFilesThatHaveBeenInABinLongEnoughExpire() throws Exception {
        serve("docs", "docs", "recycle=30");
        inVolume(
                "cd docs; mkdir -m 777 sub; echo x >sub/ancient; chmod 666 sub/ancient; touch -d 2001-01-01 sub/ancient; echo x >kept");
        assertThat(as("bin", "docs", "del sub/ancient")).doesNotContain("NT_STATUS");
        inVolume("ln -s ../.. docs/.recycle/bin/link");
        // The pipe stays open until the deletion in the background has ended.
        String expire = "unshare -m sh -c 'mount -t tmpfs run /run; sh $0 bin daemon docs .recycle daemon \"%s\"' "
                + servers.server(host.group, "smb").file(UserFolders.SCRIPT) + " | cat; find docs ! -type d";

        assertThat(inVolume(expire.formatted("30 days")).lines())
                .containsExactlyInAnyOrder("docs/kept", "docs/.recycle/bin/sub/ancient", "docs/.recycle/bin/link");
        assertThat(inVolume(expire.formatted("0 days"))).isEqualTo("docs/kept");
        assertThat(host.volume.resolve("docs/.recycle/bin")).isDirectory();
    }

    @Test
    void aHomeFolderIsCreatedAtTheFirstConnectionAndHasItsOwnBin() throws Exception {
        serve("homes", "homes/%u", "homes=yes; recycle=7; valid users=%S %D%w%S");

        assertThat(as("daemon", "bin", "ls")).contains("NT_STATUS_ACCESS_DENIED");
        assertThat(host.volume.resolve("homes")).isEmptyDirectory();
        USERS.forEach(user -> writeAndDelete(user, user, "f"));

        assertThat(inVolume("stat -c '%n %U %a' homes/*; find homes -name f").lines())
                .containsExactlyInAnyOrder(
                        "homes/bin bin 700",
                        "homes/daemon daemon 700",
                        "homes/bin/.recycle/bin/f",
                        "homes/daemon/.recycle/daemon/f");
        assertThat(inVolume("stat -c %U homes/bin/.recycle"))
                .as("the script, which also expires it, made the bin")
                .isEqualTo("root");
    }

    @Test
    void aShareWithoutTheOptionCreatesNoFolder() throws Exception {
        serve("backups", "homes/%U", "comment=by invitation");

        assertThat(as("bin", "backups", "ls")).contains("NT_STATUS_BAD_NETWORK_NAME");
        assertThat(host.volume.resolve("homes")).isEmptyDirectory();
    }

    @Test
    void aRunningServerGetsABinAndANewExpiry() throws Exception {
        serve("docs", "docs", "comment=none yet");
        serve("docs", "docs", "recycle=30");
        writeAndDelete("bin", "docs", "f");
        assertThat(host.volume.resolve("docs/.recycle/bin/f")).exists();

        var adapter = new SmbServerAdapter(EXEC, servers);
        SmbServer longer = host.smbServer(new Share(
                "docs", Share.Protocol.SMB, "tank", "docs", false, false, List.of(), 1, Map.of("recycle", "60")));
        assertThat(adapter.holds(longer, adapter.inspect(longer, call()))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"recycle=30", "vfs objects=recycle; recycle:repository=.recycle/%U"})
    void allGuestsShareOneBinBesideThoseOfTheUsers(String options) throws Exception {
        guests = true;
        serve("docs", "docs", options);

        writeAndDelete("bin", "docs", "one");
        writeAndDelete("visitor", "docs", "two");
        host.smb("docs", "%", "put " + dir.resolve("local") + " three; del three");

        assertThat(inVolume("cd docs/.recycle; find * -type f").lines())
                .containsExactlyInAnyOrder("bin/one", "nobody/two", "nobody/three");
    }

    @Test
    void aUserWhoseNameHasAnApostropheGetsAFolder() throws Exception {
        serve("docs", "docs", "recycle=30");
        Files.writeString(dir.resolve("passwd"), "o'brien:x:70001:70001::/:/bin/false\n");

        inVolume(
                "unshare -m sh -c 'mount -t tmpfs run /run; mount --bind ../passwd /etc/passwd; sh $0 home o_brien homes' "
                        + servers.server(host.group, "smb").file(UserFolders.SCRIPT));

        assertThat(inVolume("stat -c '%n %u %a' homes/*")).isEqualTo("homes/o_brien 70001 700");
    }
}
