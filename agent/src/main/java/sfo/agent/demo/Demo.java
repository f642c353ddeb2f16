package sfo.agent.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.protocol.control.ExitCode;
import sfo.protocol.json.Json;

/** {@code sfo demo}. */
@Command(
        name = "sfo demo",
        mixinStandardHelpOptions = true,
        description = {
            "A group on this machine: serves, has the power of its appliance cut, fails over, and goes back.",
            "Prints what happens, with times, and what the clients saw. Leaves nothing behind."
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:no acknowledged write was lost, and the survivor's host ended as it began",
            "1:it did not; the output says what",
            "2:wrong words",
            "3:this machine can't do that mode; nothing touched",
            "130:Ctrl-C"
        },
        footer = {"", "Examples:", "  sfo demo", "  sfo demo --mode embedded --json"})
public final class Demo implements Callable<Integer> {
    private enum Mode {
        namespaces,
        embedded
    }

    @Option(
            names = "--mode",
            paramLabel = "namespaces|embedded",
            description =
                    "namespaces: real mirrors, Samba and NFS-Ganesha on appliances made of namespaces; needs root."
                            + " embedded: the same as files below one folder. By default what this machine allows.")
    private @Nullable Mode mode;

    @Option(names = "--json", description = "The figures as JSON on the last line.")
    private boolean json;

    @Option(names = "--keep", description = "Leave the folder with settings, logs and volumes in place, and say where.")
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
            Machine.PACKAGES.forEach(out::println);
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
            Figures figures;
            try (Lab lab = namespaces ? NamespaceLab.make(keep) : EmbeddedLab.make(keep)) {
                lab.closeAtExit();
                say("everything lies in " + lab.folder() + (keep ? ", and is kept" : ""));
                figures = new Story(lab, String.valueOf(mode), this::say).tell();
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
}
