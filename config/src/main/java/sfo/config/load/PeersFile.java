package sfo.config.load;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import sfo.config.load.SettingsErrors.Problem;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

/** The file in which an agent records the appliances that joined. Each line appends one entry to {@code peers}. */
public final class PeersFile {
    /** The content of a file without peers. */
    public static final String HEADER = "# The appliances that joined. The agent appends to this file.\n";

    private PeersFile() {}

    /** The line for a peer that passed {@link #check}. */
    public static String line(Settings.Peer peer) {
        return "peers += { appliance = \"" + peer.appliance() + "\", host = \"" + peer.host() + "\", port = "
                + peer.port() + ", hello-port = " + peer.helloPort() + ", mirror-address = \"" + peer.mirrorAddress()
                + "\", witness = " + peer.witness() + " }\n";
    }

    /** @throws Invalid if the settings would no longer load with this additional peer */
    public static void check(Settings settings, Settings.Peer peer) {
        Names.appliance("name", peer.appliance());
        Section.reachable("address", peer.host());
        Section.reachable("mirror address", peer.mirrorAddress());
        List<Integer> ports = List.of(peer.port(), peer.helloPort());
        if (peer.port() == peer.helloPort() || ports.stream().anyMatch(port -> port < 1 || port > 65535)) {
            throw new Invalid("ports", ports, "two different TCP ports, 1 to 65535");
        }
        Settings.Endpoint own = settings.endpoint();
        List<Settings.Peer> all = new ArrayList<>(settings.peers());
        all.add(new Settings.Peer(settings.appliance(), own.host(), own.port(), own.helloPort(), own.host()));
        for (Settings.Peer other : all) {
            if (other.appliance().equalsIgnoreCase(peer.appliance())) {
                throw new Invalid("name", peer.appliance(), "an unused name; " + other.appliance() + " already exists");
            }
            if (other.host().equals(peer.host())
                    && (ports.contains(other.port()) || ports.contains(other.helloPort()))) {
                throw new Invalid(
                        "address", peer.host(), "an address and ports that " + other.appliance() + " does not use");
            }
        }
    }

    static List<Section> sections(Path file, List<Problem> problems) {
        ConfigObject root;
        try {
            root = ConfigFactory.parseFile(
                            file.toFile(),
                            ConfigParseOptions.defaults()
                                    .setSyntax(ConfigSyntax.CONF)
                                    .setAllowMissing(false))
                    .withFallback(ConfigFactory.parseString("peers = []"))
                    .resolve()
                    .root();
        } catch (ConfigException e) {
            problems.add(new Problem(
                    file.toString(),
                    0,
                    "sfo.join.peers-file",
                    String.valueOf(e.getMessage()),
                    "a readable HOCON file, which may be empty"));
            return List.of();
        }
        Section whole = new Section(file, "", root, problems);
        List<Section> sections = whole.sections("peers", "one line for each peer: peers += { … }");
        whole.unknownKeys();
        return sections;
    }
}
