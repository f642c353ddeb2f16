package sfo.config.load;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import sfo.config.load.SettingsErrors.Problem;
import sfo.protocol.model.Engine;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

/** Reads a settings file (HOCON; see {@code sfo-example.conf} beside this class's resources). */
public final class SettingsFile {
    /**
     * The maximum length of the socket's path. The kernel allows 107 bytes, but the agent first binds the socket under
     * a longer name.
     */
    private static final int LONGEST_SOCKET = 100;

    private static final Pattern SIDE_BY_SIDE = Pattern.compile("\\}\\s*\\{");

    private static final Pattern FENCE_AGENT = Pattern.compile("fence_[A-Za-z0-9_-]+");
    private static final Pattern ONE_LINE = Pattern.compile(".+");
    /**
     * Matches the names of fence options that hold a secret. Options for a script that prints the secret are excluded.
     */
    private static final Pattern SECRET = Pattern.compile("(?i)(passw|secret|token)(?!.*script)");

    private final List<Problem> problems = new ArrayList<>();
    private final Path file;

    private final boolean asWitness;

    private SettingsFile(Path file, boolean asWitness) {
        this.file = file;
        this.asWitness = asWitness;
    }

    /** @throws SettingsErrors with all problems of the file */
    public static Settings load(Path file) {
        return load(file, false);
    }

    /** @param asWitness whether the file must configure a witness */
    public static Settings load(Path file, boolean asWitness) {
        return new SettingsFile(file, asWitness).read();
    }

    private Settings read() {
        if (!Files.isReadable(file)) {
            throw new SettingsErrors(List.of(new Problem(
                    file.toString(), 0, "the settings file", "unreadable", "a file that this user can read")));
        }
        forgottenCommas();
        Settings settings = settings(parse());
        if (!problems.isEmpty()) {
            problems.sort(Comparator.comparingInt(Problem::line));
            throw new SettingsErrors(problems);
        }
        return settings;
    }

    /**
     * Reports missing commas between objects. HOCON merges adjacent objects, so a missing comma would silently drop the
     * first of two peers.
     */
    private void forgottenCommas() {
        try {
            int number = 0;
            for (String line : Files.readAllLines(file)) {
                number++;
                String said = line.replaceFirst("(#|//).*", "");
                if (SIDE_BY_SIDE.matcher(said).find()) {
                    problems.add(
                            new Problem(file.toString(), number, "syntax", said.strip(), "a comma between } and {"));
                }
            }
        } catch (IOException e) {
            throw new SettingsErrors(
                    List.of(new Problem(file.toString(), 0, "the settings file", e.toString(), "a UTF-8 text file")));
        }
    }

    private ConfigObject parse() {
        try {
            Config given = ConfigFactory.parseFile(
                    file.toFile(),
                    ConfigParseOptions.defaults().setSyntax(ConfigSyntax.CONF).setAllowMissing(false));
            return given.withFallback(ConfigFactory.parseResources(SettingsFile.class, "/sfo-reference.conf"))
                    .resolve()
                    .root();
        } catch (ConfigException e) {
            @Nullable ConfigOrigin origin = e.origin();
            int line = origin == null ? 0 : Math.max(0, origin.lineNumber());
            throw new SettingsErrors(List.of(
                    new Problem(file.toString(), line, "syntax", String.valueOf(e.getMessage()), "a HOCON file")));
        }
    }

