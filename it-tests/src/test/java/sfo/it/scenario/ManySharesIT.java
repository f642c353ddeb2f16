package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.it.bench.ShareBenchmark;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A failover of 1,000 shares and 100 LUNs starts about as many processes as a failover of 20 shares and 2 LUNs. */
@LongTest
@HostTest
@ResourceLock("processors")
class ManySharesIT extends Scenario {
    private static final Pattern STARTED = Pattern.compile("execve\\(\"([^\"]+)\"");
    /** The tolerated number of extra processes. Periodic probes start a few more during a longer failover. */
    private static final int MORE = 10;
    /**
     * The tolerated number of extra {@code ip} calls, about half of the number of additional LUNs. A slow failover
     * calls it more often, because it polls longer for the carrier and inspects the network again.
     */
    private static final int MORE_IP = 49;

    @Test
    void moreSharesAndLunsNeedNoMoreProcesses(@TempDir Path folder) throws Exception {
        Map<String, Integer> few = started(20, 2, folder.resolve("few"));
        Map<String, Integer> many = started(1000, 100, folder.resolve("many"));
        System.out.println("processes started: for a few " + few + ", for many " + many);
        // The JDK's helper refuses to work for a running agent once Java has been updated.
        assertThat(few.keySet()).isNotEmpty().noneMatch(program -> program.endsWith("/jspawnhelper"));
        String counts = many + ", and for a few: " + few;
        assertThat(sum(many, false)).as(counts).isLessThanOrEqualTo(sum(few, false) + MORE);
        assertThat(sum(many, true)).as(counts).isLessThanOrEqualTo(sum(few, true) + MORE_IP);
    }

    /** How often b's agent and its children started each program during a failover. */
    private Map<String, Integer> started(int shares, int disks, Path log) throws Exception {
        Map<String, Integer> started = new TreeMap<>();
        serve(localServers().tools("strace", "tgtd").withoutVolume());
        List<RunningClient> clients = ShareBenchmark.addShares(cluster, shares, disks);
        a.cutPower();
        b.sfo.awaitDryRun("failover demo");

        Process trace = new ProcessBuilder(
                        "strace",
                        "-f",
                        "-qq",
                        "-e",
                        "trace=execve",
                        "-e",
                        "signal=none",
                        "-p",
                        String.valueOf(b.local().pid()))
                .redirectError(log.toFile())
                .start();
        Path status = Path.of("/proc/" + b.local().pid() + "/status");
        until("strace is attached", () -> Files.readAllLines(status).contains("TracerPid:\t" + trace.pid()));
        b.sfo.must("failover demo");
        clients.forEach(RunningClient::awaitWrite);
        // Use SIGKILL. On SIGTERM, strace stops each process in turn, and can deadlock if it stops a storage daemon
        // before a process that waits for its disk.
        trace.destroyForcibly();
        assertThat(trace.waitFor(20, TimeUnit.SECONDS)).isTrue();

        assertThat(client().sh("smbclient -s /dev/null -N -g -L //" + ADDRESS).lines())
                .filteredOn(line -> line.startsWith("Disk|s"))
                .hasSize(shares / 2);
        client().sh("for n in $(seq " + shares / 2 + "); do nfs-ls nfs://" + ADDRESS + "/old/s$n; done");
        clients.forEach(RunningClient::assertNothingLost);

        Matcher each = STARTED.matcher(Files.readString(log));
        while (each.find()) {
            // Count only paths that exist, because a PATH search also calls execve for each directory that lacks the
            // program.
            if (Files.exists(Path.of(each.group(1)))) {
                started.merge(each.group(1), 1, Integer::sum);
            }
        }
        return started;
    }

    /** @param ip whether to count {@code ip} alone, or every other program */
    private static int sum(Map<String, Integer> started, boolean ip) {
        return started.entrySet().stream()
                .filter(program -> program.getKey().endsWith("/ip") == ip)
                .mapToInt(Map.Entry::getValue)
                .sum();
    }
}
