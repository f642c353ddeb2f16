package sfo.it.cluster;

import java.time.Duration;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;

/** A host on which a scenario can run programs: an appliance, a client, the switch or this machine. */
public interface Shell {
    Shell LOCAL = argv -> argv;

    /** Returns the local command line that runs a program on this host, with its standard streams and exit code. */
    List<String> command(List<String> argv);

    default Exec.Output exec(Duration limit, List<String> argv, String stdin) {
        return Unchecked.get(() -> new Exec().run(Call.within(limit), command(argv), stdin));
    }
    /** Runs a program, whatever its exit code. */
    default Exec.Output exec(String... argv) {
        return exec(Wait.LIMIT, List.of(argv), "");
    }
    /** Runs a program that must succeed, and returns its output. */
    default String output(String... argv) {
        Exec.Output output = exec(argv);
        if (!output.ok()) {
            throw new AssertionError("on " + this + ", " + String.join(" ", argv) + ": " + output);
        }
        return output.out();
    }
    /** Runs a script in which every command must succeed, and returns its output. */
    default String sh(String script) {
        return output("sh", "-ec", script);
    }

    default boolean succeeds(String script) {
        return exec("sh", "-ec", script).ok();
    }
    /** Starts a script that runs until it ends or the host loses its power. */
    default void spawn(String script) {
        output("sh", "-c", "setsid -f sh -c \"$0\" </dev/null >/dev/null 2>&1", script);
    }
}
