package sfo.agent.join;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import sfo.protocol.json.Json;
import sfo.protocol.model.Engine;
import sfo.protocol.peer.Introduction;

/**
 * The operator's choices for a new appliance.
 *
 * @param directory where its settings and keys go
 * @param paths other settings that are paths, by key
 */
public record NewAppliance(
        Introduction self, List<String> pingTargets, Path directory, Map<String, Path> paths, Engine defaultEngine) {
    /** The key in {@code paths} of the embedded adapters' directory. */
    public static final String EMBEDDED = "adapters.embedded";

    static final String SETTINGS = "sfo.conf";
    static final String PEERS = "peers.conf";
    static final String CA_KEY = "ca.key";
    static final String CA_CERTIFICATE = "ca.crt";

    public Path settingsFile() {
        return directory.resolve(SETTINGS);
    }

    String keyFile() {
        return self.appliance() + ".key";
    }

    String certificateFile() {
        return self.appliance() + ".crt";
    }

    /** Uses the issuer's ping targets if the operator named none. */
    NewAppliance orPingTargets(List<String> inherited) {
        List<String> others = inherited.stream()
                .filter(target -> !target.equals(self.host()) && !target.equals(self.mirrorAddress()))
                .toList();
        return pingTargets.isEmpty() ? new NewAppliance(self, others, directory, paths, defaultEngine) : this;
    }

    /** @param joinPort present on the appliance that issues tokens */
    String settingsText(Optional<Integer> joinPort) {
        List<String> lines = new ArrayList<>();
        lines.add("appliance = " + Json.text(self.appliance()));
        lines.add("endpoint { host = " + Json.text(self.host()) + ", port = " + self.port() + ", hello-port = "
                + self.helloPort() + " }");
        lines.add("mirror-address = " + Json.text(self.mirrorAddress()));
        lines.add("tls { key = " + Json.text(keyFile()) + ", certificate = " + Json.text(certificateFile())
                + ", authority = " + CA_CERTIFICATE + " }");
        lines.add("# Ping targets: other hosts that always answer, at least one per network.");
        lines.add("witnesses = " + Json.text(pingTargets));
        if (self.witness()) {
            lines.add("witness = true");
        }
        if (defaultEngine == Engine.DRBD) {
            lines.add("default-engine = " + defaultEngine.word());
        }
        new TreeMap<>(paths).forEach((key, path) -> lines.add(key + " = " + Json.text(path.toString())));
        lines.add("join { peers-file = " + PEERS
                + joinPort.map(port -> ", authority-key = " + CA_KEY + ", port = " + port)
                        .orElse("") + " }");
        lines.add("# The dashboard and /metrics on loopback. For remote access, see: sfo dashboard set -h");
        lines.add("http.listen = \"127.0.0.1:7802\"");
        lines.add("# To give a peer a fence device, copy its line from " + PEERS + " to here and add a fence block.");
        return lines.stream()
                .collect(Collectors.joining("\n  ", "# Restart the agent to apply a change.\nsfo {\n  ", "\n}\n"));
    }
}
