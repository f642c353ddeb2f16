package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import sfo.agent.demo.Demo;
import sfo.agent.lab.Programs;
import sfo.it.cluster.Wait;
import sfo.protocol.json.Json;

/** {@code sfo demo} as a process, with its own temporary directory. */
final class DemoProcess implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(4);

    private final Process process;
    private final Path output;
    private final Path temporary;

    private DemoProcess(Process process, Path output, Path temporary) {
        this.process = process;
        this.output = output;
        this.temporary = temporary;
    }

    /** @param temporary a directory that several demos may share */
    static DemoProcess start(Path temporary, String name, String... arguments) throws IOException {
        // Reset SIGINT to its default action. A background job ignores SIGINT, and the demo would inherit that.
        List<String> argv = new ArrayList<>(List.of(
                "env",
                "--default-signal=INT",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + temporary));
        argv.addAll(Programs.NATIVE_ACCESS);
        String classes = System.getProperty("java.class.path");
        argv.addAll(List.of("-cp", System.getProperty("surefire.test.class.path", classes), Demo.class.getName()));
        argv.addAll(List.of(arguments));
        Path output = temporary.resolve(name + ".out");
        Process process = new ProcessBuilder(argv)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        return new DemoProcess(process, output, temporary);
    }

    String output() {
        try {
            return Files.readString(output);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    void awaitOutput(String text) {
        Wait.until(text, LIMIT, this::output, output -> output.contains(text) || !process.isAlive());
        assertThat(output()).contains(text);
    }

    /** Sends lines to the demo's standard input. */
    void type(String... lines) throws IOException {
        process.getOutputStream().write((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    void endInput() throws IOException {
        process.getOutputStream().close();
    }

    int awaitExit() throws InterruptedException {
        assertThat(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS))
                .as(output())
                .isTrue();
        return process.exitValue();
    }

    /** The measurements that the demo prints as JSON on its last line. */
    JsonNode figures() throws IOException {
        List<String> lines = output().lines().toList();
        return Json.MAPPER.readTree(lines.get(lines.size() - 1));
    }

    /** Sends SIGINT to the demo alone, and not to its process group. */
    void interrupt() throws IOException, InterruptedException {
        new ProcessBuilder("sh", "-c", "kill -INT " + process.pid()).start().waitFor();
    }

    void kill() {
        process.destroyForcibly();
    }

    List<Path> labDirectories() throws IOException {
        try (Stream<Path> list = Files.list(temporary)) {
            return list.filter(p -> p.getFileName().toString().startsWith("sfo-lab-"))
                    .toList();
        }
    }

    /** Processes whose command line names a lab's directory, except the demo. */
    List<String> processesLeft() {
        return ProcessHandle.allProcesses()
                .filter(p -> p.pid() != process.pid())
                .map(p -> read(Path.of("/proc/" + p.pid() + "/cmdline")))
                .filter(line -> line.contains(temporary + "/sfo-lab-"))
                .toList();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file).replace('\0', ' ');
        } catch (IOException gone) {
            return "";
        }
    }

    /** This host's loop devices and mounts that still refer to files in a demo's lab directory. */
    private List<String> devicesLeft() throws IOException {
        List<String> left = new ArrayList<>();
        try (Stream<Path> blocks = Files.list(Path.of("/sys/block"))) {
            for (Path block : blocks.toList()) {
                left.add(read(block.resolve("loop/backing_file")).strip());
            }
        }
        left.addAll(Files.readAllLines(Path.of("/proc/self/mountinfo")));
        left.removeIf(line -> !line.contains("/sfo-lab-") || !line.contains(temporary.toString()));
        return left;
    }

    /** The machine's own NICs and named network namespaces. */
    static List<String> networks() throws IOException {
        List<String> names = new ArrayList<>();
        for (String directory : List.of("/sys/class/net", "/run/netns")) {
            if (Files.isDirectory(Path.of(directory))) {
                try (Stream<Path> all = Files.list(Path.of(directory))) {
                    all.map(Path::toString).sorted().forEach(names::add);
                }
            }
        }
        return names;
    }

    void assertNothingLeft() throws IOException {
        Wait.until("no process remains", Duration.ofSeconds(15), this::processesLeft, List::isEmpty);
        Wait.until("no loop device or mount remains", Duration.ofSeconds(15), this::devicesLeft, List::isEmpty);
        assertThat(labDirectories()).as(output()).isEmpty();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
