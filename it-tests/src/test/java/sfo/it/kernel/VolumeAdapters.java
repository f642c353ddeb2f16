package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import sfo.it.cluster.Node;
import sfo.it.cluster.machine.UserModeLinux;
import sfo.ops.exec.Exec;

/**
 * Drives a volume's adapters on machines without agents. Each call is a new {@link VolumeDriver} process.
 *
 * @param backing the volume's backing on every appliance, or a front end of the built-in mirror
 */
record VolumeAdapters(String backing) {
    /** Runs actions that must succeed, and returns the states after them. */
    String must(Node node, int generation, String... actions) {
        return run(0, node, generation, actions);
    }

    /** Runs the actions, and asserts that the adapter refuses one of them. */
    String refused(Node node, int generation, String... actions) {
        return run(VolumeDriver.REFUSED, node, generation, actions);
    }

    private String run(int exit, Node node, int generation, String... actions) {
        Exec.Output output = node.exec(VolumeDriver.LIMIT.plusMinutes(1), command(node, generation, actions), "");
        assertThat(output.exit())
                .as("%s on %s: %s", List.of(actions), node, output)
                .isEqualTo(exit);
        return output.out();
    }

    /** Keeps the primary's adapters running during some work, as an agent does. */
    void whileRunning(Node node, Runnable work) {
        String start = "mkfifo /run/driver; setsid -f \"$@\" >/run/driver 2>&1 & grep -m 1 promote: /run/driver";
        node.output(Stream.concat(Stream.of("sh", "-ec", start, "sh"), command(node, 1, "promote", "stay").stream())
                .toArray(String[]::new));
        work.run();
        node.sh("rm /run/driver; pkill -x java || [ $? = 1 ]");
    }

    /** The export that the action {@code open} has printed. */
    static String target(String output) {
        return output.lines()
                .filter(line -> line.startsWith("target "))
                .findFirst()
                .orElseThrow()
                .substring("target ".length());
    }

    private List<String> command(Node node, int generation, String... actions) {
        List<String> argv = Machines.java(UserModeLinux.TARGET + "/test-classes");
        argv.addAll(List.of(
                VolumeDriver.class.getName(),
                node.data() + "/volume",
                node.name(),
                String.valueOf(generation),
                backing));
        argv.addAll(List.of(actions));
        return argv;
    }
}
