package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.volume.fs.MountTree.Entry;
import sfo.ops.volume.qemu.MirrorPair;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.testing.HostTest;

/** Tests that everything that keeps a mount busy is found and removed, and that nothing else is touched. */
@HostTest
@Isolated
class BusyMountsTest extends Sandbox {
    private static final String WAIT = "; echo ready; exec sleep 60";

    @BeforeEach
    void createSharedParent() throws Exception {
        run("mount", "-t", "tmpfs", "--make-shared", "none", dir);
        sh("mkdir v other");
    }

    private Process start(String script) throws Exception {
        Process process = spawn("sh", "-ec", script);
        assertThat(process.inputReader().readLine()).as(script).isEqualTo("ready");
        return process;
    }

    private void mount(String type, String point) throws Exception {
        newImage("disk", type, 300);
        sh("mount -o loop disk " + point);
    }

    private List<String> holders() throws Exception {
        return BusyMounts.names(dir.resolve("v"), process -> false);
    }

    private List<String> evict() throws Exception {
        List<String> evicted = new ArrayList<>();
        BusyMounts.evict(EXEC, dir.resolve("v"), new Call("", call().deadlineNanos(), evicted::add));
        Mounts.unmount(EXEC, dir.resolve("v"), call());
        return evicted;
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void endsEveryHolderAndNoBystander(String type) throws Exception {
        List<Process> bystanders = new ArrayList<>(List.of(start("cd v" + WAIT)));
        mount(type, "v");
        bystanders.add(start("exec unshare -m --propagation slave sh -c 'true" + WAIT + "'"));
        assertThat(holders()).isEmpty();
        bystanders.add(start("exec unshare -m sh -c 'true" + WAIT + "'"));
        assertThat(holders()).hasSize(1);
        sh(
                "mkdir v/nested v/part v/upper v/work v/tree tree tree/inner image overlay; cp /bin/sh v/sh; cp /lib/*/libm.so.6 v/");
        bystanders.add(start("mount -t tmpfs none v/nested; cd v/nested" + WAIT));
        sh("mount -t tmpfs none tree/inner; mount --rbind tree v/tree");
        List<Process> users = List.of(
                start("trap '' TERM; cd v" + WAIT),
                start("exec 3>v/deleted; rm v/deleted" + WAIT),
                start("exec v/sh -c 'echo ready; read line'"),
                start("LD_PRELOAD=$PWD/v/libm.so.6 exec sh -c 'echo ready; read line'"),
                start("exec unshare -m sh -c 'mount --bind v/part other; cd other" + WAIT + "'"),
                start(
                        "exec perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new(Local => shift); $| = 1; print qq(ready\\n); <>' $PWD/v/socket"),
                start("mount --bind v/part other; cd other" + WAIT),
                start(
                        "mount -t overlay -o lowerdir=$PWD/v/part,upperdir=$PWD/v/upper,workdir=$PWD/v/work none overlay; cd overlay"
                                + WAIT),
                start("truncate -s 8M v/image; mkfs.ext4 -q v/image; mount -o loop v/image image; cd image" + WAIT));
        sh("truncate -s 1M v/raw; losetup --find v/raw");
        List<String> found = holders();

        List<String> evicted = evict();

        for (Process user : users) {
            assertThat(List.of(found, evicted))
                    .allSatisfy(names -> assertThat(names).anyMatch(name -> name.endsWith(" " + user.pid() + ")")));
            assertThat(user.waitFor()).isGreaterThan(128);
        }
        assertThat(bystanders).allMatch(Process::isAlive);
        assertThat(Mounts.at(dir.resolve("tree/inner"))).isPresent();
        assertThat(LoopDevices.over(dir.resolve("disk"))).isEmpty();
    }

    @Test
    void sparesTheRestOfASubvolumesFileSystem() throws Exception {
        mount("btrfs", "other");
        sh("btrfs -q subvolume create other/tank; mount --bind other/tank v; cp /bin/sh other/sh");
        Process bystander = start("cd other; exec ./sh -c 'echo ready; read line'");
        Process user = start("cd v" + WAIT);

        assertThat(evict()).singleElement().asString().contains(" " + user.pid() + ")");
        assertThat(bystander.isAlive()).isTrue();
        assertThat(Mounts.at(dir.resolve("other"))).isPresent();
    }

    @Test
    void revertNamesACopyOfTheMountInAnotherNamespace() throws Exception {
        sh("truncate -s 64M disk; mkfs.ext4 -q disk");
        FileSystemMount adapter = new FileSystemMount(EXEC, (group, volume) -> dir.resolve("disk"));
        MountedVolume mounted = new MountedVolume(GROUP, MirrorPair.volume(FileSystem.EXT4), dir + "/v", claim(2, "a"));
        Facts before = adapter.inspect(mounted, call());
        adapter.apply(mounted, call());
        Process holder = start("exec unshare -m sh -c 'true" + WAIT + "'");

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> adapter.revert(mounted, before, call()))
                    .hasMessageContainingAll("still mounted in the mount namespace of", "sleep");
        }
        holder.destroyForcibly().waitFor();
        adapter.revert(mounted, before, call());
    }

    @Test
    void killSparesUsersOfAnotherFileSystemAtTheSamePath() throws Exception {
        Process bystander = start("exec unshare -m sh -ec 'mount -t tmpfs none v; cd v" + WAIT + "'");
        mount("ext4", "v");
        Process user = start("cd v" + WAIT);

        assertThat(BusyMounts.kill(dir.resolve("v"))).hasSize(1);
        assertThat(user.waitFor()).isEqualTo(128 + 9);
        assertThat(bystander.isAlive()).isTrue();
        Mounts.unmount(EXEC, dir.resolve("v"), call());
    }

    /** The kernel gives the ID of a mount in a namespace that has ended to the next mount, in any namespace. */
    @Test
    void aMountThatHasInheritedTheIdOfACopyOfTheVolumeIsNoHolder() throws Exception {
        sh("mount -t tmpfs none v; mount -t tmpfs none other; mkdir other/below; mount -t tmpfs none other/below");
        Path bystander = Path.of("/proc/" + start("cd other" + WAIT).pid());
        Entry volume = mountAt("v");
        Entry heir = mountAt("other");
        Entry endedCopy = new Entry(
                heir.id(),
                0,
                volume.device(),
                volume.root(),
                volume.point(),
                List.of(),
                "tmpfs",
                "none",
                "rw",
                Path.of("/proc/0"));

        assertThat(new OpenFiles(List.of(heir), Set.of()).areUsedBy(bystander)).isTrue();
        assertThat(new OpenFiles(List.of(endedCopy), Set.of()).areUsedBy(bystander))
                .isFalse();
        assertThat(mountAt("other/below").isChildOf(heir)).isTrue();
        assertThat(mountAt("other/below").isChildOf(endedCopy)).isFalse();
    }

    private Entry mountAt(String point) throws Exception {
        return new MountTree(List.of())
                .all()
                .filter(mount -> mount.point().equals(dir.resolve(point)))
                .findFirst()
                .orElseThrow();
    }
}
