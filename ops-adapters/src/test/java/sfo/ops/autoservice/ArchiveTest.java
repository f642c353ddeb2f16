package sfo.ops.autoservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.Sandbox.call;
import static sfo.ops.autoservice.Services.GROUP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.Copying;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.testing.LongTest;
import sfo.testing.Scripts;

/**
 * Tests tiering and the ownership of destinations with real rsync. A script stands in for ssh, and runs the remote
 * command or an rsync daemon locally.
 */
@Timeout(120)
@LongTest
class ArchiveTest {
    private static final String CONFLICT = "sfo-conflict-20200102T030405Z";
    private static final String OLD_RSYNC =
            "case \"$*\" in *--fsync*) echo 'rsync: --fsync: unknown option' >&2; exit 1;; esac";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    @BeforeEach
    void tools() throws Exception {
        assumeTrue(Copying.lacks().isEmpty(), "needs rsync");
        assumeTrue(new Exec().run(call(), "rsync", "--fsync", "--version").ok(), "needs rsync 3.2.4");
        for (String name : List.of("bin", "tank", "archive")) {
            Files.createDirectory(dir.resolve(name));
        }
        ssh("");
        String user = System.getProperty("user.name").equals("root") ? "uid = 0\ngid = 0\n" : "";
        Files.writeString(
                dir.resolve("rsyncd.conf"),
                "use chroot = no\nlog file = " + dir + "/log\n" + user + "[archive]\nread only = no\npath = " + dir
                        + "/archive\n");
    }

    private void script(String name, String text) throws IOException {
        Scripts.write(dir.resolve("bin").resolve(name), "#!/bin/sh\n" + text + "\n");
    }

    private void ssh(String before) throws IOException {
        script("ssh", "while [ \"$1\" != localhost ]; do shift; done; shift\n" + before + "\nexec sh -c \"$*\"");
    }

    private void oldRsync() throws IOException {
        script("rsync", OLD_RSYNC + "\nexec " + Exec.find("rsync").orElseThrow() + " \"$@\"");
    }

    private VolumeServices host() {
        List<String> env = List.of(
                "env",
                "PATH=" + dir + "/bin:" + System.getenv("PATH"),
                "RSYNC_CONNECT_PROG=rsync --daemon --config=" + dir + "/rsyncd.conf");
        Exec exec = new Exec(argv -> Stream.concat(env.stream(), argv.stream()).toList());
        return Unguarded.services(dir.resolve("run"), exec, new Folder(dir.resolve("tank"), exec));
    }

    private AutoService service(Kind kind, String transport) throws HostException {
        String to = switch (transport) {
            case "ssh" -> "localhost:" + dir + "/archive";
            case "rrsync" -> "localhost:/archive";
            case "daemon" -> "rsync://localhost/archive";
            default -> dir + "/archive";
        };
        return Services.let(
                host().adapter(),
                Services.of(
                        kind,
                        "",
                        to,
                        kind == Kind.SYNC,
                        kind == Kind.TIER ? new Selection("", 30, 0) : Selection.NONE));
    }

    private int tier(String transport) throws HostException {
        AutoService tier = service(Kind.TIER, transport);
        return host().move(GROUP, tier, host().candidates(GROUP, tier, file -> true, 100, call()), call())
                .moved();
    }

    private Path write(String path, String content) throws IOException {
        Path file = dir.resolve(path);
        Files.createDirectories(file.getParent());
        return Files.setLastModifiedTime(
                Files.writeString(file, content), FileTime.from(Instant.parse("2020-01-02T03:04:05Z")));
    }

    private Path archived(String path) {
        return dir.resolve("archive").resolve(path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "ssh", "daemon"})
    void keepsFourFilesWithTheSameNameSizeAndTime(String transport) throws Exception {
        List<String> directories = List.of(".", CONFLICT, CONFLICT + "-2", CONFLICT + "-3");
        for (int i = 0; i < directories.size(); i++) {
            Path source = write("tank/in/scan001.pdf", "scan " + i);
            assertThat(tier(transport)).isEqualTo(1);
            assertThat(source).doesNotExist();
        }
        for (int i = 0; i < directories.size(); i++) {
            assertThat(archived(directories.get(i) + "/in/scan001.pdf")).hasContent("scan " + i);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "ssh", "daemon"})
    void keepsBothWhenTheFileTypeDiffers(String transport) throws Exception {
        Path file = write("archive/file", "old");
        Path inner = write("archive/directory/inner", "old");
        Files.createDirectory(archived("empty"));
        Files.createSymbolicLink(archived("link"), Path.of("directory"));
        List<String> paths = List.of("file/deep/x", "directory", "empty", "link/y");
        for (String path : paths) {
            write("tank/" + path, path);
        }
        assertThat(tier(transport)).isEqualTo(4);
        assertThat(file).hasContent("old");
        assertThat(inner).hasContent("old");
        assertThat(archived("empty")).isEmptyDirectory();
        assertThat(archived("link")).isSymbolicLink();
        paths.forEach(path -> assertThat(archived(CONFLICT + "/" + path)).hasContent(path));
    }

