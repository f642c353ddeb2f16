package sfo.ops.replaced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.api.Restores.LunVersion;
import sfo.ops.exec.Exec;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.IscsiServer;

/**
 * Tests how an iSCSI server (tgt or LIO) behaves when a LUN's file is replaced. The backup contains the byte pattern 1,
 * and the served file contains the pattern 2.
 */
abstract class ReplacedLunContract extends GuardedVolumeTest {
    private static final Lun LUN = new Lun(1, "tank", "luns/vm-1", 16L << 20, "5e71a1f1");
    private static final IscsiTarget VM =
            new IscsiTarget("vm", IscsiTarget.iqn("g1", "vm"), 1, List.of(LUN), List.of(), List.of());
    private static final String REPLACE = "cp -a backup tank/luns/new; mv tank/luns/new tank/luns/vm-1";
    private static final String REPLACE_ALL = "rm -r tank/.sfo; " + REPLACE;

    abstract Adapter<IscsiServer> adapter();

    abstract List<String> portals();

    private IscsiServer server() {
        return new IscsiServer(host.group, List.of(VM), Map.of("tank", tank.toString()), portals(), false);
    }

    @BeforeEach
    void serve() throws Exception {
        require("qemu-io");
        sh("mkdir tank/luns; fallocate -l 16M tank/luns/vm-1");
        start();
        host.open();
        io("write -P 1");
        sh("cp -a tank/luns/vm-1 backup");
        io("write -P 2");
        guards.close(); // As with a stopped agent, nothing reacts until the next call.
    }

    final void start() throws HostException {
        guards.around(adapter()).apply(server(), call());
    }

    @AfterEach
    void stop() throws HostException {
        guards.around(adapter()).revert(server(), Facts.NOTHING, call());
    }

    final void io(String command) throws HostException {
        Exec.Output output = host.client(
                "qemu-io",
                "-f",
                "raw",
                "-c",
                command + " 0 4k",
                "iscsi://" + ServerHost.ADDRESS + "/" + VM.iqn() + "/1");
        assertThat(output.exit()).as("%s: %s", command, output).isZero();
    }

    private void resolve(LunVersion version) throws HostException {
        guards.resolveLun(host.group, LUN, version, call());
        guards.requireResolved(host.group, VM);
    }

    @ParameterizedTest
    @ValueSource(strings = {REPLACE, REPLACE_ALL, "rm -r tank/luns", "mv tank/luns/vm-1 tank/old; rm -r tank/.sfo"})
    void keepsLaterWritesThroughARelease(String change) throws Exception {
        sh(change);
        io("write -P 3");
        assertThatThrownBy(() -> guards.requireResolved(host.group, VM)).isInstanceOf(HostException.class);
        stop();
        assertThat(tank.resolve(".sfo/luns")).isEmptyDirectory();
        start();
        io("read -P 3");
    }

    @Test
    void allocatesTheHolesOfAServedFile() throws Exception {
        sh("fallocate -p -o 8M -l 8M tank/luns/vm-1");
        guards.around(adapter()).keep(server(), call());

        until(() -> Long.parseLong(sh("stat -c %b tank/luns/vm-1")) * 512 >= LUN.bytes());
        io("read -P 2");
    }

    @Test
    void putsTheFileBackWithoutFollowingALinkInItsParentsPlace() throws Exception {
        sh("mkdir outside; echo host >outside/vm-1; rm -r tank/luns; ln -s $PWD/outside tank/luns");
        stop();
        assertThat(sh("ls outside; cat outside/vm-1")).isEqualTo("vm-1\nhost");
        start();
        io("read -P 2");
    }

    @Test
    void keepsBothVersionsThroughACrash() throws Exception {
        sh(REPLACE);
        io("write -P 3");
        adapter().revert(server(), Facts.NOTHING, call());
        sh("rm -r run; umount tank; mount -o loop tank.img tank");
        guards = newGuards();
        start();
        io("read -P 3");
        resolve(LunVersion.RESTORED);
        io("read -P 1");
        assertThat(Files.readAllBytes(tank.resolve("luns/vm-1.unused-1"))[0]).isEqualTo((byte) 3);
    }

    @Test
    void keepsTheRestoredFileWhenTheOriginalIsChosen() throws Exception {
        sh(REPLACE);
        resolve(LunVersion.ORIGINAL);
        io("read -P 2");
        sh("cmp backup tank/luns/vm-1.unused-1");
    }

    @Test
    void refusesAHalfRestoredFile() throws Exception {
        sh("truncate -s 8M backup; " + REPLACE);
        assertThatThrownBy(() -> resolve(LunVersion.RESTORED)).isInstanceOf(HostException.class);
        io("read -P 2");
    }

    @Test
    void blocksAMoveWhileThereIsNoRoomToSaveTheOriginal() throws Exception {
        sh(REPLACE_ALL + "; sync -f tank");
        sh("fallocate -l " + (Files.getFileStore(tank).getUsableSpace() - (4 << 20)) + " tank/filler");
        assertThat(guards.obstacles(host.group, List.of(VM))).singleElement().matches(ReasonCode.LUN_REPLACED::isOf);
        assertThatThrownBy(() -> resolve(LunVersion.RESTORED)).isInstanceOf(HostException.class);
        io("read -P 2");
        resolve(LunVersion.RESTORED_WITH_LOSS);
        io("read -P 1");
    }
}
