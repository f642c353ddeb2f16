package sfo.ops.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.share.ServerHost;
import sfo.testing.HostTest;

@HostTest
class GroupServersTest extends Sandbox {
    private final GroupServers servers = TestServers.in(EXEC, dir);

    @Test
    void underSystemdAServerIsAUnitOfItsOwn() {
        Server server = TestServers.in(EXEC, Path.of("/run/sfo")).server("office", "smb");
        assertThat(GroupServers.asUnit(server, List.of("smbd"), Path.of("/log")))
                .startsWith("systemd-run", "--quiet", "--collect", "--unit=sfo-office-smb")
                .contains("--property=OOMPolicy=continue")
                .endsWith("--", "smbd");
    }

    @Test
    void reportsAMissingNamespace() {
        Server server = servers.server("sv-nowhere", "smb");
        Call call = call();
        assertThatThrownBy(() -> servers.start(server, List.of("true"), List.of(), call))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("does not exist at /run/netns/sfo-sv-nowhere")
                .hasMessageContaining("sfo resume");
    }

    @Test
    void rejectsPathAsGroupName() {
        assertThatThrownBy(() -> servers.server("../etc", "smb")).hasMessageContaining("../etc");
    }

    @Test
    void comparesAPathAcrossMountNamespaces() {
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

    @Nested
    class InANamespace {
        private final ServerHost host = new ServerHost(GroupServersTest.this);
        private final Server server = servers.server(host.group, "smb");

        @Test
        void aProgramsNameStandsForItsOldestProcess() throws Exception {
            servers.start(server, List.of("perl", "-e", "fork or fork or exec 'sleep', 600; sleep"), List.of(), call());
            servers.await(server, () -> "fork", () -> servers.programs(server).containsKey("sleep"), call());
            ProcessHandle main = ProcessHandle.of(
                            Objects.requireNonNull(servers.programs(server).get("perl")))
                    .orElseThrow();
            assertThat(main.descendants()).hasSize(2);
        }

        @Test
        void waitsPastTheDeadlineOnlyForAServerThatIsWorking() throws Exception {
            AtomicInteger waits = new AtomicInteger();
            GroupServers.Wait secondTime = call -> servers.await(server, () -> "start", () -> waits.get() > 0, call);
            GroupServers.Wait counted = call -> {
                try {
                    secondTime.run(call);
                } finally {
                    waits.incrementAndGet();
                }
            };
            servers.start(server, List.of("sha256sum", "/dev/zero"), List.of(), call());
            assertThat(servers.whileBusy(server, call(3), counted).left()).isPositive();
            servers.stop(server, Duration.ZERO, call());

            // Starve the main process: it is runnable, but other processes take nearly all the time of its processor.
            waits.set(0);
            String starved = "taskset -pc \"$(cut -d ' ' -f 39 /proc/$$/stat)\" $$; "
                    + "sha256sum /dev/zero & sha256sum /dev/zero & exec chrt --idle 0 sha256sum /dev/zero";
            servers.start(server, List.of("sh", "-c", starved), List.of(), call());
            assertThat(servers.whileBusy(server, call(3), counted).left()).isPositive();
            servers.stop(server, Duration.ZERO, call());

            waits.set(0);
            servers.start(server, List.of("sleep", "600"), List.of(), call());
            assertThatThrownBy(() -> servers.whileBusy(server, call(3), counted))
                    .isInstanceOf(HostException.class);
        }

        @Test
        void reportsWhyServerExitedAtStartup() throws Exception {
            Call call = call();
            servers.start(server, List.of("ls", "/no/such/folder"), List.of(), call);
            assertThatThrownBy(() -> servers.awaitListening(server, 445, call))
                    .hasMessageContaining("exited before it could listen on port 445")
                    .hasMessageContaining("/no/such/folder");
            servers.start(server, List.of("printf", "caf\\351 is no UTF-8"), List.of(), call);
            assertThatThrownBy(() -> servers.awaitListening(server, 445, call)).hasMessageContaining("is no UTF-8");
        }

        @Test
        void waitsForAServerThatStartsLate() throws Exception {
            require("socat");

            Call call = call();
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

        @Test
        void reportsTheExitOfAServerButNotOfItsChild() throws Exception {
            BlockingQueue<String> told = new LinkedBlockingQueue<>();
            servers.whenEnded(told::add);
            Path forks = Files.writeString(dir.resolve("forks"), "while :; do sleep 1000; done\n");
            servers.start(server, List.of("/bin/sh", forks.toString()), List.of(), call());
            until(() -> servers.processes(server).size() == 2);

            List<ProcessHandle> both = servers.processes(server);
            ProcessHandle child = both.stream()
                    .filter(process -> process.parent().filter(both::contains).isPresent())
                    .findFirst()
                    .orElseThrow();
            child.destroyForcibly();
            until(() -> servers.processes(server).size() == 2 && !child.isAlive());
            assertThat(told.poll(6, TimeUnit.SECONDS)).isNull();

            servers.stop(server, Duration.ofSeconds(2), call());
            assertThat(told.poll(10, TimeUnit.SECONDS)).isEqualTo(host.group);
            assertThat(told.poll(1, TimeUnit.SECONDS)).isNull();
        }

        @Test
        void killsAServerThatIgnoresSigterm() throws Exception {
            Path stubborn = Files.writeString(dir.resolve("stubborn"), "trap '' TERM; while :; do sleep 1; done\n");
            servers.start(server, List.of("/bin/sh", stubborn.toString()), List.of(), call());
            until(() -> servers.processes(server).size() == 2);
            servers.stop(server, Duration.ofMillis(100), call());
            assertThat(host.processes()).isEmpty();
            assertThat(server.folder()).doesNotExist();
        }

        @Test
        void aServerIsNotStartedWhileItsPortStillAcceptsConnections() throws Exception {
            List<String> command = List.of("sleep", "600");
            try (ServerSocket previous = Namespace.of(host.group).call(() -> new ServerSocket(445, 1000), call())) {
                assertThatThrownBy(() -> servers.start(server, previous.getLocalPort(), command, List.of(), call(1)))
                        .isInstanceOf(HostException.class);
                assertThat(servers.processes(server)).isEmpty();
            }
            servers.start(server, 445, command, List.of(), call());
            assertThat(servers.processes(server)).hasSize(1);
            servers.stop(server, Duration.ZERO, call());
        }

        @Test
        void aServerThatIsStoppedRightAfterItsStartLeavesNoProcess() throws Exception {
            servers.start(server, List.of("sleep", "600"), List.of(), call());
            assertThat(servers.processes(server)).isNotEmpty();
            servers.stop(server, Duration.ZERO, call());
            assertThat(host.processes()).isEmpty();
        }
    }
}
