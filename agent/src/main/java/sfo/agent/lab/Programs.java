package sfo.agent.lab;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;

/** Runs the product's own programs with the same JVM and class path as this process. */
public final class Programs {
    public static final String AGENT = "sfo.agent.boot.Main";
    public static final String TETHERED_AGENT = "sfo.agent.demo.Tethered";
    public static final String CLIENT = "sfo.protocol.control.Client";

    /** The JVM options that the journal, JNA and Akka need. The launcher passes the same. */
    public static final List<String> NATIVE_ACCESS =
            List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

    /** The product's modules, in the order of the launcher's class path. */
    private static final List<String> MODULES = List.of("agent", "protocol", "config", "ops-adapters");

    private final Path options;

    private Programs(Path options) {
        this.options = options;
    }

    /** Writes the common JVM options to a file in the directory, so that command lines stay short. */
    public static Programs in(Path folder) throws IOException {
        Path file = folder.resolve("java-options");
        Files.write(file, options());
        return new Programs(file);
    }

    private static List<String> options() {
        // Disable the JVM's performance data, because its files are named by PID, which is not unique across PID
        // namespaces.
        List<String> lines = new ArrayList<>(
                List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xshare:auto"));
        lines.addAll(List.of("-cp", "\"" + classPath().replace("\\", "\\\\") + "\""));
        return lines;
    }

    /**
     * Returns this JVM's class path. In a packaged build, returns the launcher's class path instead, which matches the
     * class data sharing archive.
     */
    public static String classPath() {
        Path own = Path.of(URI.create(Programs.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString()));
        Path target = own.resolveSibling("");
        if (Files.isRegularFile(own) && Files.isDirectory(target.resolve("lib"))) {
            List<String> entries = new ArrayList<>();
            for (String module : MODULES) {
                entries.add(target.resolve("../../" + module + "/target/" + module + "-" + version(own) + ".jar")
                        .normalize()
                        .toString());
            }
            entries.add(target.resolve("lib") + "/*");
            return String.join(java.io.File.pathSeparator, entries);
        }
        return Arrays.stream(System.getProperty("java.class.path").split(java.io.File.pathSeparator, -1))
                .map(entry -> Path.of(entry).toAbsolutePath())
                // Leave out the libraries that are needed only to generate keys.
                .filter(entry -> !entry.resolveSibling("").endsWith("lib/keys"))
                .map(Path::toString)
                .collect(Collectors.joining(java.io.File.pathSeparator));
    }

    private static Stream<String> classPathEntries() {
        return Arrays.stream(classPath().split(java.io.File.pathSeparator, -1));
    }

    private static String version(Path jar) {
        String name = jar.getFileName().toString();
        return name.substring("agent-".length(), name.length() - ".jar".length());
    }

    /** Whether the directory contains files that the programs need. */
    boolean needs(Path below) {
        return options.startsWith(below)
                || Path.of(System.getProperty("java.home")).startsWith(below)
                || classPathEntries().anyMatch(entry -> Path.of(entry).startsWith(below));
    }

    private List<String> java(List<String> more, String main, List<String> words) {
        List<String> argv = new ArrayList<>();
        argv.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        argv.add("@" + options);
        // The client's class archive is made without these, and the JVM prints errors about a difference.
        argv.addAll(main.equals(CLIENT) ? List.of() : NATIVE_ACCESS);
        argv.addAll(more);
        argv.add(main);
        argv.addAll(words);
        return argv;
    }

    public List<String> agent(String main, Path settings, Path temporary, String... properties) {
        // The same options as in the launcher.
        List<String> more = new ArrayList<>(List.of(
                "-Xms26m",
                "-Xmn6m",
                "-Xmx192m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:MinHeapFreeRatio=25",
                "-XX:MaxHeapFreeRatio=35",
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-XX:TrimNativeHeapInterval=60000",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:AsyncDeflationInterval=2000",
                "-Dsun.reflect.inflationThreshold=2147483647",
                "-Djava.io.tmpdir=" + temporary));
        more.addAll(archive("sfo.jsa"));
        for (String property : properties) {
            more.add("-D" + property);
        }
        return java(more, main, List.of("--config", settings.toString()));
    }

    /** The JVM flags that use a class archive, if {@code sfo-archive} has created it beside the agent's classes.
     * @param name {@code sfo.jsa} for the agent, {@code client.jsa} for the client */
    public static List<String> archive(String name) {
        return classPathEntries()
                .map(entry -> Path.of(entry).resolveSibling(name))
                .filter(Files::exists)
                .findFirst()
                .map(file -> List.of(
                        "-XX:SharedArchiveFile=" + file,
                        "-XX:+IgnoreUnrecognizedVMOptions",
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:ArchiveRelocationMode=0",
                        "-Xlog:disable",
                        "-Xlog:all=error:stderr"))
                .orElse(List.of());
    }

    public List<String> client(Path socket, List<String> words) {
        List<String> all = new ArrayList<>(List.of("--socket", socket.toString()));
        all.addAll(words);
        // As in the launcher, the client uses one small jar and its own class archive.
        List<String> own = new ArrayList<>(
                List.of("-Xint", "-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UseTransparentHugePages", "-Xmx32m"));
        own.addAll(archive("client.jsa"));
        classPathEntries()
                .filter(entry -> Path.of(entry).getFileName().toString().startsWith("protocol-"))
                .findFirst()
                .ifPresent(jar -> own.addAll(List.of("-cp", jar)));
        return java(own, CLIENT, all);
    }

    /** Starts a program. Its output goes to {@code log}; its standard input stays open until this process ends. */
    public static Process start(List<String> argv, Map<String, String> environment, Path log) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(argv)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        // Use the same malloc setting as the launcher.
        builder.environment().put("MALLOC_ARENA_MAX", "2");
        builder.environment().putAll(environment);
        return builder.start();
    }

    /** Makes a call to the host, and reports its failure as the labs report theirs. */
    static <T> T onHost(Io.Query<T> call) throws IOException {
        try {
            return call.get();
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
