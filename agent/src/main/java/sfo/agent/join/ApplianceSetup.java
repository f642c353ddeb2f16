package sfo.agent.join;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.startup.StartRefused;
import sfo.agent.tls.Keys;
import sfo.agent.tls.Tls;
import sfo.config.load.PeersFile;
import sfo.config.load.Settings;
import sfo.config.load.SettingsErrors;
import sfo.config.load.SettingsFile;
import sfo.ops.exec.Durable;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.Introduction;
import sfo.protocol.peer.JoinRequest;

/**
 * Creates a new appliance's settings and keys. The files are first written to a private directory and pass the agent's
 * own checks there. They are then hard-linked into place, because a link cannot overwrite an existing file.
 */
public final class ApplianceSetup implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ApplianceSetup.class);

    private final NewAppliance appliance;
    private final Path staging;

    private ApplianceSetup(NewAppliance appliance) throws IOException, JoinRefused {
        this.appliance = appliance;
        refuseExisting(appliance.directory(), List.of(appliance.keyFile(), appliance.certificateFile()));
        staging = Files.createTempDirectory(Files.createDirectories(appliance.directory()), ".setup");
    }

    /** @throws JoinRefused if the directory already contains settings, a CA or a file named in {@code others} */
    public static void refuseExisting(Path directory, List<String> others) throws JoinRefused {
        List<String> existing = Stream.concat(
                        Stream.of(
                                NewAppliance.SETTINGS,
                                NewAppliance.PEERS,
                                NewAppliance.CA_KEY,
                                NewAppliance.CA_CERTIFICATE,
                                TokenStore.FILE),
                        others.stream())
                .filter(name -> Files.exists(directory.resolve(name), LinkOption.NOFOLLOW_LINKS))
                .toList();
        if (!existing.isEmpty()) {
            throw new JoinRefused(directory + " already has " + String.join(", ", existing)
                    + "; settings and keys are never overwritten, so move them away to set this appliance up again");
        }
    }

    /** Sets up the first appliance with a new CA, and returns {@code count} join tokens. */
    public static List<JoinToken.Issued> init(
            NewAppliance appliance, int joinPort, int count, Duration validity, Clock clock) throws JoinRefused {
        try (ApplianceSetup setup = new ApplianceSetup(appliance)) {
            Settings settings = setup.stage(appliance.settingsText(Optional.of(joinPort)), List.of());
            checkAddresses(settings);
            Keys.make(setup.staging, List.of(settings.appliance()));
            List<JoinToken.Issued> tokens = new ArrayList<>();
            while (tokens.size() < count) {
                tokens.add(new TokenStore(settings, clock).issue(validity, Optional.empty()));
            }
            setup.publish(settings);
            return tokens;
        } catch (IOException | StartRefused e) {
            throw new JoinRefused("cannot set up " + appliance.directory() + ": " + e, e);
        }
    }

    /**
     * Sets up a further appliance, and returns the names of its peers. The token is redeemed only after all local
     * checks have passed.
     */
    public static List<String> join(NewAppliance appliance, JoinToken token) throws JoinRefused {
        try (ApplianceSetup setup = new ApplianceSetup(appliance)) {
            checkAddresses(setup.stage(appliance.settingsText(Optional.empty()), List.of()));
            PublicKey key = Keys.makeKey(setup.staging.resolve(appliance.keyFile()));
            return setup.complete(JoinClient.redeem(token, appliance.self(), key));
        } catch (IOException | GeneralSecurityException e) {
            throw new JoinRefused("cannot set up " + appliance.directory() + ": " + e, e);
        }
    }

    private List<String> complete(JoinClient.Result result) throws JoinRefused {
        JoinRequest.Grant grant = result.grant();
        try {
            Keys.writeCertificate(
                    staging.resolve(appliance.certificateFile()),
                    Base64.getDecoder().decode(grant.certificate()));
            Keys.writeCertificate(
                    staging.resolve(NewAppliance.CA_CERTIFICATE),
                    result.authority().getEncoded());
            publish(stage(appliance.orPingTargets(grant.pingTargets()).settingsText(Optional.empty()), grant.peers()));
            return grant.peers().stream().map(Introduction::appliance).toList();
        } catch (IOException | GeneralSecurityException | StartRefused | IllegalArgumentException e) {
            throw new JoinRefused(
                    "the token was accepted, but the files cannot be installed: " + e.getMessage()
                            + "; to try again, on "
                            + grant.peers().get(0).appliance() + ", run: sfo token create --replace "
                            + appliance.self().appliance(),
                    e);
        }
    }

    /** @throws Invalid if the agent would reject the settings */
    private Settings stage(String text, List<Introduction> peers) throws IOException {
        Files.writeString(
                staging.resolve(NewAppliance.PEERS),
                peers.stream()
                        .map(peer -> PeersFile.line(PeerRegistry.peer(peer)))
                        .collect(Collectors.joining("", PeersFile.HEADER, "")));
        try {
            return SettingsFile.load(Files.writeString(staging.resolve(NewAppliance.SETTINGS), text));
        } catch (SettingsErrors e) {
            SettingsErrors.Problem first = e.problems().get(0);
            throw new Invalid(first.key(), first.value(), first.expected());
        }
    }

    /** Checks the addresses before the peers store them, while a typo is still easy to correct. */
    private static void checkAddresses(Settings settings) throws JoinRefused {
        Settings.Endpoint at = settings.endpoint();
        bind(at.host(), at.port());
        bind(at.host(), at.helloPort());
        if (settings.joining().authorityKey().isPresent()) {
            bind(at.host(), settings.joining().port());
        }
        if (settings.adapters().embedded().isEmpty()) {
            bind(settings.mirrorAddress(), 0);
        }
    }

    private static void bind(String host, int port) throws JoinRefused {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(Cidr.literal("address", host), port));
        } catch (IOException e) {
            throw new JoinRefused(
                    "cannot listen on " + host + (port == 0 ? "" : ":" + port) + ": " + e.getMessage()
                            + "; the address must belong to this host, and the port must be free",
                    e);
        }
    }

    /**
     * Links the staged files into place. The settings file comes last, so that an agent never finds it without the
     * keys.
     */
    private void publish(Settings settings) throws IOException {
        Tls.check(settings.tls(), settings.appliance());
        List<Path> files = staged();
        files.sort(Comparator.comparing(file -> file.endsWith(NewAppliance.SETTINGS)));
        List<Path> linked = new ArrayList<>();
        try {
            for (Path file : files) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    channel.force(true);
                }
                linked.add(Files.createLink(appliance.directory().resolve(file.getFileName()), file));
            }
            Durable.sync(appliance.directory());
        } catch (IOException e) {
            for (Path file : linked) {
                Files.delete(file);
            }
            throw e;
        }
    }

    private List<Path> staged() throws IOException {
        try (Stream<Path> files = Files.list(staging)) {
            return files.collect(Collectors.toCollection(ArrayList::new));
        }
    }

    @Override
    public void close() {
        try {
            for (Path file : staged()) {
                Files.delete(file);
            }
            Files.delete(staging);
        } catch (IOException e) {
            log.warn("cannot remove {}, which may contain private keys: {}", staging, e.toString());
        }
    }
}
