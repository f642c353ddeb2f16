package sfo.ops.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.share.GroupHostLab;
import sfo.testing.HostTest;

@ResourceLock("group hosts")
class GroupServersTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    @Test
    void underSystemdAServerIsAUnitOfItsOwn() {
        Server server = new GroupServers(new Exec(), Path.of("/run/sfo")).server("office", "smb");
        assertThat(GroupServers.asUnit(server, List.of("smbd"), Path.of("/log")))
                .startsWith("systemd-run", "--quiet", "--collect", "--unit=sfo-office-smb")
                .contains("--property=OOMPolicy=continue")
                .endsWith("--", "smbd");
    }

    @Test
    void withoutAGroupHostItSaysWhatIsMissing() {
        GroupServers servers = new GroupServers(new Exec(), dir);
        Server server = servers.server("sv-nowhere", "smb");
        Call call = Call.within(Duration.ofSeconds(5));
        assertThatThrownBy(() -> servers.start(server, List.of("true"), List.of(), call))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("does not exist at /run/netns/sfo-sv-nowhere")
                .hasMessageContaining("sfo resume");
    }

    @Test
    void aGroupsNameIsNoPath() {
        GroupServers servers = new GroupServers(new Exec(), dir);
        assertThatThrownBy(() -> servers.server("../etc", "smb")).hasMessageContaining("../etc");
    }

    @Test
    void tellsWhetherTwoViewsSeeTheSameAtAPlace() {
        String host = """
                27 1 8:1 / / rw - ext4 /dev/sda1 rw
                30 27 0:24 / /run rw - tmpfs tmpfs rw
                41 27 7:0 / /srv/my\\040tank rw - ext4 /dev/loop0 rw
                """;
        String server = """
                127 1 8:1 / / rw - ext4 /dev/sda1 rw
                130 127 0:99 / /run rw - tmpfs sfo-x rw
                131 130 0:24 /sfo /run/sfo rw - tmpfs tmpfs rw
                """;
        assertThat(MountTable.at(host, Path.of("/run/sfo/state"))).isEqualTo("0:24 /sfo/state");
        assertThat(MountTable.at(server, Path.of("/run/sfo/state"))).isEqualTo("0:24 /sfo/state");
        assertThat(MountTable.at(host, Path.of("/srv/my tank/data"))).isEqualTo("7:0 /data");
        assertThat(MountTable.at(server, Path.of("/srv/my tank/data"))).isEqualTo("8:1 /srv/my tank/data");
    }

    @Test
    @HostTest
    void waitsPastTheDeadlineOnlyForAServerThatIsWorking() throws Exception {
        GroupHostLab.assumeHost();
        try (GroupHostLab lab = new GroupHostLab("svbusy")) {
            GroupServers servers = new GroupServers(lab.exec, dir);
            Server server = servers.server(lab.group, "smb");
            AtomicInteger waits = new AtomicInteger();
            GroupServers.Wait secondTime = call -> servers.await(server, () -> "start", () -> waits.get() > 0, call);
            GroupServers.Wait counted = call -> {
                try {
                    secondTime.run(call);
                } finally {
                    waits.incrementAndGet();
                }
            };
            try {
                servers.start(server, List.of("sha256sum", "/dev/zero"), List.of(), GroupHostLab.call(20));
                assertThat(servers.whileBusy(server, GroupHostLab.call(3), counted)
                                .left())
                        .isPositive();
                servers.stop(server, Duration.ZERO, GroupHostLab.call(20));

                // The main process has work, but shares one processor with processes that take nearly all of its time.
                waits.set(0);
                String starved = "taskset -pc \"$(cut -d ' ' -f 39 /proc/$$/stat)\" $$; "
                        + "sha256sum /dev/zero & sha256sum /dev/zero & exec chrt --idle 0 sha256sum /dev/zero";
                servers.start(server, List.of("sh", "-c", starved), List.of(), GroupHostLab.call(20));
                assertThat(servers.whileBusy(server, GroupHostLab.call(3), counted)
                                .left())
                        .isPositive();
                servers.stop(server, Duration.ZERO, GroupHostLab.call(20));

                waits.set(0);
                servers.start(server, List.of("sleep", "600"), List.of(), GroupHostLab.call(20));
                assertThatThrownBy(() -> servers.whileBusy(server, GroupHostLab.call(3), counted))
                        .isInstanceOf(HostException.class);
            } finally {
                servers.stop(server, Duration.ZERO, GroupHostLab.call(20));
            }
        }
    }

    @Test
    @HostTest
    void aServerThatEndsAtOnceSaysWhy() throws Exception {
        GroupHostLab.assumeHost();
        try (GroupHostLab lab = new GroupHostLab("svends")) {
            GroupServers servers = new GroupServers(lab.exec, dir);
            Server server = servers.server(lab.group, "smb");
            Call call = GroupHostLab.call(20);
            servers.start(server, List.of("ls", "/no/such/folder"), List.of(), call);
            assertThatThrownBy(() -> servers.awaitListening(server, 445, call))
                    .hasMessageContaining("exited before it could listen on port 445")
                    .hasMessageContaining("/no/such/folder");
            servers.start(server, List.of("printf", "caf\\351 is no UTF-8"), List.of(), call);
            assertThatThrownBy(() -> servers.awaitListening(server, 445, call)).hasMessageContaining("is no UTF-8");
        }
    }

    @Test
    @HostTest
    void oneThatABusyMachineStartsLateIsWaitedFor() throws Exception {
        GroupHostLab.assumeHost();
        assumeTrue(Exec.find("socat").isPresent(), "skipped: socat is missing (apt-get install socat)");
        try (GroupHostLab lab = new GroupHostLab("svlate")) {
            GroupServers servers = new GroupServers(lab.exec, dir);
            Server server = servers.server(lab.group, "smb");
            Call call = GroupHostLab.call(30);
            CompletableFuture<Void> waits = CompletableFuture.runAsync(() -> {
                try {
                    servers.awaitListening(server, 445, call);
                } catch (HostException e) {
                    throw new CompletionException(e);
                }
            });
            assertThatThrownBy(() -> waits.get(2, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
            servers.start(server, List.of("socat", "TCP-LISTEN:445,fork", "-"), List.of(), call);
            waits.get(30, TimeUnit.SECONDS);
            servers.stop(server, Duration.ofSeconds(2), call);
        }
    }

    @Test
    @HostTest
    void theEndOfAServerIsToldButNotThatOfWhatItDoesForAClient() throws Exception {
        GroupHostLab.assumeHost();
        try (GroupHostLab lab = new GroupHostLab("svtold")) {
            GroupServers servers = new GroupServers(lab.exec, dir);
            BlockingQueue<String> told = new LinkedBlockingQueue<>();
            servers.whenEnded(told::add);
            Server server = servers.server(lab.group, "smb");
            Path forks = Files.writeString(dir.resolve("forks"), "while :; do sleep 1000; done\n");
            servers.start(server, List.of("/bin/sh", forks.toString()), List.of(), GroupHostLab.call(5));
            org.awaitility.Awaitility.await()
                    .until(() -> servers.processes(server).size() == 2);

            List<ProcessHandle> both = servers.processes(server);
            ProcessHandle child = both.stream()
                    .filter(process -> process.parent().filter(both::contains).isPresent())
                    .findFirst()
                    .orElseThrow();
            child.destroyForcibly();
            org.awaitility.Awaitility.await()
                    .until(() -> servers.processes(server).size() == 2 && !child.isAlive());
            assertThat(told.poll(6, TimeUnit.SECONDS)).isNull();

            servers.stop(server, Duration.ofSeconds(2), GroupHostLab.call(5));
            assertThat(told.poll(10, TimeUnit.SECONDS)).isEqualTo(lab.group);
            assertThat(told.poll(1, TimeUnit.SECONDS)).isNull();
        }
    }

    @Test
    @HostTest
    void whatIgnoresATermIsKilledAndNothingIsLeft() throws Exception {
        GroupHostLab.assumeHost();
        try (GroupHostLab lab = new GroupHostLab("svstub")) {
            GroupServers servers = new GroupServers(lab.exec, dir);
            Server server = servers.server(lab.group, "smb");
            Path stubborn = Files.writeString(dir.resolve("stubborn"), "trap '' TERM; while :; do sleep 1; done\n");
            servers.start(server, List.of("/bin/sh", stubborn.toString()), List.of(), GroupHostLab.call(5));
            org.awaitility.Awaitility.await()
                    .until(() -> servers.processes(server).size() == 2);
            servers.stop(server, Duration.ofMillis(100), GroupHostLab.call(5));
            assertThat(lab.processes()).isEmpty();
            assertThat(server.folder()).doesNotExist();
        }
    }

    @Test
    @HostTest
    void aServerIsNotStartedWhileItsPortStillAcceptsConnections() throws Exception {
        GroupHostLab.assumeHost();
        try (GroupHostLab lab = new GroupHostLab("svport")) {
            GroupServers servers = new GroupServers(lab.exec, dir);
            Server server = servers.server(lab.group, "smb");
            List<String> command = List.of("sleep", "600");
            try (ServerSocket previous =
                    Namespace.of(lab.group).call(() -> new ServerSocket(445, 1000), GroupHostLab.call(20))) {
                assertThatThrownBy(() -> servers.start(
                                server, previous.getLocalPort(), command, List.of(), GroupHostLab.call(1)))
                        .isInstanceOf(HostException.class);
                assertThat(servers.processes(server)).isEmpty();
            }
            servers.start(server, 445, command, List.of(), GroupHostLab.call(20));
            assertThat(servers.processes(server)).hasSize(1);
            servers.stop(server, Duration.ZERO, GroupHostLab.call(20));
        }
    }

    @Test
    @HostTest
    void aServerThatIsStoppedRightAfterItsStartLeavesNoProcess() throws Exception {
        GroupHostLab.assumeHost();
        try (GroupHostLab lab = new GroupHostLab("svsoon")) {
            GroupServers servers = new GroupServers(lab.exec, dir);
            Server server = servers.server(lab.group, "smb");
            servers.start(server, List.of("sleep", "600"), List.of(), GroupHostLab.call(20));
            assertThat(servers.processes(server)).isNotEmpty();
            servers.stop(server, Duration.ZERO, GroupHostLab.call(20));
            assertThat(lab.processes()).isEmpty();
        }
    }
}
