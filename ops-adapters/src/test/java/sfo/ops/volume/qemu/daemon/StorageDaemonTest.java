package sfo.ops.volume.qemu.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.testing.HostTest;
import sfo.testing.KernelSupport;

@Timeout(60)
@HostTest
class StorageDaemonTest {
    private final Exec exec = new Exec();

    /** It is frozen in the moment in which it would be asked first; should that come too late, it goes on. */
    @Test
    void oneThatDoesNotAnswerAtFirstIsStartedAgain(@TempDir Path folder) throws Exception {
        assumeTrue(Exec.find(StorageDaemon.TOOL).isPresent(), "skipped: no " + StorageDaemon.TOOL);
        List<String> said = new CopyOnWriteArrayList<>();
        Call call = new Call("", System.nanoTime() + TimeUnit.SECONDS.toNanos(40), said::add);
        StorageDaemon daemon = new StorageDaemon(exec, folder, "core", event -> {});
        CompletableFuture<Long> frozen = CompletableFuture.supplyAsync(() -> {
            OptionalLong pid = daemon.pid();
            while (pid.isEmpty()) {
                Thread.onSpinWait();
                pid = daemon.pid();
            }
            signal("STOP", pid.getAsLong());
            return pid.getAsLong();
        });
        CompletableFuture<Void> thawed = frozen.thenAcceptAsync(
                pid -> signal("CONT", pid), CompletableFuture.delayedExecutor(6, TimeUnit.SECONDS));
        try {
            daemon.start(List.of(), call);
            thawed.get(20, TimeUnit.SECONDS);
            assertThat(daemon.execute(call, "query-version", Map.of()).has("qemu"))
                    .isTrue();
            System.out.println("frozen " + frozen.get() + ", runs " + daemon.pid() + ": " + said);
            assertThat(said).hasSize(daemon.pid().getAsLong() == frozen.get() ? 0 : 1);
        } finally {
            daemon.end(Call.within(Duration.ofSeconds(10)));
        }
    }

    /** As a snapshot and the watch do, of an agent that has just started. */
    @Test
    void severalThatAskAtOnceAreAllAnswered(@TempDir Path folder) throws Exception {
        assumeTrue(Exec.find(StorageDaemon.TOOL).isPresent(), "skipped: no " + StorageDaemon.TOOL);
        StorageDaemon daemon = new StorageDaemon(exec, folder, "core", event -> {});
        Call call = Call.within(Duration.ofSeconds(30));
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            daemon.start(List.of(), call);
            Callable<JsonNode> asks = () -> daemon.execute(call, "query-version", Map.of());
            for (int round = 0; round < 20; round++) {
                daemon.disconnect();
                for (Future<JsonNode> answer : threads.invokeAll(List.of(asks, asks, asks))) {
                    assertThat(answer.get().has("qemu")).isTrue();
                }
            }
        } finally {
            threads.shutdown();
            daemon.end(Call.within(Duration.ofSeconds(10)));
        }
    }

    /** As the kernel shows it: PF_MEMALLOC_NOIO. */
    @Test
    void theKernelKnowsThatItIsPartOfADisk(@TempDir Path folder) throws Exception {
        assumeTrue(Exec.find(StorageDaemon.TOOL).isPresent(), "skipped: no " + StorageDaemon.TOOL);
        KernelSupport.assume(Native.startsDisks(true), "CAP_SYS_RESOURCE to this process");
        Native.startsDisks(false);
        StorageDaemon daemon = new StorageDaemon(exec, folder, "core", event -> {});
        try {
            daemon.start(List.of(), Call.within(Duration.ofSeconds(20)));
            assertThat(flags(String.valueOf(daemon.pid().getAsLong())) & 0x80000)
                    .isNotZero();
            assertThat(flags("thread-self") & 0x80000).isZero();
        } finally {
            daemon.end(Call.within(Duration.ofSeconds(10)));
        }
    }

    private static long flags(String process) throws IOException {
        String stat = Files.readString(Path.of("/proc", process, "stat"));
        return Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ")[6]);
    }

    private void signal(String signal, long pid) {
        try {
            exec.run(Call.within(Duration.ofSeconds(5)), "kill", "-" + signal, String.valueOf(pid));
        } catch (HostException e) {
            throw new IllegalStateException(e);
        }
    }
}
