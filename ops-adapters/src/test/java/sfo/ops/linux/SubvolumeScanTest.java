package sfo.ops.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** The scanner reads every btrfs file system on this machine, so no other test may mount btrfs while this test runs. */
@HostTest
@Isolated
class SubvolumeScanTest extends Sandbox {
    private final AtomicInteger commands = new AtomicInteger();

    @Test
    void findsMountedSubvolumesButNoSnapshots() throws Exception {
        requireBtrfs();
        Path pool = mountNew("pool", "btrfs", 256);
        Path home = dir.resolve("home");
        sh("mkdir home pool/plain");
        for (String each : List.of("@home", "plain/vm", "@home/bob", "line\nfeed", "@home/bob/inner")) {
            run("btrfs", "subvolume", "create", pool.resolve(each));
        }
        sh("btrfs subvolume snapshot -r pool/plain/vm pool/vm.kept-1");
        assertThat(subvolumes(pool)).containsExactly("/pool/@home", "/pool/plain/vm");

        Mounts.unmount(EXEC, pool, call());
        sh("mount -o loop,subvol=@home pool.img home");
        assertThat(subvolumes(home)).containsExactly("/home/bob");

        int forOne = commands.getAndSet(0);
        sh("seq -f home/user-%g 1000 | xargs -n 1 btrfs -q subvolume create");
        assertThat(subvolumes(home)).hasSize(1001);
        assertThat(commands).hasValueLessThanOrEqualTo(forOne);
    }

    /** The subvolumes below the test's directory. The host may have others. */
    private List<String> subvolumes(Path point) {
        Exec counted = new Exec(argv -> {
            commands.incrementAndGet();
            return argv;
        });
        List<StorageView> found = new StorageScanner(counted, dir).list(Volume.SUBVOLUME::equals, call());
        assertThat(found).extracting(StorageView::trouble).containsExactly("");
        return found.get(0).found().stream()
                .map(one -> one.name().substring(Volume.SUBVOLUME.length()))
                .filter(name -> name.startsWith(point.toString()))
                .map(name -> name.substring(dir.toString().length()))
                .sorted()
                .toList();
    }
}
