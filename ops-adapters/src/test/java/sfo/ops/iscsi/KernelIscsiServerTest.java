package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.share.GroupHostLab.ADDRESS;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.Call;
import sfo.ops.api.CommandsContract;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.share.GroupHostLab;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringTargets;
import sfo.protocol.plan.Resource.IscsiServer;

/** A group's targets in LIO, with libiscsi's and QEMU's initiators on the other end of the wire. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("group hosts")
@OnOwnKernel
class KernelIscsiServerTest extends CommandsContract<IscsiServer> {
    private static final long BYTES = 16L << 20;
    private static final String ME = "iqn.2024-07.internal.example:me";
    private static final String OTHER = "iqn.2024-07.internal.example:other";
    private static final String SECRET = "hunter-two-and-more";
    private static final Path TARGETS = LioTargets.ROOT.resolve("iscsi");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    @SuppressWarnings("NullAway.Init")
    private GroupHostLab lab;

    @BeforeEach
    void lab() throws Exception {
        GroupHostLab.assumeHost("iscsi-inq", "qemu-io");
        lab = new GroupHostLab("lio");
    }

    @AfterEach
    void away() throws Exception {
        if (lab != null) {
            adapter().revert(resource(), Facts.NOTHING, call());
            assertThat(TARGETS).isDirectoryNotContaining("glob:**iqn*");
            assertThat(LioTargets.ROOT.resolve("core")).isDirectoryNotContaining("glob:**fileio*");
            lab.close();
        }
    }

    @Override
    protected KernelIscsiAdapter adapter() {
        return new KernelIscsiAdapter(new LioModules(exec));
    }

    private IscsiServer server(IscsiTarget... targets) {
        return new IscsiServer(
                lab.group,
                List.of(targets),
                Map.of("tank", dir.resolve("vol").toString()),
                List.of(ADDRESS + ":" + IscsiServerAdapter.PORT));
    }

    /** With its files. */
    private IscsiTarget target(String name, int id, int disks, List<String> initiators, Optional<String> user)
            throws Exception {
        List<Lun> luns = new ArrayList<>();
        Files.createDirectories(dir.resolve("vol/luns"));
        for (int n = 1; n <= disks; n++) {
            luns.add(new Lun(n, "tank", "luns/" + name + "-" + n, BYTES, "5e71a1" + id + "f" + n));
            try (RandomAccessFile file = new RandomAccessFile(
                    dir.resolve("vol/luns/" + name + "-" + n).toFile(), "rw")) {
                file.setLength(BYTES);
            }
        }
        return new IscsiTarget(name, IscsiTarget.iqn("g1", name), id, luns, initiators, List.of(), user);
    }

    private IscsiTarget target(String name, int id, int disks) throws Exception {
        return target(name, id, disks, List.of(), Optional.empty());
    }

    @Override
    protected IscsiServer resource() {
        try {
            return server(target("vm", 1, 2), target("db", 2, 1));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** One target is there, and the first folder of the next. */
    @Override
    protected void halfApply() throws Exception {
        adapter().apply(server(target("vm", 1, 2)), call());
        Files.createDirectory(TARGETS.resolve(IscsiTarget.iqn("g1", "db")));
    }

    /** As by targetcli. */
    @Override
    protected void takeAway() throws Exception {
        Path enable = TARGETS.resolve(IscsiTarget.iqn("g1", "vm")).resolve("tpgt_1/enable");
        Files.writeString(enable, "0", StandardOpenOption.WRITE);
    }

    private String io(String as, IscsiTarget target, int lun, String command) throws Exception {
        String image = "driver=raw,file.driver=iscsi,file.transport=tcp,file.portal=" + ADDRESS + ",file.target="
                + target.iqn() + ",file.lun=" + lun + ",file.timeout=3,file.initiator-name=" + as;
        return lab.client("qemu-io", "--image-opts", image, "-c", command).out();
    }

    @Test
    void getsMoreTimeForEachLun() throws Exception {
        IscsiServer many = server(target("vm", 1, 20));
        adapter().apply(many, Call.within(Duration.ZERO));
        assertThat(adapter().holds(many, adapter().inspect(many, call()))).isTrue();
    }

    @Test
    void disksAnswerInsideAndOutsideAndAreTheSameFileThatIsWrittenThrough() throws Exception {
        IscsiTarget vm = target("vm", 1, 2);
        adapter().apply(server(vm), call());
        new AnsweringTargetsAdapter((group, volume) -> dir.resolve("vol"))
                .apply(new AnsweringTargets(lab.group, List.of(vm), ADDRESS), call());
        lab.open();
        assertThat(io(ME, vm, 2, "write -P 7 8k 4k")).contains("wrote 4096/4096");
        assertThat(Files.readAllBytes(dir.resolve("vol/luns/vm-2"))[10_000]).isEqualTo((byte) 7);
        assertThat(adapter().inspect(server(vm), call()).get("targets")).contains("\"sync\":true");
    }

    @Test
    void anImportedDiskKeepsTheNumberZeroAndItsLongSerial() throws Exception {
        IscsiTarget made = target("old", 1, 1);
        Lun zero = new Lun(0, "tank", made.luns().get(0).path(), BYTES, "6f1b0c52-7c1e-4d0a-9d55-0a1b2c3d4e5f");
        IscsiTarget old = new IscsiTarget("old", made.iqn(), 1, List.of(zero), List.of(ME), List.of());
        adapter().apply(server(old), call());
        new AnsweringTargetsAdapter((group, volume) -> dir.resolve("vol"))
                .apply(new AnsweringTargets(lab.group, List.of(old), ADDRESS), call());
        assertThat(adapter().holds(server(old), adapter().inspect(server(old), call())))
                .isTrue();
        lab.open();
        assertThat(io(ME, old, 0, "write -P 7 8k 4k")).contains("wrote 4096/4096");
    }

    @Test
    void onlyThoseComeInWhoMayAndTargetsChange() throws Exception {
        IscsiTarget named = target("named", 1, 1, List.of(ME), Optional.empty());
        IscsiTarget open = target("open", 2, 1);
        adapter().apply(server(named, open), call());
        lab.open();
        assertThat(io(ME, named, 1, "read 0 512")).contains("read 512/512");
        assertThat(io(OTHER, named, 1, "read 0 512")).doesNotContain("read 512/512");
        assertThat(io(OTHER, open, 1, "read 0 512")).contains("read 512/512");

        IscsiTarget more = target("named", 1, 2, List.of(ME), Optional.empty());
        IscsiTarget others = target("open", 2, 1, List.of(ME), Optional.empty());
        Facts before = adapter().inspect(server(named, open), call());
        adapter().apply(server(more, others), call());
        assertThat(io(ME, more, 2, "read 0 512")).contains("read 512/512");
        assertThat(io(OTHER, others, 1, "read 0 512")).doesNotContain("read 512/512");
        adapter().revert(server(more, others), before, call());
        assertThat(io(ME, more, 2, "read 0 512")).doesNotContain("read 512/512");
        assertThat(io(OTHER, open, 1, "read 0 512")).contains("read 512/512");
    }

    @Test
    void initiatorsWithoutTheSecretAreRefused() throws Exception {
        Path file = Files.writeString(dir.resolve("secret"), SECRET + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        for (List<String> initiators : List.of(List.<String>of(), List.of(ME))) {
            IscsiTarget vm = target("vm", 1, 1, initiators, Optional.of("esx-1"));
            ChapSecrets.keep("esx-1", ChapSecrets.given(file), List.of(dir.resolve("vol")));
            adapter().apply(server(vm), call());
            assertThat(adapter().inspect(server(vm), call()).toString())
                    .contains("esx-1")
                    .doesNotContain(SECRET);
            lab.open();
            assertThat(as("", vm).ok()).isFalse();
            assertThat(as("esx-1%wrong-secret-12@", vm).ok()).isFalse();
            assertThat(as("esx-1%" + SECRET + "@", vm).out()).contains("SFO");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 1", "true, 3"})
    void aReservationFencesOthersOnTheNextServerBeforeItsHolderLogsIn(boolean everyone, int type) throws Exception {
        IscsiTarget vm = target("vm", 1, 1, everyone ? List.of() : List.of(OTHER, ME), Optional.empty());
        adapter().apply(server(vm), call());
        lab.open();
        Reserver holder = new Reserver(lab, ME, vm.iqn());
        holder.reserve(type);

        adapter().revert(server(vm), Facts.NOTHING, call());
        assertThat(LioReservations.isLinked(vm.luns().get(0).serial())).isFalse();
        adapter().apply(server(vm), call());

        assertThat(io(OTHER, vm, 1, "write 0 512")).doesNotContain("wrote 512/512");
        assertThat(adapter().holds(server(vm), adapter().inspect(server(vm), call())))
                .isTrue();
        new AnsweringTargetsAdapter((group, volume) -> dir.resolve("vol"))
                .apply(new AnsweringTargets(lab.group, List.of(vm), ADDRESS), call());

        holder.release(type);
        adapter().revert(server(vm), Facts.NOTHING, call());
        adapter().apply(server(vm), call());
        assertThat(io(OTHER, vm, 1, "write 0 512")).contains("wrote 512/512");
    }

    @Test
    void aHundredDisksAnswerAndAreNoProcess() throws Exception {
        IscsiTarget vm = target("vm", 1, 100);
        adapter().apply(server(vm), call());
        new AnsweringTargetsAdapter((group, volume) -> dir.resolve("vol"))
                .apply(new AnsweringTargets(lab.group, List.of(vm), ADDRESS), call());
        assertThat(lab.processes()).isEmpty();
    }

    /** Also one that has no portal yet, or has it elsewhere than ours do. */
    @ParameterizedTest
    @ValueSource(strings = {"tpgt_1/lun/lun_0", "tpgt_2"})
    void aTargetOfTheHostItselfIsNamedAndNeverTouched(String part) throws Exception {
        IscsiTarget vm = target("vm", 1, 1);
        new LioModules(exec).load(call());
        Path own = Files.createDirectories(TARGETS.resolve(vm.iqn()).resolve(part));
        assertThat(adapter().taken(lab.group, List.of(vm), call())).hasSize(1);
        assertThatThrownBy(() -> adapter().apply(server(vm), call()))
                .hasMessageContaining(
                        vm.iqn() + " already exists in this host's own iSCSI configuration; targetcli /iscsi delete");
        adapter().revert(server(vm), Facts.NOTHING, call());
        assertThat(own).exists();

        Files.delete(own);
        adapter().apply(server(vm), call());
        assertThat(adapter().taken(lab.group, List.of(vm), call())).isEmpty();
        assertThat(adapter().taken("other", List.of(vm), call()))
                .extracting(Lack::what)
                .containsExactly("target " + vm.iqn() + " is already served on this appliance for group " + lab.group);
    }

    private Exec.Output as(String login, IscsiTarget target) throws Exception {
        return lab.client("iscsi-inq", "-i", ME, "iscsi://" + login + ADDRESS + "/" + target.iqn() + "/1");
    }
}
