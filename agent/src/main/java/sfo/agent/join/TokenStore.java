package sfo.agent.join;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import sfo.agent.tls.PinnedAuthority;
import sfo.agent.tls.Secrets;
import sfo.config.load.Settings;
import sfo.ops.exec.Durable;
import sfo.protocol.json.Json;

/** The unused join tokens, in a file beside the peers file. Only the hashes of their secrets are stored. Not thread-safe. */
record TokenStore(Settings settings, Clock clock) {
    static final String FILE = "join-tokens.json";

    /**
     * @param replaces the known appliance that may rejoin with this token; empty if the token is for a new appliance
     */
    record Entry(String sha256, Instant expires, Optional<String> replaces) {}

    record Content(List<Entry> tokens) {}

    JoinToken.Issued issue(Duration validity, Optional<String> replaces) throws IOException {

        JoinToken token = new JoinToken(
                Secrets.newToken(),
                PinnedAuthority.fingerprint(settings.tls().authority()),
                settings.endpoint().host(),
                settings.joining().port());
        Instant expires = clock.instant().plus(validity).truncatedTo(ChronoUnit.SECONDS);
        List<Entry> entries = valid();
        entries.add(new Entry(Secrets.hash(token.secret()), expires, replaces));
        write(entries);
        return new JoinToken.Issued(token.text(), expires);
    }

    /** The token with this secret; empty if it is unknown, used, revoked or expired. */
    Optional<Entry> find(String secret) throws IOException {
        String hash = Secrets.hash(secret);
        return valid().stream().filter(entry -> entry.sha256().equals(hash)).findFirst();
    }

    /**
     * Removes the matching tokens, and returns how many of them were valid. The removal is on disk when this returns.
     */
    int remove(Predicate<Entry> matching) throws IOException {
        List<Entry> entries = valid();
        int before = entries.size();
        entries.removeIf(matching);
        write(entries);
        return before - entries.size();
    }

    List<Entry> valid() throws IOException {
        if (!Files.exists(file())) {
            return new ArrayList<>();
        }
        Instant now = clock.instant();
        return Json.MAPPER.readValue(file().toFile(), Content.class).tokens().stream()
                .filter(entry -> now.isBefore(entry.expires()))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private void write(List<Entry> entries) throws IOException {
        Durable.write(file(), Json.bytes(new Content(entries)));
    }

    private Path file() {
        return settings.joining().peersFile().orElseThrow().resolveSibling(FILE);
    }
}
