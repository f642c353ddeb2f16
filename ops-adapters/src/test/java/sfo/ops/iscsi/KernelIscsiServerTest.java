package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.Call;
import sfo.ops.api.CommandsContract;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.IscsiServer;

/** Serves a group's targets with LIO to the initiators of libiscsi and QEMU. */
@OnOwnKernel
class KernelIscsiServerTest extends CommandsContract<IscsiServer> {
    private static final String ME = "iqn.2024-07.internal.example:me";
    private static final String OTHER = "iqn.2024-07.internal.example:other";
    private static final String SECRET = "hunter-two-and-more";
    private static final Path TARGETS = LioTargets.ROOT.resolve("iscsi");

    private final ServerHost host = new ServerHost(this, "iscsi-inq", "qemu-io");

    @AfterEach
    void stopServer() throws Exception {
        adapter().revert(resource(), Facts.NOTHING, call());
        assertThat(TARGETS).isDirectoryNotContaining("glob:**iqn*");
        assertThat(LioTargets.ROOT.resolve("core")).isDirectoryNotContaining("glob:**fileio*");
    }

    @Override
    protected KernelIscsiAdapter adapter() {
        return new KernelIscsiAdapter(new LioModules(exec));
    }

    private IscsiServer server(IscsiTarget... targets) {
        return new IscsiServer(
                host.group, List.of(targets), host.mounts(), List.of(ADDRESS + ":" + IscsiServerAdapter.PORT), false);
    }

    @Override
    protected IscsiServer resource() {
        return server(host.target("vm", 1, 2), host.target("db", 2, 1));
    }

    /** Creates one target, and only the top directory of the next. */
    @Override
    protected void halfApply() throws Exception {
        adapter().apply(server(host.target("vm", 1, 2)), call());
        Files.createDirectory(TARGETS.resolve(IscsiTarget.iqn("g1", "db")));
    }

    /** Changes the target as targetcli would. */
    @Override
    protected void takeAway() throws Exception {
        Path enable = TARGETS.resolve(IscsiTarget.iqn("g1", "vm")).resolve("tpgt_1/enable");
        Files.writeString(enable, "0", StandardOpenOption.WRITE);
    }

    @Test
    void aDiscardLeavesTheLunAllocated() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        adapter().apply(server(vm), call());
        host.open();
        assertThat(host.io(ME, vm, 1, "write -P 7 0 1M").out()).contains("wrote");
        try (Initiator initiator = new Initiator(host, ME, vm.iqn())) {
            assertThat(initiator.unmap(2)).isNotZero();
        }

