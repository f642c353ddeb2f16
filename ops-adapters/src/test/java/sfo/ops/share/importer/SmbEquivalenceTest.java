package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.share.Golden;
import sfo.ops.share.ServerHost;
import sfo.ops.share.smb.InstalledModules;
import sfo.ops.share.smb.SmbConf;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.control.Import;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.LongTest;

/**
 * Compares plain Samba, running with the original smb.conf, with the adapter serving the shares imported from that
 * file. Every user must get the same answers from both servers.
 */
@LongTest
class SmbEquivalenceTest extends Sandbox {
    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "smbpasswd", "testparm");

    private static final List<String> USERS = List.of("daemon%secret", "bin%secret", "%");
    private static final List<String> DIRECTORIES =
            List.of("one", "two", "it's #1; 50% $off", "homes/daemon", "homes/bin");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            debian | 5 | homes/daemon/made daemon
            nas | 3 | one/.recycle/daemon/file
            container | 3 | one/made sys
            """)
    void clientsNoticeNothing(String file, int count, String evidence) throws Exception {
        assumeTrue(InstalledModules.lacks().isEmpty(), "needs samba-vfs-modules");
        String text = Golden.read("importer/typical/" + file + ".conf");
        List<Share> shares = new ArrayList<>();
        for (Import.Found found : Imported.of(dir, text).shares()) {
            shares.add(Samples.imported(
                    found, found.name(), shares.size() + 1, found.path().substring("/old/".length())));
        }
        assertThat(shares).hasSize(count);

        Path root = populate("old");
        servePlain(text.replace("/old/", root + "/"));
        List<String> original = observe(shares, root);
        host.killServers();
        host.shut();

        root = populate("new");
        new SmbServerAdapter(EXEC, host.servers("agent"))
                .apply(new SmbServer(host.group, shares, Map.of("tank", root.toString()), host.state()), call());
        host.verify(shares);
        assertThat(observe(shares, root)).containsExactlyElementsOf(original);
        assertThat(String.join("\n", original)).contains(evidence, "the content", "NT_STATUS_ACCESS_DENIED");
    }

    private Path populate(String name) throws IOException {
        Path root = dir.resolve(name);
        for (String each : DIRECTORIES) {
            Path directory = Files.createDirectories(root.resolve(each));
            ServerHost.forEveryone(directory);
            ServerHost.forEveryone(Files.writeString(directory.resolve("file"), "the content of " + each));
        }
        return root;
    }

    /**
     * Starts plain Samba with the given configuration, adding only the paths of the server's own directories. The
     * adapter later uses the same user database.
     */
    private void servePlain(String text) throws Exception {
        SmbConf.makeState(Path.of(host.state()));
        StringBuilder own = new StringBuilder("[global]\nload printers = no\nlog file = " + dir + "/log\n");
        for (String key : List.of(
                "private dir",
                "state directory",
                "lock directory",
                "cache directory",
                "pid directory",
                "ncalrpc dir")) {
            own.append(key + " = " + Files.createDirectories(Path.of(host.state(), key.substring(0, key.indexOf(' '))))
                    + "\n");
        }
        own.append("netbios name = " + host.group + "\n");
        host.servePlainSmb(own + text, "daemon", "bin");
    }

    /** Each share's responses to each user, followed by the resulting files with their owners and modes. */
    private List<String> observe(List<Share> shares, Path root) throws Exception {
        host.open();
        Path local = Files.writeString(dir.resolve("local"), "uploaded");
        String commands =
                "get file -; put LOCAL new; put LOCAL new:stream; get new:stream -; mkdir made; ls file; del file; put LOCAL file"
                        .replace("LOCAL", local.toString());
        List<String> seen = new ArrayList<>();
        List<String> names = new ArrayList<>(shares.stream().map(Share::name).toList());
        names.add("daemon");
        for (String name : names) {
            for (String user : USERS) {
                String answer = host.smb(name, user, commands)
                        .replaceAll(
                                "\\([\\d.a-z]+ \\w+/s(ec)?\\).*|\\d+ blocks .*|\\w{3} \\w{3} [ \\d]\\d \\d\\d:.*", "");
                seen.add(name + " as " + user + ": " + answer);
            }
        }
        host.client("smbclient", "-s", "/dev/null", "-g", "-U", USERS.get(0), "-L", ServerHost.ADDRESS)
                .out()
                .lines()
                .filter(line -> line.startsWith("Disk|"))
                .sorted()
                .forEach(seen::add);
        run("find", root, "-printf", "%P %u %g %m\\n").lines().sorted().forEach(seen::add);
        return seen;
    }
}
