package sfo.ops.selftest;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.exec.Bundled;
import sfo.ops.server.GroupServers;
import sfo.ops.server.Preload;
import sfo.ops.share.ServerHost;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.json.Json;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Runs the self-tests on the installed servers, with the real libraries and with libraries that lack a hook. */
@HostTest
class SelfTestsTest extends Sandbox {
    private final ServerHost host = new ServerHost(this, "smbd", "ganesha.nfsd", "tgtd", "mkfs.ext4", "gcc");
    private final Share share = Samples.smb("s", 1, "");

    private GroupDefinition group(String kind) {
        FailoverInterface address = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse(ServerHost.ADDRESS + "/24")),
                new MacChoice(MacChoice.Kind.NONE, Optional.empty()),
                List.of(),
                List.of(),
                Map.of());
        GroupDefinition group =
                new GroupDefinition(host.group, 1, "a", List.of("a", "b"), List.of(address), List.of(), List.of());
        return switch (kind) {
            case "smb" -> group.withShares(List.of(share));
            case "nfs" -> group.withShares(List.of(Samples.nfs("n", 2, "")));
            default -> group.withTargets(List.of(host.target("vm", 1, 1)));
        };
    }

    private SelfTests tests(Preload.Source source) {
        SelfTests tests = new SelfTests(EXEC, "a", dir.resolve("data"), dir.resolve("run"), source);
        atEnd(tests::close);
        return tests;
    }

    /** Builds a library in which a server cannot find one of the hooks. */
    private Preload.Source without(String library, String hook) throws Exception {
        Path sources = Path.of("src/main/c").toAbsolutePath();
        List<Path> files = library.equals("ganesha-recovery")
                ? List.of(
                        sources.resolve("nfs/ganesha.c"),
                        sources.resolve("nfs/recovery.c"),
                        sources.resolve("nfs/rpc.c"))
                : List.of(sources.resolve(library + ".c"));
        Path hidden = Files.writeString(dir.resolve("hidden"), "{ local: " + hook + "; " + hook + "64; };");
        Path built = dir.resolve("library");
        run(
                "gcc",
                "-w",
                "-U_FORTIFY_SOURCE",
                "-fPIC",
                "-shared",
                "-Wl,--version-script=" + hidden,
                "-o",
                built,
                files,
                library.equals("ganesha-recovery") ? List.of("-fvisibility=hidden") : List.of());
        return file -> file.equals(library + ".so") ? Files.readAllBytes(built) : Bundled.read(file);
    }

    private List<String> failures(String kind) throws Exception {
        return Json.read(Files.readString(dir.resolve("data/self-tests/" + kind + ".json")), Verdict.class)
                .failures();
    }

    @Test
    void theInstalledServersPassOnceAndLeaveNothingBehind() throws Exception {
        assertThat(tests(Bundled::read).testAll()).isEmpty();
        for (String kind : List.of("smb", "nfs", "iscsi")) {
            assertThat(failures(kind)).as(kind).isEmpty();
            assertThat(tests(Bundled::read).findings(group(kind), call(0))).isEmpty();
        }
        assertThat(dir.resolve("run/self-test")).doesNotExist();
        assertThat(attempt("pgrep", "-f", dir.resolve("run")).out()).isEmpty();

        // An update changes the size or the time of a file.
        sh("sed -i 's/libc.so.6\" *: *\"/&1/' data/self-tests/iscsi.json");
        SelfTests updated = tests(Bundled::read);
        assertThat(updated.findings(group("iscsi"), call(0)))
                .extracting(Reason::code)
                .containsExactly("SELF-TEST-PENDING");
        assertThat(updated.findings(group("iscsi"), call())).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "smb, sync-changes, posix_fallocate, extending a file",
        "nfs, ganesha-recovery, fsal_test_access, reopening a read-only file",
        "iscsi, batch-write-same, pthread_mutex_lock, completing a WRITE SAME"
    })
    void aMissingHookFailsTheTest(String kind, String library, String hook, String check) throws Exception {
        List<Reason> found = tests(without(library, hook)).findings(group(kind), call());
        assertThat(found).extracting(Reason::code).as("%s", found).containsExactly("SELF-TEST-FAILED");
        assertThat(failures(kind)).contains(check);
    }

    @LongTest
    @ParameterizedTest
    @CsvSource({
        "smb, sync-changes, pwrite, writing",
        "smb, sync-changes, ftruncate, shortening a file",
        "smb, sync-changes, fallocate, zeroing a range",
        "smb, sync-changes, fsetxattr, setting an extended attribute",
        "smb, sync-changes, copy_file_range, copying on the server",
        "smb, sync-changes, linkat, linking",
        "smb, sync-changes, unlinkat, deleting a file",
        "smb, sync-changes, sendmsg, renaming",
        "smb, guard-shares, openat, refusing to create a LUN",
        "smb, guard-shares, is_visible_fsp, hiding the LUNs",
        "smb, guard-shares, smbd_check_access_rights_fsp, refusing a closed version",
        "smb, guard-shares, mkdirat, refusing to create a directory",
        "smb, guard-shares, linkat, refusing to link",
        "smb, guard-shares, np_open, hiding the users from guests",
        "nfs, sync-changes, fchmod, setting a mode",
        "nfs, sync-changes, fchownat, setting a link's owner",
        "nfs, sync-changes, futimens, setting a time",
        "nfs, sync-changes, renameat, renaming",
        "nfs, sync-changes, symlinkat, creating a symbolic link",
        "nfs, ganesha-recovery, fcntl, keeping a lock for its holder",
        "nfs, ganesha-recovery, recv, ending the grace period early",
        "nfs, ganesha-recovery, nfs_start_grace, ending the grace period early",
        "nfs, ganesha-recovery, unlinkat, keeping a file for its holder",
        "iscsi, batch-write-same, pthread_mutex_lock, completing a WRITE SAME"
    })
    void soDoTheOtherHooks(String kind, String library, String hook, String check) throws Exception {
        aMissingHookFailsTheTest(kind, library, hook, check);
    }

    @Test
    void sambaFlushesEveryWriteItselfUntilItsBuildHasPassed() throws Exception {
        Files.createDirectory(host.volume.resolve("data"));
        SelfTests tests = tests(Bundled::read);
        SmbServer server = new SmbServer(
                host.group,
                List.of(share),
                host.mounts(),
                host.state(),
                Optional.empty(),
                Optional.of(ServerSettings.DEFAULT),
                List.of());
        SmbServerAdapter adapter = new SmbServerAdapter(EXEC, tests.servers());
        adapter.apply(server, call());
        GroupServers.Server running = tests.servers().server(host.group, "smb");
        assertThat(syncAlways(running)).isEqualTo("Yes");

        assertThat(tests.findings(group("smb"), call())).isEmpty();
        assertThat(syncAlways(running)).isEqualTo("No");
        assertThat(holds(adapter, server)).isTrue();
    }

    private static String syncAlways(GroupServers.Server server) {
        return run("testparm", "-s", "--section-name=s", "--parameter-name=sync always", server.file("smb.conf"))
                .strip();
    }
}