        assertThat(host.io(ME, vm, 1, "write -z -u 0 1M").out()).contains("wrote");
        assertThat(Long.parseLong(sh("du -k vol/luns/vm-1 | cut -f1"))).isGreaterThanOrEqualTo(1024);
    }

    @Test
    void getsMoreTimeForEachLun() throws Exception {
        IscsiServer many = server(host.target("vm", 1, 20));
        adapter().apply(many, Call.within(Duration.ZERO));
        assertThat(holds(adapter(), many)).isTrue();
    }

    @Test
    void servesWriteThroughLunsLocallyAndRemotely() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 2);
        adapter().apply(server(vm), call());
        host.verify(vm);
        host.open();
        assertThat(host.io(ME, vm, 2, "write -P 7 8k 4k").out()).contains("wrote 4096/4096");
        assertThat(Files.readAllBytes(dir.resolve("vol/luns/vm-2"))[10_000]).isEqualTo((byte) 7);
        assertThat(adapter().inspect(server(vm), call()).get("targets")).contains("\"sync\":true");
    }

    @Test
    void importedLunKeepsNumberZeroAndLongSerial() throws Exception {
        IscsiTarget made = host.target("old", 1, 1);
        Lun zero = new Lun(
                0, "tank", made.luns().get(0).path(), ServerHost.LUN_BYTES, "6f1b0c52-7c1e-4d0a-9d55-0a1b2c3d4e5f");
        IscsiTarget old = new IscsiTarget("old", made.iqn(), 1, List.of(zero), List.of(ME), List.of());
        adapter().apply(server(old), call());
        host.verify(old);
        assertThat(holds(adapter(), server(old))).isTrue();
        host.open();
        assertThat(host.io(ME, old, 0, "write -P 7 8k 4k").out()).contains("wrote 4096/4096");
    }

    @Test
    void disconnectsOnlyAnInitiatorThatLostAccess() throws Exception {
        String qemu = "iqn.2008-11.org.linux-kvm";
        IscsiTarget target = host.target("vm", 1, 1, List.of(qemu), List.of());
        adapter().apply(server(target), call());
        host.open();
        try (var session = host.openImage("iscsi://" + ADDRESS + "/" + target.iqn() + "/1")) {
            assertThat(session.ask("read 0 512")).contains("read 512/512");
            String connection = connections();
            adapter().apply(server(host.target("vm", 1, 1, List.of(qemu, OTHER), List.of())), call());
            assertThat(connections()).isNotEmpty().isEqualTo(connection);

            adapter().apply(server(host.target("vm", 1, 1, List.of(OTHER), List.of())), call());
            assertThat(connections()).doesNotContain(connection);
        }
        assertThat(host.io(qemu, target, 1, "read 0 512").out()).doesNotContain("read 512/512");
        assertThat(host.io(OTHER, target, 1, "read 0 512").out()).contains("read 512/512");
    }

    /** Returns the client-side address and port of each established connection. */
    private String connections() {
        return host.client("sh", "-c", "ss -Htn state established | awk '{ print $3 }'")
                .out();
    }

    @Test
    void enforcesAndChangesInitiatorLists() throws Exception {
        IscsiTarget named = host.target("named", 1, 1, List.of(ME), List.of());
        IscsiTarget open = host.target("open", 2, 1);
        adapter().apply(server(named, open), call());
        host.open();
        assertThat(host.io(ME, named, 1, "read 0 512").out()).contains("read 512/512");
        assertThat(host.io(OTHER, named, 1, "read 0 512").out()).doesNotContain("read 512/512");
        assertThat(host.io(OTHER, open, 1, "read 0 512").out()).contains("read 512/512");

        IscsiTarget more = host.target("named", 1, 2, List.of(ME), List.of());
        IscsiTarget others = host.target("open", 2, 1, List.of(ME), List.of());
        Facts before = adapter().inspect(server(named, open), call());
        adapter().apply(server(more, others), call());
        assertThat(host.io(ME, more, 2, "read 0 512").out()).contains("read 512/512");
        assertThat(host.io(OTHER, others, 1, "read 0 512").out()).doesNotContain("read 512/512");
        adapter().revert(server(more, others), before, call());
        assertThat(host.io(ME, more, 2, "read 0 512").out()).doesNotContain("read 512/512");
        assertThat(host.io(OTHER, open, 1, "read 0 512").out()).contains("read 512/512");
    }

    @Test
    void initiatorsWithoutTheSecretAreRefused() throws Exception {
        Path file = Files.writeString(dir.resolve("secret"), SECRET + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        for (List<String> initiators : List.of(List.<String>of(), List.of(ME))) {
            IscsiTarget vm =
                    IscsiServerOnHostTest.withUserOnly(host.target("vm", 1, 1, initiators, List.of()), "esx-1");
            ChapSecrets.keep("esx-1", ChapSecrets.given(file), List.of(dir.resolve("vol")));
            adapter().apply(server(vm), call());
            assertThat(adapter().inspect(server(vm), call()).toString())
                    .contains("esx-1")
                    .doesNotContain(SECRET);
            host.open();
            assertThat(as("", vm).ok()).isFalse();
            assertThat(as("esx-1%wrong-secret-12@", vm).ok()).isFalse();
            assertThat(as("esx-1%" + SECRET + "@", vm).out()).contains("SFO");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 1", "true, 3"})
    void aReservationFencesOthersOnTheNextServerBeforeItsHolderLogsIn(boolean everyone, int type) throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1, everyone ? List.of() : List.of(OTHER, ME), List.of());
        adapter().apply(server(vm), call());
        host.open();
        Reserver holder = new Reserver(host, ME, vm.iqn());
        holder.reserve(type);

        adapter().revert(server(vm), Facts.NOTHING, call());
        assertThat(LioReservations.isLinked(vm.luns().get(0).serial())).isFalse();
        adapter().apply(server(vm), call());

        assertThat(host.io(OTHER, vm, 1, "write 0 512").out()).doesNotContain("wrote 512/512");
        assertThat(holds(adapter(), server(vm))).isTrue();
        host.verify(vm);

        holder.release(type);
        adapter().revert(server(vm), Facts.NOTHING, call());
        adapter().apply(server(vm), call());
        assertThat(host.io(OTHER, vm, 1, "write 0 512").out()).contains("wrote 512/512");
    }

    @Test
    void servesAHundredLunsWithoutAProcess() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 100);
        adapter().apply(server(vm), call());
        host.verify(vm);
        assertThat(host.processes()).isEmpty();
    }

    /** The cases include a target without a portal, and a target in another portal group. */
    @ParameterizedTest
    @ValueSource(strings = {"tpgt_1/lun/lun_0", "tpgt_2"})
    void reportsAndPreservesTheHostsOwnTarget(String part) throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        new LioModules(exec).load(call());
        Path own = Files.createDirectories(TARGETS.resolve(vm.iqn()).resolve(part));
        assertThat(adapter().taken(host.group, List.of(vm), call())).hasSize(1);
        assertThatThrownBy(() -> adapter().apply(server(vm), call()))
                .hasMessageContaining(
                        vm.iqn() + " already exists in this host's own iSCSI configuration; targetcli /iscsi delete");
        adapter().revert(server(vm), Facts.NOTHING, call());
        assertThat(own).exists();

        Files.delete(own);
        adapter().apply(server(vm), call());
        assertThat(adapter().taken(host.group, List.of(vm), call())).isEmpty();
        assertThat(adapter().taken("other", List.of(vm), call()))
                .extracting(Lack::what)
                .containsExactly("target " + vm.iqn() + " is already served on this appliance for group " + host.group);
    }

    private Exec.Output as(String login, IscsiTarget target) throws Exception {
        return host.client("iscsi-inq", "-i", ME, "iscsi://" + login + ADDRESS + "/" + target.iqn() + "/1");
    }
}
