package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.harness.CrashRound;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/**
 * I2 where a tool of the survivor, at any of its calls, prints garbage or a gigabyte, fails without a word, or hangs: the
 * failover is refused, done or undone.
 */
@Tag("I2")
@LongTest
class StrangeToolsIT extends LabStories {
    private static final int ROUNDS = 10;

    /** @param calls how many a failover has of it, at least */
    private record Tool(String name, int calls, boolean daemon) {}

    private static final List<Tool> TOOLS = List.of(
            new Tool("ip", 8, false),
            new Tool("nft", 3, false),
            new Tool("mount", 1, false),
            new Tool("qemu-storage-daemon", 1, true),
            new Tool("smbd", 1, true),
            new Tool("ganesha.nfsd", 1, true),
            new Tool("tgtd", 1, true));

    private enum Way {
        GARBAGE("printf '\\377\\000{\"a\": [1,\\n'; exit 0"),
        SILENT_FAILURE("exit 1"),
        A_GIGABYTE("head -c 1G /dev/zero; exit 0"),
        HANGS("exec sleep 3600");

        private final String script;

        Way(String script) {
            this.script = script;
        }
    }

    /** @param call the one that is strange, from 0 */
    private record Round(String tool, Way way, int call) {}

    private static List<Round> rounds() {
        long seed = CrashRound.seed();
        System.out.println("seed " + seed);
        List<Round> all = new ArrayList<>();
        for (Tool tool : TOOLS) {
            for (Way way : Way.values()) {
                // a daemon that goes on is found by its name, and ended: nothing can be put in its place
                boolean ends = way == Way.GARBAGE || way == Way.SILENT_FAILURE;
                for (int call = 0; call < tool.calls() && (ends || !tool.daemon()); call++) {
                    all.add(new Round(tool.name(), way, call));
                }
            }
        }
        Collections.shuffle(all, new Random(seed));
        return CrashRound.asked(all, ROUNDS).toList();
    }

    @Test
    void theFailoverIsRefusedDoneOrUndone() throws Exception {
        onA("group set demo --lease 4 -y");
        onA("target create demo disk --volume tank --size 16M");
        Workload client = client("records");
        awaitMore(client, 50);
        NavigableMap<String, NavigableSet<String>> before = withoutA();
        int strange = 0;
        for (Round round : rounds()) {
            Path struck = lab.folder().resolve("strange/struck");
            Path tool = replace(round, struck);
            Exec.Output reply = type("b", "failover", Lab.GROUP);
            // The agent may be running the tool at this moment.
            inside("b", "umount", "--lazy", tool.toString());
            strange += Files.exists(struck) ? 1 : 0;
            System.out.println(round + (Files.exists(struck) ? " struck: " : " was not reached: ") + reply.exit());

            assertThat(reply.exit()).as("%s: %s", round, reply).isIn(0, 3, 4);
            if (reply.exit() == 0) {
                awaitMore(client, 20);
                lab.powerOn("a");
                goHome();
                awaitMore(client, 20);
                before = withoutA();
            } else {
                assertUndone(round + ": " + reply, before);
            }
        }
        assertThat(strange).as("calls that were strange").isPositive();
        mustFailover();
        awaitMore(client, 20);
        assertNothingLost(client);
    }

    @Test
    void aMoveWaitsForADestinationThatRespondsButInspectsItsNicsSlowly() throws Exception {
        Workload client = client("records");
        awaitMore(client, 20);
        Path delayed = lab.folder().resolve("delayed");
        Path tool = wrap("ip", """
                if [ "$*" = "-j -d -batch -" ]; then
                    questions=$(cat)
                    [[ $questions != *"route show table all"* ]] || { touch %s; sleep 3.5; }
                    exec <<<"$questions"
                fi
                """.formatted(delayed));
        Exec.Output reply = type("a", "move", Lab.GROUP);
        inside("b", "umount", "--lazy", tool.toString());

        assertThat(delayed).exists();
        assertThat(reply.exit()).as("%s", reply).isZero();
        awaitMore(client, 20);
        assertNothingLost(client);
    }

    /** On b; each call but that one goes to the tool itself. */
    private Path replace(Round round, Path struck) throws Exception {
        Path folder = Files.createDirectories(struck.getParent());
        Files.deleteIfExists(struck);
        Path calls = Files.writeString(folder.resolve("calls"), "");
        return wrap(round.tool(), """
                echo >>%1$s
                if [ "$(wc -l <%1$s)" -gt %2$d ] && mkdir %3$s 2>/dev/null; then
                    %4$s
                fi
                """.formatted(calls, round.call(), struck, round.way().script));
    }

    /** Makes b run {@code prelude} before each call of the tool. Returns the mount point of the wrapper. */
    private Path wrap(String name, String prelude) throws Exception {
        Path folder = Files.createDirectories(lab.folder().resolve("strange"));
        Path tool = Exec.find(name).orElseThrow();
        Path real = folder.resolve("real").resolve(name);
        inside("b", "sh", "-c", "mkdir -p " + real.getParent() + " && cp -n " + tool + " " + real);
        Path script = Files.writeString(
                folder.resolve("script"), "#!/bin/bash\n" + prelude + "exec -a " + name + " " + real + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        inside("b", "mount", "--bind", script.toString(), tool.toString());
        return tool;
    }
}
