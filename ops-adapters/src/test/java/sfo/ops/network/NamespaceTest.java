package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.ProcFs;
import sfo.testing.HostTest;

@HostTest
class NamespaceTest extends Sandbox {
    private static Path current() {
        return ProcFs.target(Path.of("/proc/thread-self/ns/net"));
    }

    @Test
    void aProbeOnLoopbackDoesNotCountAsAClient() throws Exception {
        Namespace other = addNamespace(id);
        ip(other, "link set lo up");
        Connections.Counters before = other.call(Connections::counters, call());
        other.call(
                () -> {
                    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                            var client = new Socket(server.getInetAddress(), server.getLocalPort());
                            var accepted = server.accept()) {
                        client.getOutputStream().write(1);
                        return accepted.getInputStream().read();
                    }
                },
                call());

        until(() -> other.call(Connections::counters, call()).showSameClients(before, Duration.ZERO));
    }

    @Test
    void findsADeviceOnlyByItsWholeNameAndInItsOwnNamespace() throws Exception {
        Namespace other = addNamespace(id);
        ip(other, "link add sfo-has0 type veth peer name sfo-has1");

        assertThat(other.has("sfo-has0", call())).isTrue();
        assertThat(other.has("sfo-has", call())).isFalse();
        assertThat(other.has("has0", call())).isFalse();
        assertThat(Namespace.OWN.has("sfo-has0", call())).isFalse();
    }

    @Test
    void reusesThreadsAndLeavesNoneInside() throws Exception {
        Namespace other = addNamespace(id);
        Path inside = other.call(NamespaceTest::current, call());
        Set<Thread> threads = new HashSet<>();
        for (int round = 0; round < 200; round++) {
            threads.add(other.call(Thread::currentThread, call()));
        }
        assertThatThrownBy(() -> other.call(() -> Files.size(dir.resolve("missing")), call()))
                .isInstanceOf(HostException.class);

        assertThat(threads).hasSizeLessThan(100);
        try (Stream<Path> tasks = Files.list(Path.of("/proc/self/task"))) {
            assertThat(tasks.map(task -> ProcFs.target(task.resolve("ns/net")))).doesNotContain(inside);
        }
        assertThat(other.call(() -> Namespace.OWN.call(NamespaceTest::current, call()), call()))
                .isEqualTo(current());
    }
}
