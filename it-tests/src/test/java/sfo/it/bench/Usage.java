package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.it.cluster.Node;

/** The resource usage of one or more processes, as reported by the kernel.
 * @param descriptors open files, sockets and pipes */
public record Usage(int processes, int descriptors, int threads, double residentMiB) {
    public static final Usage NONE = new Usage(0, 0, 0, 0);

    private static final Path PROC = Path.of("/proc");

    public static Usage of(long pid) {
        return of(PROC.resolve(String.valueOf(pid))).orElseThrow(() -> new IllegalStateException("no process " + pid));
    }

    /** The usage of a namespace appliance's processes, by name. The agent's name is {@code java}. */
    public static Map<String, Usage> ofAppliance(Node node) throws IOException {
        Path own = Files.readSymbolicLink(PROC.resolve(node.local().pid() + "/ns/pid"));
        Map<String, Usage> all = new TreeMap<>();
        try (Stream<Path> processes = Files.list(PROC)) {
            for (Path process : processes.filter(Usage::isProcess).toList()) {
                Optional<String> name = name(process, own);
                Optional<Usage> usage = name.flatMap(known -> of(process));
                usage.ifPresent(more -> all.merge(name.orElseThrow(), more, Usage::plus));
            }
        }
        return all;
    }

    private static boolean isProcess(Path path) {
        return path.getFileName().toString().matches("\\d+");
    }

    /** The process's name; empty if it has exited or is in another PID namespace. */
    private static Optional<String> name(Path process, Path namespace) {
        try {
            return Files.readSymbolicLink(process.resolve("ns/pid")).equals(namespace)
                    ? Optional.of(Files.readString(process.resolve("comm")).strip())
                    : Optional.empty();
        } catch (IOException gone) {
            return Optional.empty();
        }
    }

    private static Optional<Usage> of(Path process) {
        try (Stream<Path> descriptors = Files.list(process.resolve("fd"));
                Stream<String> status = Files.lines(process.resolve("status"))) {
            Map<String, Double> counted = new TreeMap<>();
            status.filter(line -> line.startsWith("Threads:") || line.startsWith("VmRSS:"))
                    .forEach(line -> counted.put(
                            line.substring(0, line.indexOf(':')), Double.parseDouble(line.replaceAll("\\D", ""))));
            int threads = counted.getOrDefault("Threads", 0.0).intValue();
            return Optional.of(
                    new Usage(1, (int) descriptors.count(), threads, counted.getOrDefault("VmRSS", 0.0) / 1024));
        } catch (IOException | java.io.UncheckedIOException gone) {
            return Optional.empty();
        }
    }

    private Usage plus(Usage other) {
        return new Usage(
                processes + other.processes,
                descriptors + other.descriptors,
                threads + other.threads,
                residentMiB + other.residentMiB);
    }
}