    private Settings settings(ConfigObject root) {
        Section whole = new Section(file, "", root, problems);
        Section sfo = whole.section("sfo");
        whole.unknownKeys();
        String appliance = sfo.name("appliance");
        Path data = sfo.path("data");
        Path run = sfo.path("run");
        if (data.equals(run)) {
            sfo.problem("run", "a directory other than sfo.data, because the run directory is cleared at boot");
        }
        Path socket = sfo.path("socket");
        if (socket.toString().getBytes(StandardCharsets.UTF_8).length > LONGEST_SOCKET) {
            sfo.problem("socket", "a path of at most " + LONGEST_SOCKET + " bytes; the full path is " + socket);
        }
        Settings.Endpoint endpoint = sfo.section("endpoint", SettingsFile::endpoint);
        Settings.Tls tls = sfo.section(
                "tls", it -> new Settings.Tls(it.path("key"), it.path("certificate"), it.path("authority")));
        Settings.Joining joining = sfo.section("join", it -> joining(it, endpoint));
        List<Settings.Peer> peers = peers(sfo, appliance, endpoint, joining.peersFile());
        String mirrorAddress = sfo.address("mirror-address");
        List<String> witnesses = sfo.addresses("witnesses");
        if (witnesses.contains(endpoint.host()) || witnesses.contains(mirrorAddress)) {
            sfo.problem(
                    "witnesses",
                    "addresses of other hosts; this appliance's own address responds even when its link is down");
        }
        List<String> allowedUnits = allowedUnits(sfo);
        Settings.Adapters chosen = sfo.section("adapters", it -> new Settings.Adapters(it.optionalPath("embedded")));
        Settings.Backups backups = sfo.section("backups", SettingsFile::backups);
        boolean witness = sfo.has("witness") && sfo.flag("witness");
        if (asWitness && !witness) {
            sfo.problem("witness", "true, because the agent was started with --witness");
        }
        long resyncLimit = sfo.has("resync-limit")
                ? sfo.bytes("resync-limit", 1 << 20, "a rate in bytes per second of at least 1M, such as 100M")
                : 0;
        Duration snapshotEvery = sfo.has("snapshot-every")
                ? sfo.duration("snapshot-every", Duration.ofSeconds(1))
                : Settings.SNAPSHOT_EVERY;
        boolean kernelNbd = !sfo.has("kernel-nbd") || sfo.flag("kernel-nbd");
        Engine defaultEngine = sfo.has("default-engine")
                        && sfo.word("default-engine", Pattern.compile("builtin|drbd"), "builtin or drbd")
                                .equals(Engine.DRBD.word())
                ? Engine.DRBD
                : Engine.BUILTIN;
        boolean encryptDrbd = !sfo.has("encrypt-drbd") || sfo.flag("encrypt-drbd");
        Monitoring monitoring = MonitoringSections.read(sfo.section("http"), sfo.section("alerts"));
        sfo.unknownKeys();
        return new Settings(
                appliance,
                data,
                run,
                socket,
                endpoint,
                tls,
                peers,
                witnesses,
                chosen,
                mirrorAddress,
                backups,
                witness,
                resyncLimit,
                snapshotEvery,
                kernelNbd,
                joining,
                monitoring,
                allowedUnits,
                defaultEngine,
                encryptDrbd);
    }

    private static List<String> allowedUnits(Section sfo) {
        List<String> units = new ArrayList<>();
        for (String text : sfo.texts("allowed-units", Pattern.compile(".+"), "a list of systemd services")) {
            try {
                units.add(Names.unit(text));
            } catch (Invalid e) {
                sfo.problem("allowed-units", "systemd services such as postgresql@15-main.service", text);
            }
        }
        return List.copyOf(units);
    }

    private static Settings.Joining joining(Section section, Settings.Endpoint endpoint) {
        Settings.Joining joining = new Settings.Joining(
                section.optionalPath("peers-file"), section.optionalPath("authority-key"), section.port("port"));
        if (joining.authorityKey().isPresent()) {
            if (joining.peersFile().isEmpty()) {
                section.problem("peers-file", "a file for the appliances that join, because authority-key is set");
            }
            if (joining.port() == endpoint.port() || joining.port() == endpoint.helloPort()) {
                section.problem("port", "a port other than endpoint.port and endpoint.hello-port");
            }
        }
        return joining;
    }

    private static Settings.Endpoint endpoint(Section section) {
        Settings.Endpoint endpoint =
                new Settings.Endpoint(section.address("host"), section.port("port"), section.port("hello-port"));
        if (endpoint.port() == endpoint.helloPort()) {
            section.problem("hello-port", "a port other than endpoint.port");
        }
        return endpoint;
    }

