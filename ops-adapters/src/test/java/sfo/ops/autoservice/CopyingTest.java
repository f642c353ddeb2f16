package sfo.ops.autoservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.autoservice.Services.GROUP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns.Moved;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.offsite.Copying;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Selection;
import sfo.testing.HostTest;

/** Checks which files real rsync copies, keeps and deletes between local directories. */
@HostTest
class CopyingTest extends Sandbox {
    private static final Selection OLD = new Selection("", 30, 0);

    private final Instant then = Instant.now().minus(Duration.ofDays(60));

    private final Path tank = dir.resolve("tank");
    private final Path there = dir.resolve("there");
    private final VolumeServices host = Unguarded.services(dir.resolve("run"), EXEC, new Folder(tank, EXEC));

    @BeforeEach
    void folders() throws IOException {
        assumeTrue(Copying.lacks().isEmpty(), "needs rsync");
        sh("mkdir tank there");
        for (String own : List.of(".sfo/smb/passdb", ".snapshots/x/f", "luns/vm-1")) {
            file(own, own, then);
        }
    }

    private Path file(String path, String content, Instant modified) throws IOException {
        Path file = tank.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
        Files.setLastModifiedTime(file, FileTime.from(modified));
        return file;
    }

    private AutoService let(Kind kind, String path, boolean deletes, Selection selection) throws HostException {
        return Services.let(host.adapter(), Services.of(kind, path, there.toString(), deletes, selection));
    }

