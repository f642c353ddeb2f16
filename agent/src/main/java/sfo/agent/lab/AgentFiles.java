package sfo.agent.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The file locations of a lab agent, and the settings file that refers to them.
 *
 * @param home the appliance's directory
 * @param run the directory for files that do not survive a reboot, as the agent sees it
 */
public record AgentFiles(String appliance, Path home, Path run) {
    /** How an agent is reached, and on which address it mirrors. */
    public record At(String host, int port, int helloPort, String mirrorAddress) {}

    public Path settings() {
        return home.resolve("sfo.conf");
    }

    public Path log() {
        return home.resolve("agent.log");
    }

    public Path temporary() {
        return home.resolve("tmp");
    }

    public Path socket() {
        return run.resolve("control.sock");
    }

    /** Adds an HTTP listener to the settings file. */
    public void enableHttp(String host, int port) throws IOException {
        String line = "sfo.http.listen = \"" + host + ":" + port + "\"\n";
        Files.writeString(settings(), line, StandardOpenOption.APPEND);
    }

    /**
     * @param witness the name of the witness appliance; empty if there is none
     * @param world the directory of the embedded adapters; empty for the real ones */
    public void write(At self, Map<String, At> peers, String witness, Path keys, Optional<Path> world)
            throws IOException {
        Files.createDirectories(temporary());
        String others = peers.entrySet().stream()
                .map(peer -> {
                    At at = peer.getValue();
                    return "{ appliance = %s, host = \"%s\", port = %d, hello-port = %d, mirror-address = \"%s\", witness = %s }"
                            .formatted(
                                    peer.getKey(),
                                    at.host(),
                                    at.port(),
                                    at.helloPort(),
                                    at.mirrorAddress(),
                                    peer.getKey().equals(witness));
                })
                .collect(Collectors.joining(",\n    "));
        // kernel-nbd is off: a simulated power cut only kills processes, so a kernel NBD device would survive it.
        String text = """
                sfo {
                  appliance = %s
                  data = "%s"
                  run = "%s"
                  socket = "%s"
                  endpoint { host = "%s", port = %d, hello-port = %d }
                  tls { key = "%s", certificate = "%s", authority = "%s" }
                  peers = [
                    %s
                  ]
                  witness = %s
                  witnesses = [ "10.77.0.254", "10.78.0.254" ]
                  mirror-address = "%s"
                  kernel-nbd = false
                  %s
                }
                """.formatted(
                        appliance,
                        home.resolve("data"),
                        run,
                        socket(),
                        self.host(),
                        self.port(),
                        self.helloPort(),
                        keys.resolve(appliance + ".key"),
                        keys.resolve(appliance + ".crt"),
                        keys.resolve("ca.crt"),
                        others,
                        appliance.equals(witness),
                        self.mirrorAddress(),
                        world.map(w -> "adapters { embedded = \"" + w + "\" }").orElse(""));
        Files.writeString(settings(), text);
    }
}
