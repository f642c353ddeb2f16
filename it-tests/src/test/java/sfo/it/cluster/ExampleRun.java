package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.agent.control.client.ControlSocket;
import sfo.ops.exec.Exec;
import sfo.testing.HelpExamples;

/** Runs the examples in the commands' help that need one kind of setup. Every confirmation is answered with yes. */
public final class ExampleRun {
    /** An example belongs to the first setup whose pattern matches it. */
    public enum Setup {
        /**
         * {@code ManualTest} only parses these. They need a terminal, a host without an agent, systemd, apt, a domain, a
         * SAN, or a fault that only an operator can resolve.
         */
        NONE("group create|watch .*|(init|join|agent|demo)( .*)?|(service|plugin (install|remove)|domain) .*"
                + "|.* --iscsi .*|(resolve|target resolve|snapshot abandon) .*"),
        DRBD(".*drbd.*|volume (convert|encrypt) .*"),
        ZFS(".*zfs.*"),
        DISKS(".*( --backing |--shared|--btrfs).*"),
        NETWORKS(".*(fo1|--tiebreaker).*"),
        REAL_SERVERS("(user|drill|restore|target import|share close) .*|snapshot restore .* --from .*"),
        SIMULATED(".*");

        private final String pattern;

        Setup(String pattern) {
            this.pattern = pattern;
        }

        private static Setup of(String example) {
            return Stream.of(values())
                    .filter(setup -> example.matches(setup.pattern))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static final Pattern SIZE = Pattern.compile("(\\d+)[GT]\\b");

    private final List<String> remaining;
    private final Map<String, String> standIns = new LinkedHashMap<>();
    private final List<String> failures = new ArrayList<>();

    public ExampleRun(Setup setup) {
        remaining = new ArrayList<>(HelpExamples.all());
        remaining.removeIf(example -> Setup.of(example) != setup);
    }

    /** From now on, replaces this text in the examples: the name of a file, a host or a device, a number or a size. */
    public void standIn(String text, String replacement) {
        standIns.put(text, replacement);
    }

    /** For each beginning in turn, runs the examples that have it and have not run yet. */
    public void run(Node node, String... beginnings) {
        for (String beginning : beginnings) {
            take(beginning).forEach(example -> runTaken(node, example));
        }
    }

    /** The examples with this beginning that have not run yet. The caller must run them. */
    public List<String> take(String beginning) {
        List<String> examples =
                remaining.stream().filter(line -> line.startsWith(beginning)).toList();
        assertThat(examples).as("examples that begin with: %s", beginning).isNotEmpty();
        remaining.removeAll(examples);
        return examples;
    }

    /** The directories {@code /root}, {@code /etc}, {@code /tmp} and {@code /archive} are those in the cluster's. */
    public void runTaken(Node node, String example) {
        Path directory = Objects.requireNonNull(node.home().getParent());
        // Simulated mirrors and snapshots copy whole files, so the LUNs must be small.
        String line = example.startsWith("target ")
                ? SIZE.matcher(example).replaceAll(size -> 16 + Integer.parseInt(size.group(1)) / 20 + "M")
                : example;
        line = line.replaceAll(" (/(root|etc|tmp|archive)/)", " " + directory + "$1");
        for (Map.Entry<String, String> standIn : standIns.entrySet()) {
            line = line.replace(standIn.getKey(), standIn.getValue());
        }
        List<String> arguments = new ArrayList<>(HelpExamples.arguments(line));
        if (!arguments.contains("-y") && !example.matches("(version|help).*")) {
            arguments.add("-y");
        }
        Exec.Output output = ControlSocket.ask(node.socket(), Duration.ofMinutes(5), arguments, directory);
        System.out.println(node + "# sfo " + example + (output.ok() ? "" : "\n" + output));
        if (!output.ok()) {
            failures.add(example + ": " + output);
        }
    }

    public void assertAllSucceeded() {
        assertThat(failures).as("examples that failed").isEmpty();
        assertThat(remaining).as("examples that have not run").isEmpty();
    }
}
