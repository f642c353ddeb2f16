package sfo.ops.volume.btrfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.testing.HostTest;

@HostTest
class ExclusiveBytesTest extends Sandbox {
    private static final long MIB = 1 << 20;

    private final Path root = dir.resolve("tank");

    @BeforeEach
    void createVolume() throws Exception {
        requireBtrfs();
        mountNew("tank", "btrfs", 512);
        sh("mkdir tank/.snapshots tank/.sfo");
    }

    /** Runs a script in which {@code new FILE MIB} writes a file, and then takes a snapshot. */
    private void snapshotAfter(String script, String name) throws HostException {
        sh("cd tank; new() { head -c $2M /dev/urandom >$1; }; " + script + "; sync -f .");
        new SubvolumeTree(EXEC, root).snapshot(root.resolve(".snapshots/" + name), call());
    }

    private long size(String name) throws HostException {
        return size(name, new ExclusiveBytes.Subvolumes());
    }

    private long size(String name, ExclusiveBytes.Subvolumes known) throws HostException {
        return ExclusiveBytes.of(root.resolve(".snapshots/" + name), known, call());
    }

    @Test
    void countsOnlyWhatNoOtherSubvolumeHas() throws Exception {
        snapshotAfter("new kept 3; new first 1; new both 2; new moved 5", "a");
        snapshotAfter("rm first; new second 4; ln second link; cp --reflink second clone", "b");
        snapshotAfter("rm both second link clone; cp --reflink moved copy; rm moved; new third 6", "c");
        assertThat(List.of(size("a"), size("b"), size("c"))).containsExactly(MIB, 4 * MIB, 0L);

        sh("cd tank; rm third; cp --reflink .snapshots/a/first .; sync -f .");
        assertThat(List.of(size("a"), size("c"))).containsExactly(0L, 6 * MIB);

        sh("btrfs subvolume delete -c tank/.snapshots/b");
        assertThat(size("a")).isEqualTo(2 * MIB);
    }

    @Test
    void includesNestedSubvolumesAndARestoredFile() throws Exception {
        snapshotAfter("btrfs subvolume create home; new home/old 2; new top 1", "a");
        snapshotAfter("rm home/old top", "b");
        assertThat(size("a")).isEqualTo(3 * MIB);

        snapshotAfter("cp --reflink .snapshots/a/home/old home", "c");
        new SubvolumeTree(EXEC, root.resolve(".snapshots/a")).delete(call());
        sh("cd tank; rm home/old; sync -f .");
        assertThat(List.of(size("b"), size("c"))).containsExactly(0L, 2 * MIB);
    }

    /** The trees have hundreds of blocks, of which each round changes a few. */
    @Test
    void agreesWithBtrfsAfterRandomChanges() throws Exception {
        sh("cd tank; head -c 24000K /dev/urandom | split -b 8K -d -a 4 - f");
        Random random = new Random(1);
        List<Long> ours = new ArrayList<>();
        List<Long> theirs = new ArrayList<>();
        for (int round = 0; round < 6; round++) {
            StringBuilder script = new StringBuilder(":");
            for (int change = 0; change < 20; change++) {
                String file = "f%04d".formatted(random.nextInt(60) * 50);
                script.append(random.nextBoolean() ? "; rm -f " : "; head -c 12K /dev/urandom >")
                        .append(file);
            }
            snapshotAfter(script.toString(), "s" + round);
        }
        var known = new ExclusiveBytes.Subvolumes();
        for (int round = 0; round < 6; round++) {
            ours.add(size("s" + round, known));
            theirs.add(
                    Long.valueOf(sh("btrfs filesystem du -s --raw tank/.snapshots/s$0 | awk 'END { print $2 }'", round)
                            .strip()));
        }
        assertThat(ours).isEqualTo(theirs).anyMatch(bytes -> bytes > 0);
    }
}
