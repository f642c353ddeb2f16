package sfo.ops.volume.qemu.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.exec.Native;
import sfo.testing.HostTest;
import sfo.testing.KernelSupport;

@HostTest
class StorageDaemonTest extends Sandbox {
    private final StorageDaemon daemon = new StorageDaemon(EXEC, dir, "core", event -> {});

    @BeforeEach
    void requireQemu() {
        require(StorageDaemon.TOOL);
        atEnd(() -> daemon.end(call()));
    }

    /**
     * Freezes the daemon just before the first request. The test thaws it later, in case the daemon answered before it
     * was frozen.
     */
    @Test
    void restartsADaemonThatDoesNotAnswerAtFirst() throws Exception {
        List<String> said = new CopyOnWriteArrayList<>();
        Call call = new Call("", System.nanoTime() + TimeUnit.SECONDS.toNanos(40), said::add);
        CompletableFuture<Long> frozen = CompletableFuture.supplyAsync(() -> {
            OptionalLong pid = daemon.pid();
            while (pid.isEmpty()) {
                Thread.onSpinWait();
                pid = daemon.pid();
            }
            attempt("kill", "-STOP", pid.getAsLong());
            return pid.getAsLong();
        });
        CompletableFuture<Void> thawed = frozen.thenAcceptAsync(
                pid -> attempt("kill", "-CONT", pid), CompletableFuture.delayedExecutor(6, TimeUnit.SECONDS));
        daemon.start(List.of(), Map.of(), call);
        thawed.get(20, TimeUnit.SECONDS);
        assertThat(daemon.execute(call, "query-version", Map.of()).has("qemu")).isTrue();
        System.out.println("frozen " + frozen.get() + ", runs " + daemon.pid() + ": " + said);
        assertThat(said).hasSize(daemon.pid().getAsLong() == frozen.get() ? 0 : 1);
    }

    /** A snapshot and the monitor can both send requests right after an agent starts. */
    @Test
    void answersConcurrentRequests() throws Exception {
        Call call = call();
        ExecutorService threads = Executors.newCachedThreadPool();
        atEnd(threads::shutdown);
        daemon.start(List.of(), Map.of(), call);
        Callable<JsonNode> asks = () -> daemon.execute(call, "query-version", Map.of());
        for (int round = 0; round < 20; round++) {
            daemon.disconnect();
            for (Future<JsonNode> answer : threads.invokeAll(List.of(asks, asks, asks))) {
                assertThat(answer.get().has("qemu")).isTrue();
            }
        }
    }

    /** The kernel marks an I/O flusher with the process flag PF_MEMALLOC_NOIO. */
    @Test
    void marksTheDaemonAsAnIoFlusher() throws Exception {
        KernelSupport.assume(Native.startsDisks(true), "CAP_SYS_RESOURCE to this process");
        Native.startsDisks(false);

        daemon.start(List.of(), Map.of(), call());
        assertThat(flags(String.valueOf(daemon.pid().getAsLong())) & 0x80000).isNotZero();
        assertThat(flags("thread-self") & 0x80000).isZero();
    }

    private static long flags(String process) throws IOException {
        String stat = Files.readString(Path.of("/proc", process, "stat"));
        return Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ")[6]);
    }
}