    @Test
    void archivesHardLinksAndNamesThatRsyncTreatsSpecially() throws Exception {
        List<String> names = List.of("#draft#", ";x/y", "a\nb", "a\\#012b", "a|b ", "[*]");
        for (String name : names) {
            write("tank/" + name, "new");
        }
        Files.createLink(dir.resolve("tank/link"), dir.resolve("tank/#draft#"));
        assertThat(tier("local")).isEqualTo(7);
        names.forEach(name -> assertThat(archived(name)).hasContent("new"));
        assertThat(Files.isSameFile(archived("link"), archived("#draft#"))).isTrue();
    }

    @Test
    void succeedsIfAClientRemovesTheEmptiedDirectory() throws Exception {
        Path source = write("tank/in/scan", "new");
        script(
                "sync",
                "case \"$*\" in */tank/in*) rmdir " + source.getParent() + ";; esac; exec "
                        + Exec.find("sync").orElseThrow() + " \"$@\"");
        assertThat(tier("local")).isEqualTo(1);
        assertThat(source.getParent()).doesNotExist();
        assertThat(archived("in/scan")).hasContent("new");
    }

    @Test
    void failsIfTheRemovalCannotBeFlushed() throws Exception {
        write("tank/in/scan", "new");
        script("sync", "case \"$*\" in */tank/in*) echo 'Input/output error' >&2; exit 1;; esac");
        assertThatThrownBy(() -> tier("local")).hasMessageContaining("Input/output error");
        assertThat(archived("in/scan")).hasContent("new");
    }

    @Test
    void repeatsAnInterruptedRunWithoutDuplicates() throws Exception {
        write("archive/scan", "old");
        write("tank/scan", "new");
        write("tank/other", "other");
        script("sync", "case \"$*\" in */tank*) kill -KILL $$;; esac");
        assertThatThrownBy(() -> tier("local")).isInstanceOf(HostException.class);
        Files.delete(dir.resolve("bin/sync"));
        assertThat(tier("local")).isEqualTo(2);
        assertThat(archived("").toFile().list()).containsExactlyInAnyOrder("scan", "other", CONFLICT);
        assertThat(archived(CONFLICT).toFile().list()).containsExactly("scan");
        assertThat(archived("scan")).hasContent("old");
    }

