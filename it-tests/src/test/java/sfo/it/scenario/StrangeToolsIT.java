package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Reply;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** A failover is refused, completes or is rolled back if any call of a tool prints garbage or a gigabyte, fails silently or hangs. */
@Tag("I2")
@LongTest
@Execution(CONCURRENT)
class StrangeToolsIT extends Scenario {
    private static final int ROUNDS = 10;

    /** @param calls the least number of calls in a failover */
    private record Tool(String name, int calls, boolean daemon) {}

    private static final List<Tool> TOOLS = List.of(
            new Tool("ip", 8, false),
            new Tool("nft", 3, false),
            new Tool("mount", 1, false),
            new Tool("qemu-storage-daemon", 1, true),
            new Tool("smbd", 1, true),
            new Tool("ganesha.nfsd", 1, true),
            new Tool("tgtd", 1, true));
    private static final List<String> FAULTS = List.of(
            "printf '\\377\\000{\"a\": [1,\\n'; exit 0", "exit 1", "head -c 1G /dev/zero; exit 0", "exec sleep 3600");

    /** @param call the faulty call, counted from 0 */
    private record Round(String tool, String fault, int call) {}

    private static List<Round> rounds() {
        long seed = CrashRound.seed();
        System.out.println("seed " + seed);
        List<Round> all = new ArrayList<>();
        for (Tool tool : TOOLS) {
            // For a daemon, use only the first two faults, which exit at once. The agent finds daemons by name and
            // would mistake a running fake for the real one.
            for (String fault : tool.daemon() ? FAULTS.subList(0, 2) : FAULTS) {
                IntStream.range(0, tool.calls()).forEach(call -> all.add(new Round(tool.name(), fault, call)));
            }
        }
        Collections.shuffle(all, new Random(seed));
        return CrashRound.asked(all, ROUNDS).toList();
    }

    @Test
    void failoverIsRefusedDoneOrUndone() throws Exception {
        serve(localServers().group("--lease 5"));
        a.sfo.must("target create demo disk --client 10.77.0.0/24 --size 16M");
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(50);
        SurvivorState before = SurvivorState.afterPowerCut(cluster);
        boolean anyReached = false;
        for (Round round : rounds()) {
            Path directory = Files.createTempDirectory(cluster.folder(), "round");
            String prelude = """
                    echo >>%1$s/calls
                    if [ "$(wc -l <%1$s/calls)" -gt %2$d ] && mkdir %1$s/reached 2>/dev/null; then %3$s; fi
                    """.formatted(directory, round.call(), round.fault());
            Reply reply = withWrapper(round.tool(), prelude, () -> b.sfo.attempt("failover demo"));
            boolean reached = Files.exists(directory.resolve("reached"));
            anyReached |= reached;
            System.out.println(round + (reached ? ": exit " + reply.exit() : " was not reached"));
            assertThat(reply.exit()).as("%s: %s", round, reply).isIn(0, 3, 4);
            if (reply.exit() == 0) {
                writer.awaitWrites(20);
                cluster.failBack(b);
                writer.awaitWrites(20);
                before = SurvivorState.afterPowerCut(cluster);
            } else {
                before.assertRestored(round + ": " + reply);
            }
        }
        assertThat(anyReached).as("a faulty call was reached").isTrue();
        b.sfo.must("failover demo");
        writer.awaitWrites(20);
        writer.assertNothingLost();
    }

    @Test
    void moveWaitsForADestinationThatRespondsButInspectsItsNicsSlowly() throws Exception {
        serve(localServers());
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(20);
        Path delayed = cluster.folder().resolve("delayed");
        String prelude = """
                if [ "$*" = "-j -d -batch -" ]; then
                    questions=$(cat)
                    [[ $questions != *"route show table all"* ]] || { touch %s; sleep 3.5; }
                    exec <<<"$questions"
                fi
                """.formatted(delayed);
        withWrapper("ip", prelude, () -> a.sfo.must("move demo"));
        assertThat(delayed).exists();
        writer.awaitWrites(20);
        writer.assertNothingLost();
    }

    /** Runs a command while b executes {@code prelude} before each call of a tool. */
    private Reply withWrapper(String name, String prelude, Supplier<Reply> command) throws IOException {
        Path tool = Exec.find(name).orElseThrow();
        Path directory = Files.createTempDirectory(cluster.folder(), name);
        String wrapper = "#!/bin/bash\n%sexec -a %s %s \"$@\"\n".formatted(prelude, name, directory.resolve(name));
        Files.writeString(directory.resolve("wrapper"), wrapper);
        b.sh("cd %s; cp %s %s; chmod 755 . wrapper; mount --bind wrapper %2$s".formatted(directory, tool, name));
        Reply reply = command.get();
        b.sh("umount --lazy " + tool); // Unmount lazily, because the agent may be running the tool.
        return reply;
    }
}
