package sfo.ops.exec;

import java.io.IOException;
import java.nio.file.Path;

/** Starts a JVM that stands in for an agent, so that a test can kill it. */
final class AgentProcess {
    private AgentProcess() {}

    static Process start(Class<?> main, Path directory) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new ProcessBuilder(
                        java, "-cp", System.getProperty("java.class.path"), main.getName(), directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("agent.log").toFile())
                .start();
    }
}
