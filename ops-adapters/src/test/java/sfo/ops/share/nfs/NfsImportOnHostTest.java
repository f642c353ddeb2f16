package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.share.ServerHost;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Tests that clients get the same answers from imported exports as from plain Ganesha with the original configuration
 * file.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@HostTest
@LongTest
class NfsImportOnHostTest extends Sandbox {
    private final ServerHost host =
            new ServerHost(this, "ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "nfs-cat", "nfs-cp", "setpriv");

    private final GroupServers servers = host.servers("run");

    @Test
    void clientRulesDefaultsAndIncludesMatchTheOriginal() throws Exception {
        NfsComparison both = new NfsComparison(host, dir, Path.of("/"), "one", "two", "three", "four");
        both.write(
                "defaults.conf",
                "Export_Defaults { Squash = AllAnonymous; Anonymous_uid = 0x4d2; Access_Type = RO; }\n");
        Map<String, String> answers =
                compare(both, """
                %include defaults.conf
                EXPORT {
                    Export_Id = 1; Path = OLD/one; Pseudo = /export/one; FSAL { Name = VFS; }
                    CLIENT { Clients = 10.98.7.2; Access_Type = None; }
                    CLIENT { Clients = 10.98.7.0/25; Access_Type = RW; Squash = RootSquash; PrivilegedPort = yes; }
                    CLIENT { Clients = 10.98.7.1; Access_Type = RW; Squash = None; }
                }
                EXPORT {
                    Export_Id = 2; Path = OLD/two; Pseudo = /two; Access_Type = None; FSAL { Name = VFS; }
                    CLIENT { Clients = 10.98.7.1; Access_Type = RW; Protocols = NFSv4; Squash = NoIdSquash; }
                    CLIENT { Clients = 10.98.7.1?0; Access_Type = RW; Protocols = V3; Anonymous_gid = 0100; }
                    CLIENT { Clients = 10.98.*; SecType = krb5p; Access_Type = RW; }
                }
                EXPORT { Export_Id = 3; Path = OLD/three; Access_Type = RW; FSAL { Name = VFS; } }
                EXPORT { Export_Id = 4; Path = OLD/three; Pseudo = /again; FSAL { Name = VFS; } }
                """, "OLD/one", "/export/one", "OLD/two", "/two", "OLD/three", "/again");
        assertThat(answers)
                .containsEntry("10.98.7.1 root v3 OLD/one", "one 1234:4294967294")
                .containsEntry("10.98.7.1 user v4 /export/one", "one 1000:1000")
                .containsEntry("10.98.7.1 port v3 OLD/one", "denied")
                .containsEntry("10.98.7.2 root v3 OLD/one", "denied")
                .containsEntry("10.98.7.130 root v4 /export/one", "one ro")
                .containsEntry("10.98.7.1 root v4 /two", "two 0:0")
                .containsEntry("10.98.7.130 user v3 OLD/two", "two 1234:64");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRootExportAndNestedExportsMatchTheOriginal(boolean byPseudo) throws Exception {
        NfsComparison both = new NfsComparison(host, dir, Path.of("/"), "top", "top/my files");
        Map<String, String> answers =
                compare(both, """
                NFS_CORE_PARAM { mount_path_pseudo = %s; }
                EXPORT { Export_Id = 2; Path = "OLD/top/my files"; Pseudo = "/my files"; Access_Type = RW; FSAL { Name = VFS; } }
                EXPORT { Export_Id = 1; Path = OLD/top; Pseudo = /; Access_Type = RO; FSAL { Name = VFS; } }
                """.formatted(byPseudo), "/", "/my files", "OLD/top", "OLD/top/my files");
        assertThat(answers)
                .containsEntry("10.98.7.1 user v4 /", "top ro")
                .containsEntry("10.98.7.1 user v4 /my files", "top/my files 1000:1000")
                .containsEntry("10.98.7.1 user v3 OLD/top", byPseudo ? "denied" : "top ro");
    }

    @Test
    void anNfsV4OnlyServerMatchesTheOriginal() throws Exception {
        NfsComparison both = new NfsComparison(host, dir, Path.of("/"), "top");
        Map<String, String> answers = compare(both, """
                NFS_Core_Param { NFS_Protocols = 4; }
                EXPORT {
                    Export_Id = 0; Path = OLD/top; Pseudo = /; Protocols = 4; SecType = "sys"; FSAL { Name = VFS; }
                    CLIENT { Clients = 10.98.7.0/25; Access_Type = RW; Squash = no_root_squash; }
                }
                """, "/", "OLD/top");
        assertThat(answers)
                .containsEntry("10.98.7.1 root v4 /", "top 0:0")
                .containsEntry("10.98.7.130 root v4 /", "denied");
    }

    @Test
    void anOuterExportThatIsAddedLaterDoesNotHideTheInnerOne() throws Exception {
        NfsComparison both = new NfsComparison(host, dir, Path.of("/"), "top", "top/in");
        NfsServerAdapter adapter = new NfsServerAdapter(EXEC, servers);
        NfsServer inner = both.imported(both.write("exports", "OLD/top/in *(ro)\n"), false);
        adapter.apply(inner, call());
        NfsServer nested = both.imported(both.write("exports", "OLD/top/in *(ro)\nOLD/top *(rw)\n"), false);
        assertThat(both.answersOf(adapter, nested, "OLD/top/in"))
                .containsEntry("10.98.7.1 user v4 OLD/top/in", "top/in ro");
    }

    @Test
    void aChangedMountPathTakesEffect() throws Exception {
        NfsComparison both = new NfsComparison(host, dir, Path.of("/"), "top", "top/in");
        NfsServerAdapter adapter = new NfsServerAdapter(EXEC, servers);
        adapter.apply(both.imported(both.write("exports", "OLD/top/in *(ro)\nOLD/top *(rw)\n"), false), call());
        NfsServer moved = both.imported(both.write("exports", "OLD/top/in *(ro)\nOLD/top *(rw,fsid=0)\n"), false);
        assertThat(both.answersOf(adapter, moved, "/in", "OLD/top/in"))
                .containsEntry("10.98.7.1 user v4 /in", "top/in ro")
                .containsEntry("10.98.7.1 user v3 OLD/top/in", "top/in ro")
                .containsEntry("10.98.7.1 user v4 OLD/top/in", "denied");
    }

    private Map<String, String> compare(NfsComparison both, String config, String... paths) throws Exception {
        Path file = both.write(
                "ganesha.conf",
                config + "NFSv4 { Graceless = true; Only_Numeric_Owners = true; RecoveryRoot = \""
                        + dir.resolve("recovery") + "\"; }\n");
        GroupServers.Server plain = servers.server(host.group, "plain");
        String start = "rpcbind && exec ganesha.nfsd -F -f \"$0\" -p /run/ganesha.pid -L STDOUT";
        servers.start(plain, List.of("sh", "-c", start, file.toString()), List.of(dir), call());
        servers.awaitListening(plain, 2049, call());
        until(() -> RunFiles.read(plain.file("output.log")).contains("NFS SERVER INITIALIZED"));
        Map<String, String> original = both.answers(paths);
        servers.stop(plain, Duration.ZERO, call());
        Map<String, String> imported =
                both.answersOf(new NfsServerAdapter(EXEC, servers), both.imported(file, false), paths);
        assertThat(NfsComparison.differences(original, imported)).isEmpty();
        return original;
    }
}