    private static List<String> files(Path folder) throws IOException {
        try (var all = Files.walk(folder)) {
            return all.filter(Files::isRegularFile)
                    .map(f -> folder.relativize(f).toString())
                    .filter(f -> !f.matches("\\.sfo/(copy|states)/.*"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void syncUpdatesDestinationAndExcludesAgentFiles() throws Exception {
        file("data/a", "one", then);
        file("data/b c", "two", then);
        AutoService sync = let(Kind.SYNC, "", false, Selection.NONE);
        assertThat(Services.sync(host, sync)).startsWith("2 files copied, 6 bytes");
        assertThat(files(there)).containsExactly("data/a", "data/b c");
        assertThat(Files.getLastModifiedTime(there.resolve("data/a")).toInstant())
                .isEqualTo(Files.getLastModifiedTime(tank.resolve("data/a")).toInstant());
        Files.delete(tank.resolve("data/a"));
        file("data/b c", "three", Instant.now());
        assertThat(Services.sync(host, sync)).startsWith("1 files copied");
        assertThat(there.resolve("data/b c")).hasContent("three");
        assertThat(there.resolve("data/a")).as("kept, unless it is said").exists();
        Services.sync(host, let(Kind.SYNC, "", true, Selection.NONE));
        assertThat(files(there)).containsExactly("data/b c");
    }

    @Test
    void syncsOneDirectory() throws Exception {
        file("data/a", "one", then);
        file("other/b", "two", then);
        Services.sync(host, let(Kind.SYNC, "data", false, Selection.NONE));
        assertThat(files(there)).containsExactly("a");
    }

    @Test
    void movesOnlyMatchingFiles() throws Exception {
        file("data/deep/old", "old", then);
        file("data/young", "young", Instant.now());
        file("data/large", "x".repeat(5000), then);
        // File names may look like options, or contain spaces, line breaks and non-ASCII characters.
        String odd = "-rf\0 x\0a\nb\0ü";
        EXEC.need(call(), List.of("xargs", "--null", "touch", "--date=2020-01-01", "--"), prefixed(odd));
        AutoService tier = let(Kind.TIER, "", false, OLD);
        List<Seen> found = host.candidates(GROUP, tier, seen -> !seen.path().endsWith("large"), 100, call());
        assertThat(found)
                .extracting(Seen::path)
                .containsExactlyInAnyOrder("data/deep/old", "data/-rf", "data/ x", "data/a\nb", "data/ü");
        assertThat(host.move(GROUP, tier, found, call())).isEqualTo(new Moved(5, 3, 0));
        assertThat(there.resolve("data/deep/old")).hasContent("old");
        assertThat(names(there.resolve("data"))).contains("-rf", " x", "a\nb");
        assertThat(files(tank))
                .containsExactly(".sfo/smb/passdb", ".snapshots/x/f", "data/large", "data/young", "luns/vm-1");
        assertThat(host.candidates(GROUP, tier, seen -> true, 100, call()))
                .extracting(Seen::path)
                .containsExactly("data/large");
    }

    private String prefixed(String names) {
        return List.of(names.split("\0")).stream()
                .map(name -> tank.resolve("data") + "/" + name)
                .collect(Collectors.joining("\0"));
    }

    private static List<String> names(Path folder) throws IOException {
        try (var all = Files.list(folder)) {
            return all.map(f -> f.getFileName().toString()).toList();
        }
    }

    @Test
    void keepsFilesThatChangedMeanwhile() throws Exception {
        file("a", "one", then);
        file("b", "two", then);
        file("c", "sic", then);
        file("d", "abc", then);
        AutoService tier = let(Kind.TIER, "", false, OLD);
        List<Seen> found = host.candidates(GROUP, tier, seen -> true, 100, call());
        assertThat(found).hasSize(4);
        file("b", "TWO", Instant.now());
        file("c", "longer", then);
        file("d", "ABC", then.plusNanos(1000));
        assertThat(host.move(GROUP, tier, found, call())).isEqualTo(new Moved(1, 3, 3));
        assertThat(tank.resolve("a")).doesNotExist();
        assertThat(tank.resolve("b")).hasContent("TWO");
        assertThat(tank.resolve("c")).hasContent("longer");
        assertThat(tank.resolve("d")).hasContent("ABC");
    }

    @Test
    void aLaterFileDoesNotReplaceAnArchivedOne() throws Exception {
        AutoService tier = let(Kind.TIER, "", false, OLD);
        for (String content : List.of("one", "two")) {
            file("#scan", content, Instant.parse("2020-01-02T03:04:05Z"));
            host.move(GROUP, tier, host.candidates(GROUP, tier, seen -> true, 100, call()), call());
        }
        assertThat(there.resolve("#scan")).hasContent("one");
        assertThat(there.resolve("sfo-conflict-20200102T030405Z/#scan")).hasContent("two");
    }

    @Test
    void limitsTheNumberOfCandidates() throws Exception {
        for (int i = 0; i < 10; i++) {
            file("f" + i, "x", then);
        }
        AutoService tier = let(Kind.TIER, "", false, OLD);
        assertThat(host.candidates(GROUP, tier, seen -> true, 4, call())).hasSize(4);
    }

    @Test
    void readsNoDirectoryThroughAClientsLink() throws Exception {
        require();
        file("private/secret", "secret", then);
        sh("ln -s private tank/link; chown -h 77 tank/link; ln -s .sfo tank/records");
        for (String path : List.of("link", "records/smb")) {
            AutoService sync = let(Kind.SYNC, path, false, Selection.NONE);
            assertThatThrownBy(() -> Services.sync(host, sync)).hasMessageContaining("is a symbolic link");
            AutoService tier = let(Kind.TIER, path, false, OLD);
            assertThatThrownBy(() -> host.candidates(GROUP, tier, seen -> true, 100, call()))
                    .hasMessageContaining("is a symbolic link");
        }
        assertThat(files(there)).isEmpty();
    }

    @Test
    void refusesMissingOrNestedDestination() throws Exception {
        AutoService sync = let(Kind.SYNC, "", false, Selection.NONE);
        host.check(GROUP, sync, call());
        Files.delete(there);
        assertThatThrownBy(() -> host.check(GROUP, sync, call())).hasMessageContaining("is not a directory");
        assertThatThrownBy(() -> Services.sync(host, sync)).hasMessageContaining("is not a directory");
        Files.createSymbolicLink(there, tank.resolve("luns"));
        assertThatThrownBy(() -> host.check(GROUP, sync, call())).hasMessageContaining("outside the volume");
        AutoService missing = let(Kind.SYNC, "missing", false, Selection.NONE);
        assertThatThrownBy(() -> host.check(GROUP, missing, call())).hasMessageContaining("does not exist");
        Files.createSymbolicLink(tank.resolve("out"), dir);
        AutoService out = let(Kind.SYNC, "out", false, Selection.NONE);
        assertThatThrownBy(() -> host.check(GROUP, out, call())).hasMessageContaining("resolves to a location outside");
    }
}
