package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringTargets;
import sfo.protocol.plan.Resource.IscsiServer;
import sfo.testing.HostTest;

/** Runs tgtd in a group's network namespace, with the initiators of libiscsi and QEMU. */
@HostTest
class IscsiServerOnHostTest extends AdapterContract<IscsiServer> {
    private static final String ME = "iqn.2024-07.internal.example:me";
    private static final String SECRET = "hunter-two-and-more";
    private static final String OTHER = "iqn.2024-07.internal.example:other";

    private final ServerHost host = new ServerHost(this, "tgtd", "iscsi-inq", "iscsi-ls", "qemu-io");

    private IscsiServerAdapter adapter = adapter("a");
    private final IscsiServer served = server(host.target("vm", 1, 2), host.target("db", 2, 1));

    private IscsiServerAdapter adapter(String agent) {
        return new IscsiServerAdapter(host.servers(agent));
    }

    private AnsweringTargetsAdapter asking() {
        return new AnsweringTargetsAdapter((group, volume) -> dir.resolve("vol"));
    }

    private IscsiServer server(IscsiTarget... targets) {
        return host.iscsiServer(targets);
    }

    private AnsweringTargets question(IscsiTarget... targets) {
        return new AnsweringTargets(host.group, List.of(targets), ADDRESS);
    }

    private Path file(Lun lun) {
        return dir.resolve("vol").resolve(lun.path());
    }

    private static String url(IscsiTarget target, int lun) {
        return "iscsi://" + ADDRESS + "/" + target.iqn() + "/" + lun;
    }

