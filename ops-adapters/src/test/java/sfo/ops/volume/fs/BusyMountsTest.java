package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** Every kind of holder is found and removed, and nothing else is touched. */
@Timeout(60)
@ResourceLock("mounts")
@HostTest
class BusyMountsTest {
    private static final String WAIT = "; echo ready; exec sleep 60";

    private final Exec exec = new Exec();
    private final List<Process> started = new ArrayList<>();

    @TempDir
    Path folder;

    @BeforeEach
    void createSharedParent() throws Exception {
        exec.need(call(), "mount", "-t", "tmpfs", "--make-shared", "none", folder.toString());
        shell("mkdir v other");
    }

    @AfterEach
    void cleanUp() throws Exception {
        for (Process process : started) {
            process.destroyForcibly().waitFor();
        }
        exec.need(call(), "umount", "--lazy", folder.toString());
    }

    private static Call call() {
        return Call.within(Duration.ofSeconds(30));
    }

    private String shell(String script) throws Exception {
        return exec.need(call(), "sh", "-ec", "cd \"$0\"; " + script, folder.toString());
    }

    private Process start(String script) throws Exception {
        Process process = new ProcessBuilder("sh", "-ec", script)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        started.add(process);
        assertThat(process.inputReader().readLine()).as(script).isEqualTo("ready");
        return process;
    }

    private void mount(String type, String point) throws Exception {
        shell("truncate -s 300M disk; mkfs.%s -q disk; mount -o loop disk %s".formatted(type, point));
    }

    private List<String> holders() throws Exception {
        return BusyMounts.names(folder.resolve("v"), process -> false);
    }

    private List<String> evict() throws Exception {
        List<String> evicted = new ArrayList<>();
        BusyMounts.evict(exec, folder.resolve("v"), new Call("", call().deadlineNanos(), evicted::add));
        Mounts.unmount(exec, folder.resolve("v"), call());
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
        shell(
                "mkdir v/nested v/part v/upper v/work v/tree tree tree/inner image overlay; cp /bin/sh v/sh; cp /lib/*/libm.so.6 v/");
        bystanders.add(start("mount -t tmpfs none v/nested; cd v/nested" + WAIT));
        shell("mount -t tmpfs none tree/inner; mount --rbind tree v/tree");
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
        shell("truncate -s 1M v/raw; losetup --find v/raw");
        List<String> found = holders();

        List<String> evicted = evict();

        for (Process user : users) {
            assertThat(List.of(found, evicted))
                    .allSatisfy(names -> assertThat(names).anyMatch(name -> name.endsWith(" " + user.pid() + ")")));
            assertThat(user.waitFor()).isGreaterThan(128);
        }
        assertThat(bystanders).allMatch(Process::isAlive);
        assertThat(Mounts.at(folder.resolve("tree/inner"))).isPresent();
        assertThat(LoopDevices.over(folder.resolve("disk"))).isEmpty();
    }

    @Test
    void sparesTheRestOfASubvolumesFileSystem() throws Exception {
        mount("btrfs", "other");
        shell("btrfs -q subvolume create other/tank; mount --bind other/tank v; cp /bin/sh other/sh");
        Process bystander = start("cd other; exec ./sh -c 'echo ready; read line'");
        Process user = start("cd v" + WAIT);

        assertThat(evict()).singleElement().asString().contains(" " + user.pid() + ")");
        assertThat(bystander.isAlive()).isTrue();
        assertThat(Mounts.at(folder.resolve("other"))).isPresent();
    }
}
