package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.testing.Scripts;

/** Commands that are missing, hang, print garbage, or fail with the messages of OpenZFS, which is not installed here. */
class StrangeZfsTest {
    private static final String NONE_IMPORTED = "'zpool list'*) ;;\n'zdb -l'*) printf '    pool_guid: 77\\n' ;;\n";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path folder;

    @SuppressWarnings("NullAway.Init")
    private ImportedPool resource;

    @BeforeEach
    void resource() throws IOException {
        Files.createFile(folder.resolve("disk"));
        Volume volume = Samples.volume("tank", 64L << 20, Volume.FileSystem.ZFS);
        resource = new ImportedPool("g1", volume, folder.resolve("mnt/tank").toString(), new Claim(2, "b", "x"));
    }

    private PoolImport answering(String cases) throws IOException {
        return new PoolImport(zfs(cases), (g, v) -> folder.resolve("disk"));
    }

    /**
     * @param cases shell case branches that match the whole command line, which is logged in {@code asked} */
    private Zfs zfs(String cases) throws IOException {
        Path script = folder.resolve("tool");
        Scripts.write(
                script,
                "#!/bin/sh\necho \"$*\" >> " + folder.resolve("asked") + "\ncase \"$*\" in\n" + cases + "esac\n");
        return new Zfs(new Exec(), List.of(script.toString()));
    }

    private List<String> imports() throws IOException {
        return Files.readAllLines(folder.resolve("asked")).stream()
                .filter(line -> line.startsWith("zpool import"))
                .toList();
    }

    @Test
    void reportsAMissingOrUnusableZfs() throws Exception {
        PoolImport missing =
                new PoolImport(new Zfs(new Exec(), List.of("/nowhere/nsenter")), (g, v) -> folder.resolve("disk"));
        assertThatThrownBy(() -> missing.apply(resource, call())).hasMessageContaining("cannot start /nowhere/nsenter");
        PoolImport silent = answering("*) echo 'The ZFS modules cannot be auto-loaded.' >&2; exit 1 ;;\n");
        assertThatThrownBy(() -> silent.inspect(resource, call())).hasMessageContaining("cannot be auto-loaded");
        if (Exec.find("zpool").isPresent()) {
            assertThat(silent.lacks())
                    .anyMatch(lack -> lack.what().contains("a working ZFS")
                            && lack.what().contains("cannot be auto-loaded")
                            && lack.mend().contains("modprobe zfs"));
        }
    }

    @Test
    void aHungCommandTimesOut() throws Exception {
        PoolImport hung = answering("'zpool list'*) sleep 1000 ;;\n");
        assertThatThrownBy(() -> hung.apply(resource, Call.within(Duration.ofMillis(300))))
                .hasMessageContaining("timed out while running")
                .hasMessageContaining("zpool list");
        assertThatThrownBy(() -> hung.revert(
                        resource, Facts.of("mounted", "no", "folder", "/"), Call.within(Duration.ofMillis(300))))
                .hasMessageContaining("timed out");
    }

    @Test
    void reportsGarbageAndChangesNothing() throws Exception {
        for (String garbage : List.of("segfault at 0", "g1.tank\\tnumber\\t/\\tONLINE", "a\\tb")) {
            PoolImport strange = answering("'zpool list'*) printf '" + garbage + "\\n' ;;\n");
            assertThatThrownBy(() -> strange.apply(resource, call())).hasMessageContaining("expected");
            assertThatThrownBy(() -> strange.revert(resource, Facts.of("mounted", "no", "folder", "/"), call()))
                    .hasMessageContaining("expected");
        }
        assertThat(imports()).isEmpty();
        PoolImport unlabelled = answering("'zdb -l'*) echo 'failed to unpack label 0' >&2; exit 2 ;;\n");
        assertThatThrownBy(() -> unlabelled.apply(resource, call())).hasMessageContaining("found no ZFS pool on");
    }

    @Test
    void forcesTheImportOnceForAForeignHostId() throws Exception {
        PoolImport foreign = answering(NONE_IMPORTED
                + "'zpool import -f'*) echo 'cannot import: some other reason' >&2; exit 1 ;;\n"
                + "'zpool import'*) printf 'cannot import: pool was previously in use from another system.\\n"
                + "Last accessed by a (hostid=7f0101) at Sat\\n' >&2; exit 1 ;;\n");
        List<String> said = new ArrayList<>();
        assertThatThrownBy(() -> foreign.apply(resource, new Call("", call().deadlineNanos(), said::add)))
                .hasMessageContaining("some other reason");
        assertThat(said).anyMatch(line -> line.contains("imported with -f"));
        String words = " -d " + folder + " -o cachefile=none -R " + folder.resolve("mnt") + " 77 g1.tank";
        assertThat(imports()).containsExactly("zpool import" + words, "zpool import -f" + words);
    }

    @Test
    void theRefusalsOfMultihostAreExplainedAndNeverForced() throws Exception {
        PoolImport active = answering(NONE_IMPORTED + "'zpool import'*) printf 'cannot import: pool is imported on a"
                + " (hostid: 0x7f0101)\\nExport the pool on the other system\\n' >&2; exit 1 ;;\n");
        assertThatThrownBy(() -> active.apply(resource, call()))
                .hasMessageContaining("0x7f0101")
                .hasMessageContaining("multihost=on")
                .hasMessageContaining("zhack mmp reclaim g1.tank");
        PoolImport nameless = answering(NONE_IMPORTED + "'zpool import'*) echo \"Cannot import: pool has the multihost"
                + " property on and the system's hostid is not set.\" >&2; exit 1 ;;\n");
        assertThatThrownBy(() -> nameless.apply(resource, call())).hasMessageContaining("zgenhostid, then try again");
        assertThat(imports()).hasSize(2).noneMatch(line -> line.contains("-f"));
    }

    @Test
    void aPropertyThatCannotBeReadIsNotTakenForAnUnknownOne() throws Exception {
        Zfs old = zfs("*) echo \"bad property list: invalid property 'written'\" >&2; exit 2 ;;\n");
        assertThat(old.ifKnown("written", "pool/tank", call())).isEmpty();
        Zfs failing = zfs("*) echo 'pool I/O is currently suspended' >&2; exit 1 ;;\n");
        assertThatThrownBy(() -> failing.ifKnown("written", "pool/tank", call()))
                .hasMessageContaining("suspended");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "The ZFS modules are not loaded.",
                "The ZFS modules cannot be auto-loaded.",
                "connect: No such file or directory\nPlease make sure that the zfs-fuse daemon is running.\ninternal error: failed to initialize ZFS library"
            })
    void revertNeedsNoRunningZfs(String error) throws Exception {
        PoolImport stopped = answering("*) echo '" + error + "' >&2; exit 1 ;;\n");
        Path point = Files.createDirectories(Path.of(resource.mountPoint()));
        stopped.revert(resource, Facts.of("mounted", "no", "folder", folder.toString()), call());
        assertThat(point).doesNotExist();
    }
}