    @Test
    void keepsTheSourceIfTheCopyFails() throws Exception {
        Path source = write("tank/scan", "new");
        ssh("exit 255");
        assertThatThrownBy(() -> tier("ssh")).hasMessageContaining("rsync exited with status");
        assertThat(source).exists();
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "ssh"})
    void withAnOldRsyncRemovesTheSourceOnlyAfterAFlush(String transport) throws Exception {
        if (transport.equals("ssh")) {
            ssh(OLD_RSYNC);
        } else {
            oldRsync();
        }
        Path source = write("tank/in/scan", "new");
        script("sync", "echo 'Input/output error' >&2; exit 1");
        assertThatThrownBy(() -> tier(transport)).hasMessageContaining("Input/output error");
        assertThat(source).exists();
        script("sync", "printf '%s\\n' \"$@\" | grep -v '^--' >> " + dir + "/flushed");
        assertThat(tier(transport)).isEqualTo(1);
        assertThat(Files.readAllLines(dir.resolve("flushed")))
                .map(Path::of)
                .containsExactlyInAnyOrder(archived(""), archived("in"), archived("in/scan"), source.getParent())
                .endsWith(source.getParent());
    }

    @ParameterizedTest
    @ValueSource(strings = {"ssh", "daemon"})
    void withoutAShellTierNeedsFsyncAndSyncDoesNot(String transport) throws Exception {
        ssh("[ \"$1\" = rsync ] || exit 1");
        write("tank/first", "one");
        assertThat(tier(transport)).isEqualTo(1);
        oldRsync();
        Path source = write("tank/second", "two");
        assertThat(host().syncRestorable(Services.DEFINITION, service(Kind.SYNC, transport), call())
                        .summary())
                .startsWith("1 files copied, 3 bytes");
        assertThatThrownBy(() -> tier(transport)).hasMessageContaining("Install rsync 3.2.4");
        assertThat(source).exists();
    }

    @Test
    void archivesThroughAKeyRestrictedByRrsync() throws Exception {
        assumeTrue(Exec.find("rrsync").isPresent(), "needs rrsync");
        ssh("SSH_ORIGINAL_COMMAND=\"$*\" exec rrsync -wo " + dir);
        Path old = write("archive/in/scan", "old");
        write("tank/in/scan", "new");
        assertThat(tier("rrsync")).isEqualTo(1);
        assertThat(old).hasContent("old");
        assertThat(archived(CONFLICT + "/in/scan")).hasContent("new");
    }

    private void createVolume() throws Exception {
        RunFiles.delete(dir.resolve("tank"));
        VolumeIdentity.create(dir.resolve("tank"), Instant.now());
    }

    private void sync(AutoService service) throws HostException {
        host().requireDestination(GROUP, service, call());
        Services.sync(host(), service);
    }

    private void assertRefused(AutoService service) {
        assertThatThrownBy(() -> host().requireDestination(GROUP, service, call()))
                .hasMessageContaining("sfo job adopt g1 " + service.name());
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "ssh", "daemon", "rrsync"})
    void anotherVolumeMustAdoptTheDestination(String transport) throws Exception {
        if (transport.equals("rrsync")) {
            assumeTrue(Exec.find("rrsync").isPresent(), "needs rrsync");
            ssh("SSH_ORIGINAL_COMMAND=\"$*\" exec rrsync -wo " + dir);
        }
        AutoService sync = service(Kind.SYNC, transport);
        createVolume();
        write("archive/data/ledger", "ledger");
        assertRefused(sync);
        write("tank/data/ledger", "led");
        assertThatThrownBy(() -> host().adoptDestination(GROUP, sync, false, call()))
                .hasMessageContaining("--accept-loss");
        write("tank/data/ledger", "ledger");
        host().adoptDestination(GROUP, sync, false, call());
        sync(sync);
        String earlier = Files.readString(dir.resolve("tank/" + VolumeIdentity.FILE));

        createVolume();
        assertRefused(sync);
        assertThatThrownBy(() -> host().adoptDestination(GROUP, sync, false, call()))
                .hasMessageContaining("--accept-loss");
        host().adoptDestination(GROUP, sync, true, call());
        assertThat(archived("data/ledger")).hasContent("ledger");
        sync(sync);
        assertThat(archived("data")).doesNotExist();
        write("tank/" + VolumeIdentity.FILE, earlier);
        assertRefused(sync);
    }

    @Test
    void keepsUsingTheUnmarkedDestinationOfAnEarlierRelease() throws Exception {
        AutoService sync = service(Kind.SYNC, "local");
        ServiceRun run = new ServiceRun("a", Instant.EPOCH, Optional.of(Instant.EPOCH), ServiceRun.Outcome.DONE, "");
        host().keep(GROUP, sync, ServiceHistory.NONE.and(run), call());
        Path old = write("archive/old", "old");
        sync(sync);
        assertThat(old).doesNotExist();
        createVolume();
        assertRefused(sync);
    }

    @Test
    void createsARemoteDirectoryOnTheFirstRun() throws Exception {
        Files.delete(archived(""));
        write("tank/ledger", "ledger");
        sync(service(Kind.SYNC, "ssh"));
        assertThat(archived("ledger")).exists();
    }

    @Test
    void waitsForARestoreFromItsOwnDestination() throws Exception {
        AutoService sync = service(Kind.SYNC, "local");
        Path ledger = write("tank/ledger", "ledger");
        sync(sync);
        Files.delete(ledger);
        new Exec().need(call(), "rsync", "-a", "--exclude=ledger", dir + "/archive/", dir + "/tank");
        assertRefused(sync);
        write("tank/ledger", "ledger");
        sync(sync);
        Files.delete(ledger);
        sync(sync);
        assertThat(archived("ledger")).doesNotExist();
    }

    @Test
    void anArchiveRefusesASyncAndAnotherVolume() throws Exception {
        host().requireDestination(GROUP, service(Kind.TIER, "local"), call());
        assertRefused(service(Kind.SYNC, "local"));
        createVolume();
        assertRefused(service(Kind.TIER, "local"));
    }

    /** Shortens rsync's time limit for silence, and makes the file slower to read than that. */
    @Test
    void checksumsMayTakeLongerThanTheTimeLimit() throws Exception {
        assumeTrue(Exec.find("strace").isPresent(), "needs strace");
        Path source = write("tank/scan", "new");
        script("rsync", """
                case "$*" in *--checksum*)
                    for word; do shift; [ "$word" != --timeout=300 ] || word=--timeout=1; set -- "$@" "$word"; done
                    exec strace -o /dev/null -P %s -e inject=read:delay_enter=4s %2$s "$@";;
                esac
                exec %2$s "$@"
                """.formatted(source, Exec.find("rsync").orElseThrow()));

        assertThat(tier("local")).isEqualTo(1);
        assertThat(archived("scan")).hasContent("new");
    }
}
