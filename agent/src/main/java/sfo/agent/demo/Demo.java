package sfo.agent.demo;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.lab.EmbeddedLab;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.protocol.control.ExitCode;
import sfo.protocol.json.Json;

/** {@code sfo demo}. */
@Command(
        name = "sfo demo",
        mixinStandardHelpOptions = true,
        description = {
            "Run a group on this machine, cut the power of its active appliance, fail over, and fail back.",
            "Prints a timeline and the outage that the clients saw, then cleans up. With --web, you type each"
                    + " step and watch it in a browser."
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:No acknowledged write was lost and, without --web, the standby returned to its original state",
            "1:The demo failed; see the output",
            "2:Invalid arguments",
            "3:This machine does not support the requested mode; no changes were made",
            "130:Interrupted (Ctrl-C)"
        },
        footer = {"", "Examples:", "  sfo demo", "  sfo demo --web", "  sfo demo --mode embedded --json"})
public final class Demo implements Callable<Integer> {
    private enum Mode {
        namespaces,
        embedded
    }

    @Option(
            names = "--mode",
            paramLabel = "namespaces|embedded",
            description =
                    "namespaces: real mirrors, Samba and NFS-Ganesha on appliances in Linux namespaces; requires root."
                            + " embedded: simulated with files in one directory. Default: namespaces if this machine supports it.")
    private @Nullable Mode mode;

    @Option(
            names = "--web",
            description = "Keep the appliances running, print their dashboards' addresses, and read commands such as"
                    + " \"cut a\" and \"failover\" from standard input.")
    private boolean web;

    @Option(names = "--json", description = "Print the results as JSON on the last line.")
    private boolean json;

    @Option(
            names = "--keep",
            description = "Keep the directory with the settings, logs and volumes, and print its path.")
    private boolean keep;

    @Option(
            names = {"-y", "--yes"},
            description = "Install missing packages without asking. Implied by --mode namespaces.")
    private boolean yes;

    @Option(names = "--list-packages", description = "List the Debian packages that namespaces mode needs, and exit.")
    private boolean listPackages;

    private final long begin = System.nanoTime();
    private final PrintStream out = System.out;

    private Demo() {}

    public static void main(String[] words) {
        System.exit(new CommandLine(new Demo()).execute(words));
    }

    private void say(String text) {
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        out.printf("%4d.%03d  %s%n", millis / 1000, millis % 1000, text);
    }

    @Override
    public Integer call() {
        if (listPackages) {
            Machine.packages().forEach(out::println);
            return 0;
        }
        if (mode != Mode.embedded) {
            Optional<String> obstacle =
                    DemoSetup.prepare(new DemoSetup.Local(this::say), yes || mode == Mode.namespaces);
            if (obstacle.isPresent() && mode == Mode.namespaces) {
                say("Cannot run in namespaces: " + obstacle.get() + ". Try: sfo demo --mode embedded");
                return ExitCode.REFUSED.code();
            }
            obstacle.ifPresent(why -> say("Running in embedded mode: " + why));
            mode = obstacle.isPresent() ? Mode.embedded : Mode.namespaces;
        }
        boolean namespaces = mode == Mode.namespaces;
        try {
            if (web) {
                return interact(namespaces);
            }
            Figures figures;
            try (Lab lab = open(namespaces)) {
                figures = new DemoScript(lab, String.valueOf(mode), this::say).tell();
            }
            out.println();
            out.print(figures.table());
            if (!namespaces) {
                out.println();
                out.println("Embedded mode simulates the disks, servers and network. For real mirrors, Samba");
                out.println("and NFS, run as root on Debian: sfo demo --mode namespaces");
            }
            if (json) {
                out.println(Json.text(figures));
            }
            return figures.good() ? 0 : 1;
        } catch (IOException | RuntimeException e) {
            say("FAILED: " + (e instanceof IOException ? e.getMessage() : e));
            return 1;
        }
    }

    private Lab open(boolean namespaces) throws IOException {
        Lab lab = namespaces ? NamespaceLab.make(keep) : EmbeddedLab.make(keep);
        lab.closeAtExit();
        say("working directory: " + lab.folder() + (keep ? " (kept after the demo)" : ""));
        return lab;
    }

    private int interact(boolean namespaces) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        WebDemo.Result result;
        try (Lab lab = open(namespaces)) {
            result = WebDemo.run(lab, String.valueOf(mode), this::say, in, out);
        }
        if (json) {
            out.println(Json.text(result));
        }
        return result.lostWrites() == 0 ? 0 : 1;
    }
}