    @Test
    void lunsAnswerLocallyBeforeOpeningAndRemotelyAfter() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 2);
        IscsiTarget db = host.target("db", 2, 1);
        adapter.apply(server(vm, db), call());
        AnsweringTargetsAdapter asking = asking();
        asking.apply(question(vm, db), call());
        assertThat(holds(asking, question(vm, db))).isTrue();

        host.open();
        Exec.Output seen = host.client("iscsi-ls", "-s", "-i", ME, "iscsi://" + ADDRESS + "/");
        assertThat(seen.out()).contains(vm.iqn(), db.iqn());
        assertThat(host.client("iscsi-inq", "-i", ME, "-e", "1", "-c", "128", url(vm, 2))
                        .out())
                .contains(vm.luns().get(1).serial());
        assertThat(host.io(ME, vm, 2, "write -P 7 8k 4k").out()).contains("wrote 4096/4096");
        assertThat(Files.readAllBytes(file(vm.luns().get(1)))[10_000]).isEqualTo((byte) 7);
        assertThat(Files.readAllBytes(file(vm.luns().get(0)))).containsOnly(0);
    }

    @Test
    void aDiscardLeavesTheLunAllocated() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        adapter.apply(server(vm), call());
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
        adapter.apply(many, Call.within(Duration.ZERO));
        assertThat(holds(adapter, many)).isTrue();
    }

    @Test
    void opensALunForSynchronousWrites() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        adapter("a").apply(server(vm), call());
        host.open();
        String path = file(vm.luns().get(0)).toRealPath().toString();
        List<String> flags = new ArrayList<>();
        for (String pid : host.processes()) {
            try (Stream<Path> files = Files.list(Path.of("/proc", pid, "fd"))) {
                for (Path fd : files.toList()) {
                    if (Files.isSymbolicLink(fd)
                            && Files.readSymbolicLink(fd).toString().equals(path)) {
                        flags.add(Files.readString(Path.of("/proc", pid, "fdinfo", String.valueOf(fd.getFileName()))));
                    }
                }
            }
        }
        int sync = 010000; // O_DSYNC
        assertThat(flags)
                .hasSize(1)
                .allSatisfy(info -> assertThat(
                                Integer.parseInt(info.replaceFirst("(?s).*flags:\\s+(\\d+).*", "$1"), 8) & sync)
                        .isEqualTo(sync));
    }

    @ParameterizedTest
    @ValueSource(ints = {Reserver.WRITE_EXCLUSIVE, Reserver.EXCLUSIVE_ACCESS})
    void warnsOfARegistrationAndStillVerifiesTheReservedLun(int type) throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        adapter("a").apply(server(vm), call());
        host.open();
        FailoverInterface address = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse(ADDRESS + "/24")),
                new MacChoice(MacChoice.Kind.NONE, Optional.empty()),
                List.of(),
                List.of(),
                Map.of());
        GroupDefinition group = new GroupDefinition(
                        host.group, 1, "a", List.of("a", "b"), List.of(address), List.of(), List.of())
                .withTargets(List.of(vm));
        assertThat(ReservationFindings.of(group, (name, volume) -> dir.resolve("vol"), call()))
                .isEmpty();

        new Reserver(host, ME, vm.iqn()).reserve(type);

        assertThat(ReservationFindings.of(group, (name, volume) -> dir.resolve("vol"), call()))
                .extracting(Reason::code)
                .containsExactly("RESERVATIONS-NOT-KEPT");
        assertThat(holds(asking(), question(vm))).isTrue();
    }

    @Test
    void zeroesWithFewWrites() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        adapter("a").apply(server(vm), call());
        host.open();
        assertThat(host.io(ME, vm, 1, "write -P 7 0 16M").ok()).isTrue();
        long before = writeCalls();

        assertThat(host.io(ME, vm, 1, "write -z 512 15M").ok()).isTrue();

        assertThat(writeCalls() - before).as("of 30,720 blocks").isLessThan(200);
        byte[] expected = new byte[(int) ServerHost.LUN_BYTES];
        Arrays.fill(expected, (byte) 7);
        Arrays.fill(expected, 512, 512 + (15 << 20), (byte) 0);
        assertThat(Arrays.mismatch(Files.readAllBytes(file(vm.luns().get(0))), expected))
                .isEqualTo(-1);
    }

    private long writeCalls() throws Exception {
        String counters = Files.readString(Path.of("/proc", host.processes().get(0), "io"));
        return Long.parseLong(counters.replaceFirst("(?s).*syscw: (\\d+).*", "$1"));
    }

    @Test
    void verificationNamesAMissingTargetAndAWrongLun() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 2);
        adapter("a").apply(server(vm), call());
        IscsiTarget ghost = host.target("ghost", 9, 1);
        Lun first = vm.luns().get(0);
        Lun bigger = new Lun(1, "tank", first.path(), 2 * ServerHost.LUN_BYTES, first.serial());
        Lun another = new Lun(2, "tank", vm.luns().get(1).path(), ServerHost.LUN_BYTES, "another0");
        IscsiTarget wrong = new IscsiTarget("vm", vm.iqn(), 1, List.of(bigger, another), List.of(), List.of());
        AnsweringTargetsAdapter asking = asking();
        assertThatThrownBy(() -> asking.apply(question(vm, ghost), call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("ghost (no answer: the target does not exist or is hidden from this initiator)")
                .hasMessageNotContaining("vm");
        assertThatThrownBy(() -> asking.apply(question(wrong), call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("vm LUN 1 (the LUN has 16777216 bytes, expected 33554432)")
                .hasMessageContaining("vm LUN 2 (the serial number is 5e71a11f2, expected another0)");
        assertThat(holds(asking, question(ghost))).isFalse();
    }

    @Test
    void enforcesAccessListsAndStillVerifiesEachTarget() throws Exception {
        IscsiTarget named = host.target("named", 1, 1, List.of(ME), List.of());
        IscsiTarget near = host.target("near", 2, 1, List.of(), List.of("10.98.7.0/24"));
        IscsiTarget far = host.target("far", 3, 1, List.of(), List.of("10.11.12.13"));
        adapter.apply(server(named, near, far), call());
        host.verify(named, near, far);
        host.open();
        assertThat(host.io(ME, named, 1, "read 0 512").out()).contains("read 512/512");
        assertThat(host.io(OTHER, named, 1, "read 0 512").out()).doesNotContain("read 512/512");
        assertThat(host.io(OTHER, near, 1, "read 0 512").out()).contains("read 512/512");
        assertThat(host.io(ME, far, 1, "read 0 512").out()).doesNotContain("read 512/512");
    }

    @Test
    void changingOneTargetDoesNotInterruptOthers() throws Exception {
        IscsiTarget one = host.target("one", 1, 1);
        IscsiTarget two = host.target("two", 2, 1);
        IscsiServer before = server(one, two);
        adapter.apply(before, call());
        List<String> processes = host.processes();
        host.open();
        try (var session = host.openImage(url(one, 1))) {
            assertThat(session.ask("write -P 1 0 4k")).contains("wrote 4096/4096");
            IscsiTarget more = host.target("one", 1, 2);
            IscsiTarget three = host.target("three", 3, 1);
            IscsiServer after = server(more, three);
            Facts was = adapter.inspect(before, call());
            adapter.apply(after, call());
            assertThat(holds(adapter, after)).isTrue();
            assertThat(holds(adapter, before)).isFalse();
            assertThat(session.ask("read -P 1 0 4k")).contains("read 4096/4096").doesNotContain("verification failed");
            assertThat(host.io(ME, more, 2, "read 0 512").out()).contains("read 512/512");
            assertThat(host.io(ME, three, 1, "read 0 512").out()).contains("read 512/512");
            assertThat(host.io(ME, two, 1, "read 0 512").out()).doesNotContain("read 512/512");

            adapter.revert(after, was, call());
            assertThat(adapter.inspect(before, call())).isEqualTo(was);
            assertThat(session.ask("read -P 1 0 4k")).contains("read 4096/4096").doesNotContain("verification failed");
        }
        assertThat(host.processes()).isEqualTo(processes);
    }

    @Test
    void disconnectsOnlyAnInitiatorThatLostAccess() throws Exception {
        IscsiTarget open = host.target("one", 1, 1);
        adapter.apply(server(open), call());
        host.open();
        try (var session = host.openImage(url(open, 1))) {
            assertThat(session.ask("read 0 512")).contains("read 512/512");
            var login = logins();
            assertThat(login).hasSize(1);
            adapter.apply(server(host.target("one", 1, 1, List.of(), List.of("10.98.7.0/24"))), call());
            adapter.apply(
                    server(host.target("one", 1, 1, List.of(login.get(0).initiator(), OTHER), List.of())), call());
            assertThat(logins()).isEqualTo(login);
            IscsiTarget limited = host.target("one", 1, 1, List.of(OTHER), List.of());
            adapter.apply(server(limited), call());
            assertThat(logins()).isEmpty();
            assertThat(host.io(OTHER, limited, 1, "read 0 512").out()).contains("read 512/512");
        }
    }

    /** Runs iscsi-inq with these CHAP credentials. */
    private Exec.Output as(String login, IscsiTarget target) throws Exception {
        return host.client("iscsi-inq", "-i", ME, url(target, 1).replace("//", "//" + login));
    }

    private IscsiTarget withUser(IscsiTarget target, String user, String secret) throws Exception {
        Path file = Files.writeString(dir.resolve("secret"), secret + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        ChapSecrets.keep(user, ChapSecrets.given(file), List.of(dir.resolve("vol")));
        Files.delete(file);
        return withUserOnly(target, user);
    }

    @Test
    void initiatorsWithoutTheSecretAreRefusedOnBothSides() throws Exception {
        IscsiTarget open = host.target("db", 2, 1);
        IscsiTarget vm = withUser(host.target("vm", 1, 1), "esx-1", SECRET);
        for (String appliance : List.of("a", "b")) {
            adapter = adapter(appliance);
            adapter.apply(server(vm, open), call());
            Facts facts = adapter.inspect(server(vm, open), call());
            assertThat(adapter.holds(server(vm, open), facts)).isTrue();
            assertThat(facts.toString()).contains("esx-1").doesNotContain(SECRET);
            host.verify(vm, open);
            host.open();
            assertThat(as("", vm).ok()).isFalse();
            assertThat(as("esx-1%wrong-secret-12@", vm).ok()).isFalse();
            assertThat(as("other%" + SECRET + "@", vm).ok()).isFalse();
            assertThat(as("esx-1%" + SECRET + "@", vm).out()).contains("SFO");
            assertThat(as("", open).out()).contains("SFO");
            assertThat(host.io(ME, vm, 1, "read 0 512").out()).doesNotContain("read 512/512");
            String image = "driver=raw,file.driver=iscsi,file.transport=tcp,file.portal=" + ADDRESS + ",file.target="
                    + vm.iqn() + ",file.lun=1,file.user=esx-1,file.password-secret=chap";
            String object = "secret,id=chap,data=" + SECRET;
            assertThat(host.client("qemu-io", "--object", object, "--image-opts", image, "-c", "write 0 512")
                            .out())
                    .contains("wrote 512/512");
            for (String process : host.processes()) {
                assertThat(Files.readString(Path.of("/proc", process, "cmdline")))
                        .doesNotContain(SECRET);
            }
            adapter.revert(server(vm, open), Facts.NOTHING, call());
        }
        assertThat(Files.getPosixFilePermissions(dir.resolve("vol/.sfo/chap/esx-1")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void aNewSecretEndsSessionsAndRevertRestoresTheOldOne() throws Exception {
        IscsiTarget open = host.target("vm", 1, 1);
        adapter.apply(server(open), call());
        host.open();
        try (var session = host.openImage(url(open, 1))) {
            assertThat(session.ask("read 0 512")).contains("read 512/512");
            IscsiTarget first = withUser(open, "esx-1", SECRET);
            adapter.apply(server(first), call());
            assertThat(logins()).as("who came without a secret").isEmpty();
            Facts before = adapter.inspect(server(first), call());
            IscsiTarget second = withUser(open, "esx-2", "another-secret-2");
            adapter.apply(server(second), call());
            assertThat(as("esx-1%" + SECRET + "@", open).ok()).isFalse();
            assertThat(as("esx-2%another-secret-2@", open).ok()).isTrue();
            adapter.revert(server(second), before, call());
            assertThat(as("esx-1%" + SECRET + "@", open).ok()).isTrue();
            assertThat(as("esx-2%another-secret-2@", open).ok()).isFalse();
        }
        Files.delete(dir.resolve("vol/.sfo/chap/esx-1"));
        adapter.revert(server(open), Facts.NOTHING, call());
        assertThatThrownBy(() -> adapter.apply(server(withUserOnly(open, "esx-1")), call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("the secret of CHAP user esx-1 was not found");
    }

    static IscsiTarget withUserOnly(IscsiTarget t, String user) {
        return new IscsiTarget(
                t.name(), t.iqn(), t.id(), t.luns(), t.initiators(), t.clients(), Optional.of(user), false);
    }

    @Override
    protected Adapter<IscsiServer> adapter() {
        return adapter("a");
    }

    @Override
    protected IscsiServer resource() {
        return served;
    }

    /** Starts the server with only its first target. */
    @Override
    protected void halfApply() throws Exception {
        adapter().apply(server(served.targets().get(0)), call());
    }

    @Override
    protected void takeAway() throws Exception {
        ProcessHandle.of(Long.parseLong(host.processes().get(0))).orElseThrow().destroyForcibly();
        until(() -> !holds());
    }

    @Test
    void reapplyingKeepsTheProcessesAndRevertRemovesThem() throws Exception {
        apply();
        List<String> first = host.processes();
        assertThat(first).hasSize(1);
        apply();
        assertThat(host.processes()).isEqualTo(first);
        revert(Facts.NOTHING);
        assertThat(host.processes()).isEmpty();
        assertThat(dir.resolve("a/servers/" + host.group + "/iscsi")).doesNotExist();
        assertThat(Files.readString(Path.of("/proc/self/mounts"), StandardCharsets.ISO_8859_1))
                .doesNotContain("sfo-" + host.group + "-iscsi");
    }

    @Test
    void neverReplacesMissingLunWithEmptyOne() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        Path file = file(vm.luns().get(0));
        adapter.apply(server(vm), call());
        Files.move(file, file.resolveSibling("elsewhere"));
        assertThat(holds(adapter, server(vm))).isFalse();
        assertThatThrownBy(() -> adapter.apply(server(vm), call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining(file + " does not exist")
                .hasMessageContaining("move it back");
        assertThat(file).doesNotExist();
    }

    @Test
    void theServerOfAnotherGroupIsNotDisturbed() throws Exception {
        IscsiTarget vm = host.target("vm", 1, 1);
        IscsiServerAdapter a = adapter("a");
        a.apply(server(vm), call());
        ServerHost second = new ServerHost("2", this);
        IscsiServer other = second.iscsiServer(second.target("db", 1, 1));
        a.apply(other, call());
        assertThat(holds(a, other)).isTrue();
        assertThat(holds(a, server(vm))).isTrue();
        a.revert(other, Facts.NOTHING, call());
        assertThat(holds(a, server(vm))).isTrue();
    }

    @Test
    void servesAHundredLunsWithOneProcess() throws Exception {
        IscsiTarget[] many = new IscsiTarget[20];
        for (int i = 0; i < many.length; i++) {
            many[i] = host.target("many" + i, i + 1, 5);
        }
        adapter.apply(server(many), call());
        host.verify(many);
        assertThat(holds(adapter, server(many))).isTrue();
        assertThat(host.processes()).hasSize(1);
    }

    private List<ServedTarget.Login> logins() throws HostException {
        TgtControl control = new TgtControl(dir.resolve("a/servers/" + host.group + "/iscsi/control.0"));
        return ServedTarget.logins(control.targets(call()));
    }

    @Test
    void aWriteSameWithoutDataIsAnsweredAsByPlainTgt() throws Exception {
        adapter.apply(served, call());
        host.open();
        try (Initiator initiator =
                new Initiator(host, ME, served.targets().get(0).iqn())) {
            // Give every worker thread an earlier write.
            for (int block = 0; block < 32; block++) {
                assertThat(initiator.write(block)).isZero();
            }
            assertThat(initiator.zeroWithoutData()).isIn(0, Initiator.CHECK_CONDITION);
            assertThat(initiator.write(0)).isZero();
        }
    }
}
