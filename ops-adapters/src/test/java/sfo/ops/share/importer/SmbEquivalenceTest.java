package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.server.GroupServers;
import sfo.ops.share.AnsweringSharesAdapter;
import sfo.ops.share.Golden;
import sfo.ops.share.GroupHostLab;
import sfo.ops.share.smb.InstalledModules;
import sfo.ops.share.smb.SmbConf;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.control.Import;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.LongTest;

/** Plain Samba serves a file and the adapter serves its import. Every user must get the same answers from both. */
@LongTest
@ResourceLock("group hosts")
class SmbEquivalenceTest {
    private static final List<String> USERS = List.of("daemon%secret", "bin%secret", "%");
    private static final List<String> DIRECTORIES =
            List.of("one", "two", "it's #1; 50% $off", "homes/daemon", "homes/bin");

    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            debian | 5 | homes/daemon/made daemon
            nas | 3 | one/.recycle/daemon/file
            container | 3 | one/made sys
            """)
    void clientsNoticeNothing(String file, int count, String evidence) throws Exception {
        GroupHostLab.assumeHost("smbd", "smbclient", "smbpasswd", "testparm");
        assumeTrue(InstalledModules.lacks().isEmpty(), "needs samba-vfs-modules");
        GroupHostLab.forEveryone(dir);
        String text = Golden.read("importer/typical/" + file + ".conf");
        List<Share> shares = new ArrayList<>();
        for (Import.Found found : Imported.of(dir, text).shares()) {
            shares.add(new Share(
                    found.name(),
                    found.protocol(),
                    "tank",
                    found.path().substring("/old/".length()),
                    found.readOnly(),
                    found.guest(),
                    found.clients(),
                    shares.size() + 1,
                    found.options()));
        }
        assertThat(shares).hasSize(count);

        List<String> original;
        try (GroupHostLab lab = new GroupHostLab("same")) {
            Path root = populate("old");
            servePlain(lab, text.replace("/old/", root + "/"));
            original = observe(lab, shares, root);
        }
        try (GroupHostLab lab = new GroupHostLab("same")) {
            Path root = populate("new");
            new SmbServerAdapter(lab.exec, new GroupServers(lab.exec, dir.resolve("agent")))
                    .apply(
                            new SmbServer(lab.group, shares, GroupHostLab.mounts(root), dir.toString()),
                            GroupHostLab.call(20));
            new AnsweringSharesAdapter(lab.exec)
                    .apply(new AnsweringShares(lab.group, shares, GroupHostLab.ADDRESS), GroupHostLab.call(20));
            assertThat(observe(lab, shares, root)).containsExactlyElementsOf(original);
        }
        assertThat(String.join("\n", original)).contains(evidence, "the content", "NT_STATUS_ACCESS_DENIED");
    }

    private Path populate(String name) throws IOException {
        Path root = dir.resolve(name);
        for (String each : DIRECTORIES) {
            Path directory = Files.createDirectories(root.resolve(each));
            GroupHostLab.forEveryone(directory);
            GroupHostLab.forEveryone(Files.writeString(directory.resolve("file"), "the content of " + each));
        }
        return root;
    }

    /** Only the server's own directories are added to the file. The adapter later uses the same user database. */
    private void servePlain(GroupHostLab lab, String text) throws Exception {
        SmbConf.makeState(dir);
        StringBuilder own = new StringBuilder("[global]\nload printers = no\nlog file = " + dir + "/log\n");
        for (String key : List.of(
                "private dir",
                "state directory",
                "lock directory",
                "cache directory",
                "pid directory",
                "ncalrpc dir")) {
            own.append(key + " = " + Files.createDirectories(dir.resolve(key.substring(0, key.indexOf(' ')))) + "\n");
        }
        own.append("netbios name = " + lab.group + "\n");
        String conf = Files.writeString(dir.resolve("smb.conf"), own + text).toString();
        for (String user : List.of("daemon", "bin")) {
            lab.exec.need(
                    GroupHostLab.call(20), List.of("smbpasswd", "-c", conf, "-s", "-a", user), "secret\nsecret\n");
        }
        String namespace = "--net=/run/netns/sfo-" + lab.group;
        lab.exec.daemon(List.of("nsenter", namespace, "smbd", "-D", "-s", conf), Map.of(), dir.resolve("out"));
        await().atMost(Duration.ofSeconds(30))
                .until(() -> lab.exec
                        .need(GroupHostLab.call(5), "nsenter", namespace, "ss", "-4ltn")
                        .contains(":445"));
    }

    /** What each user is told by each share, then the files that result, with their owners and modes. */
    private List<String> observe(GroupHostLab lab, List<Share> shares, Path root) throws Exception {
        lab.open();
        Path local = Files.writeString(dir.resolve("local"), "uploaded");
        String commands =
                "get file -; put LOCAL new; put LOCAL new:stream; get new:stream -; mkdir made; ls file; del file; put LOCAL file"
                        .replace("LOCAL", local.toString());
        List<String> seen = new ArrayList<>();
        List<String> names = new ArrayList<>(shares.stream().map(Share::name).toList());
        names.add("daemon");
        for (String name : names) {
            for (String user : USERS) {
                String answer = lab.smb(name, user, commands)
                        .replaceAll(
                                "\\([\\d.a-z]+ \\w+/s(ec)?\\).*|\\d+ blocks .*|\\w{3} \\w{3} [ \\d]\\d \\d\\d:.*", "");
                seen.add(name + " as " + user + ": " + answer);
            }
        }
        lab.client("smbclient", "-s", "/dev/null", "-g", "-U", USERS.get(0), "-L", GroupHostLab.ADDRESS)
                .out()
                .lines()
                .filter(line -> line.startsWith("Disk|"))
                .sorted()
                .forEach(seen::add);
        lab.exec
                .need(GroupHostLab.call(10), "find", root.toString(), "-printf", "%P %u %g %m\\n")
                .lines()
                .sorted()
                .forEach(seen::add);
        return seen;
    }
}