    private List<Settings.Peer> peers(
            Section sfo, String appliance, Settings.Endpoint endpoint, Optional<Path> peersFile) {
        List<Section> sections = new ArrayList<>();
        if (sfo.has("peers") || peersFile.isEmpty()) {
            sections.addAll(sfo.sections("peers", "a list of all other appliances: peers = [ { … } ]"));
        }
        List<String> listed =
                sections.stream().map(section -> section.name("appliance")).toList();
        peersFile.ifPresent(path -> PeersFile.sections(path, problems).stream()
                .filter(section -> !listed.contains(section.name("appliance")))
                .forEach(sections::add));
        List<Settings.Peer> peers = new ArrayList<>();
        Map<String, String> taken = new HashMap<>();
        taken.put(appliance.toLowerCase(Locale.ROOT), "this appliance");
        taken.put(endpoint.host() + " " + endpoint.port(), "this appliance");
        taken.put(endpoint.host() + " " + endpoint.helloPort(), "this appliance");
        for (Section section : sections) {
            Settings.Peer peer = peer(section);
            uniqueName(section, peer.appliance(), taken);
            unique(section, "port", peer.host() + " " + peer.port(), peer.appliance(), taken);
            unique(section, "hello-port", peer.host() + " " + peer.helloPort(), peer.appliance(), taken);
            peers.add(peer);
        }
        if (peers.isEmpty() && sfo.has("peers") && peersFile.isEmpty()) {
            sfo.problem("peers", "at least one other appliance to fail over to");
        }
        return peers;
    }

    private static Settings.Peer peer(Section section) {
        String name = section.name("appliance");
        String host = section.address("host");
        int port = section.port("port");
        int helloPort = section.port("hello-port");
        String mirrorAddress = section.has("mirror-address") ? section.address("mirror-address") : host;
        boolean witness = section.has("witness") && section.flag("witness");
        Optional<Settings.Fence> fence =
                section.has("fence") ? Optional.of(section.section("fence", SettingsFile::fence)) : Optional.empty();
        section.unknownKeys();
        return new Settings.Peer(name, host, port, helloPort, mirrorAddress, witness, fence);
    }

    private static Settings.Fence fence(Section section) {
        return new Settings.Fence(
                section.word("agent", FENCE_AGENT, "a program from the fence-agents package, such as fence_ipmilan"),
                section.has("options") ? fenceOptions(section.section("options")) : Map.of(),
                section.optionalPath("secrets"),
                section.has("limit") ? section.duration("limit", Duration.ofSeconds(1)) : Duration.ofMinutes(1));
    }

    private static Map<String, String> fenceOptions(Section section) {
        Map<String, String> options = new TreeMap<>();
        for (String name : section.keys()) {
            if (SECRET.matcher(name).find()) {
                section.problem(
                        name,
                        "no secrets in this file; move the option to the file named by \"secrets\"",
                        "(not shown)");
            } else if (name.equals("action")) {
                section.problem(name, "no action option; the action is chosen automatically");
            } else {
                options.put(name, section.word(name, ONE_LINE, "a single line of text"));
            }
        }
        return options;
    }

    private static void unique(Section section, String key, String value, String by, Map<String, String> taken) {
        String other = taken.putIfAbsent(value, by);
        if (other != null && !value.isBlank()) {
            section.problem(key, "an unused address and port; " + value + " is already used by " + other);
        }
    }

    private static void uniqueName(Section section, String name, Map<String, String> taken) {
        String other = taken.putIfAbsent(name.toLowerCase(Locale.ROOT), "peer " + name);
        if (other != null && !name.isBlank()) {
            section.problem("appliance", "a name that differs from the name of " + other + " by more than case");
        }
    }

    private static Settings.Backups backups(Section section) {
        return new Settings.Backups(
                section.duration("every", Duration.ofSeconds(1)),
                section.number("keep", 2, 10_000, "the number of backups to keep, 2 to 10000"),
                section.duration("verify-every", Duration.ofSeconds(1)));
    }
}
