package sfo.agent.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.backup.BackupParts;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.backup.BackupRules.Kept;
import sfo.agent.rules.backup.BadBackup;
import sfo.config.load.Settings;
import sfo.protocol.json.Json;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.ConfigBackup;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Sha256;
import sfo.protocol.peer.BackupMessage;

/**
 * Manages this appliance's own config backups and those of its peers, by applying {@link BackupRules} to a {@link
 * BackupStore}. The methods block on file I/O and are not thread-safe.
 */
final class BackupVault {
    /** A backup that is older than this many intervals causes a warning. */
    private static final int OLD = 3;

    private static final Logger LOG = LoggerFactory.getLogger(BackupVault.class);

    private final Settings settings;
    private final Clock clock;
    private final BackupStore store;
    private final BackupSeal seal;
    private final BackupIndex index = new BackupIndex();

    private record Loaded(BackupHeader header, ConfigBackup backup, Inventory inventory) {}

    /** Verifies all stored backups.  */
    BackupVault(Settings settings, Clock clock) throws IOException {
        this.settings = settings;
        this.clock = clock;
        this.store = new BackupStore(settings.data().resolve("backups"));
        this.seal = new BackupSeal(settings.tls());
        for (BackupStore.Entry entry : store.list()) {
            entry.bad().ifPresentOrElse(why -> index.putBad(entry.ref(), why), () -> check(entry.ref()));
        }
    }

    /**
     * Signs and stores a backup of {@code inventory}.
     *
     * @param always whether to do so even if nothing has changed
     * @param atPeers see {@link BackupRules#next}
     * @return empty if no backup was needed
     */
    Optional<BackupHeader> make(Inventory inventory, boolean always, Optional<BackupRef> atPeers)
            throws IOException, BadBackup {
        String payload = Json.text(inventory);
        String sha256 = Sha256.of(payload);
        if (!always && !BackupRules.worthMaking(sha256, index.of(self()), atPeers)) {
            return Optional.empty();
        }
        Instant now = clock.instant();
        BackupRef ref = BackupRules.next(self(), index.of(self()), atPeers, now);
        BackupHeader header = new BackupHeader(
                ConfigBackup.FORMAT,
                ref.appliance(),
                ref.epoch(),
                ref.sequence(),
                now,
                ConfigBackup.SCHEMA,
                sha256,
                BackupParts.utf8Length(payload),
                BackupParts.describe(BackupParts.cut(payload)));
        String signed = Json.text(header);
        ConfigBackup backup;
        try {
            backup = new ConfigBackup(signed, seal.sign(signed), seal.certificate(), payload);
        } catch (GeneralSecurityException e) {
            throw new BadBackup("cannot sign with " + settings.tls().key() + ": " + e.getMessage());
        }
        keep(backup);
        return Optional.of(header);
    }

    /** This appliance's newest valid backup. */
    Optional<BackupHeader> newestOwn() throws IOException, BadBackup {
        Optional<Kept> newest = index.newestGood(self());
        return newest.isEmpty()
                ? Optional.empty()
                : Optional.of(load(newest.get().ref()).header());
    }

    /** Whether a peer's copy shows that this appliance has lost some of its own backups. */
    boolean wasSetBack(BackupRef atPeer, String sha256) {
        return BackupRules.wasSetBack(atPeer, sha256, index.of(self()));
    }

    /** The newest valid backup of {@code appliance} that is stored here. */
    Optional<Kept> newest(String appliance) {
        return index.newestGood(appliance);
    }

    /**
     * Returns the indexes of the offered backup's parts that the peer must still send. Returns an empty Optional if the
     * backup is already stored.
     */
    Optional<List<Integer>> lacking(String peer, String offered) throws IOException, BadBackup {
        BackupHeader header = headerOf(peer, offered);
        if (holds(header)) {
            return Optional.empty();
        }
        return Optional.of(BackupParts.lacking(header.parts(), known(peer).keySet()));
    }

    /** Assembles, verifies and durably stores a peer's backup. */
    void receive(String peer, BackupMessage.Parts received) throws IOException, BadBackup {
        BackupHeader header = headerOf(peer, received.header());
        if (holds(header)) {
            return;
        }
        Map<String, String> texts = known(peer);
        received.parts().values().forEach(t -> texts.put(Sha256.of(t), t));
        String payload = BackupParts.join(header.parts(), texts)
                .orElseThrow(() -> new BadBackup("a part of the backup is missing or does not match its checksum"));
        keep(new ConfigBackup(received.header(), received.signature(), received.certificate(), payload));
    }

    /** The parts of one of our backups that a peer has requested. */
    BackupMessage.Parts supply(BackupRef ref, List<Integer> wanted) throws IOException, BadBackup {
        // The backup may have expired since it was requested. Loading it would then mark it as damaged.
        if (index.of(ref.appliance()).stream().noneMatch(kept -> kept.ref().equals(ref))) {
            throw new BadBackup("config backup " + ref + " has expired; see: sfo backup list");
        }
        Loaded loaded = load(ref);
        ConfigBackup backup = loaded.backup();
        List<String> parts = BackupParts.split(backup.payload(), loaded.header().parts());
        Map<Integer, String> supplied = wanted.stream()
                .filter(i -> i >= 0 && i < parts.size())
                .distinct()
                .collect(Collectors.toMap(i -> i, parts::get));
        return new BackupMessage.Parts(
                ref.epoch(), ref.sequence(), backup.header(), backup.signature(), backup.certificate(), supplied);
    }

    /** Verifies every file again. Damaged backups are set aside and reported. */
    Backups.Verified verify() {
        List<String> bad = new ArrayList<>();
        int checked = 0;
        for (Kept k : List.copyOf(all())) {
            if (k.good()) {
                checked++;
                check(k.ref()).ifPresent(bad::add);
            }
        }
        return new Backups.Verified(checked, bad);
    }

    List<Kept> all() {
        return index.all();
    }

    Inventory show(String appliance, long sequence) throws IOException, BadBackup {
        return load(index.find(appliance, sequence)).inventory();
    }

    String export(String appliance, OptionalLong sequence) throws IOException, BadBackup {
        BackupRef ref = sequence.isPresent()
                ? index.find(appliance, sequence.getAsLong())
                : newest(appliance)
                        .orElseThrow(() -> new BadBackup("no valid config backup of " + appliance
                                + " is stored on this appliance; see: sfo backup list"))
                        .ref();
        return new String(BackupText.write(load(ref).backup()), StandardCharsets.UTF_8);
    }

    /**
     * Verifies an exported backup. Tolerates line endings and surrounding blanks that were changed by an editor or a
     * mail program.
     */
    Inventory read(String text, boolean trustSigner) throws BadBackup {
        String lines = text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .limit(BackupText.LINES + 1)
                .collect(Collectors.joining("\n", "", "\n"));
        ConfigBackup backup = BackupText.read(lines.getBytes(StandardCharsets.UTF_8));
        BackupHeader header = BackupRules.header(backup.header());
        Inventory inventory =
                BackupRules.content(header, backup.payload(), seal.fault(backup, header.appliance(), true));
        if (!trustSigner && seal.fault(backup, header.appliance()).isPresent()) {
            throw new BadBackup(
                    "the backup is intact, but was signed under another certificate authority; if you know where the file comes from, add --trust-signer");
        }
        return inventory;
    }

    Backups.Found choose(String appliance, String group) {
        Duration old = settings.backups().every().multipliedBy(OLD);
        while (true) {
            BackupRules.Choice choice = BackupRules.choose(appliance, group, index.of(appliance), clock.instant(), old);
            if (choice.backup().isEmpty()) {
                return new Backups.Found(Optional.empty(), choice.age(), Optional.empty(), choice.reasons());
            }
            BackupRef ref = choice.backup().get().ref();
            try {
                Optional<Inventory> inventory = Optional.of(load(ref).inventory());
                return new Backups.Found(Optional.of(ref), choice.age(), inventory, choice.reasons());
            } catch (BadBackup | IOException e) {
                // load() has marked this backup as damaged. The next older one may be valid.
                LOG.warn("cannot use config backup {}: {}", ref, e.getMessage());
            }
        }
    }

    private void keep(ConfigBackup backup) throws IOException, BadBackup {
        BackupHeader header = BackupRules.header(backup.header());
        Loaded loaded = verified(header.ref(), backup);
        store.write(header.ref(), BackupText.write(backup));
        index.putGood(loaded.header(), loaded.inventory());
        for (BackupRef gone : BackupRules.expired(
                index.of(header.appliance()), settings.backups().keep())) {

            store.delete(gone);
            index.remove(gone);
        }
    }

    /**
     * Whether the received backup is already stored as the newest valid backup. Throws if it is older than the stored
     * backup, or has the same number but different content.
     */
    private boolean holds(BackupHeader received) throws BadBackup {
        Optional<Kept> newest = newest(received.appliance());
        if (newest.isPresent()
                && newest.get().ref().equals(received.ref())
                && newest.get().sha256().equals(received.sha256())) {
            return true;
        }
        Optional<String> stale = BackupRules.stale(received.ref(), index.of(received.appliance()));
        if (stale.isPresent()) {
            throw new BadBackup(stale.get());
        }
        return false;
    }

    private static BackupHeader headerOf(String peer, String json) throws BadBackup {
        BackupHeader header = BackupRules.header(json);
        if (!header.appliance().equals(peer)) {
            throw new BadBackup(
                    peer + " sent a backup of " + header.appliance() + ": an appliance may only send its own");
        }
        return header;
    }

    /** The parts of the appliance's newest valid backup, by checksum. */
    private Map<String, String> known(String appliance) throws IOException {
        Map<String, String> texts = new HashMap<>();
        Optional<Kept> newest = index.newestGood(appliance);
        while (texts.isEmpty() && newest.isPresent()) {
            try {
                Loaded loaded = load(newest.get().ref());
                BackupParts.split(loaded.backup().payload(), loaded.header().parts())
                        .forEach(part -> texts.put(Sha256.of(part), part));
            } catch (BadBackup e) {
                // load() has set the damaged backup aside and reported it. Try the next older backup.
                newest = index.newestGood(appliance);
            }
        }
        return texts;
    }

    /** Reads and verifies a backup. If it is damaged, sets it aside and throws. */
    private Loaded load(BackupRef ref) throws IOException, BadBackup {
        try {
            byte[] file = store.read(ref);
            try {
                return verified(ref, BackupText.read(file));
            } catch (BadBackup | UncheckedIOException e) {
                store.setAside(ref, String.valueOf(e.getMessage()));
                throw new BadBackup(String.valueOf(e.getMessage()));
            }
        } catch (BadBackup | IOException e) {
            String why = e instanceof BadBackup ? e.getMessage() : "cannot be read: " + e;
            index.putBad(ref, String.valueOf(why));
            throw e;
        }
    }

    /** Verifies a backup again, and returns any error. */
    private Optional<String> check(BackupRef ref) {
        try {
            Loaded loaded = load(ref);
            index.putGood(loaded.header(), loaded.inventory());
            return Optional.empty();
        } catch (BadBackup | IOException e) {
            LOG.warn("config backup {} is invalid: {}", ref, e.getMessage());
            return Optional.of(ref + ": " + e.getMessage());
        }
    }

    private Loaded verified(BackupRef ref, ConfigBackup backup) throws BadBackup {
        BackupHeader header = BackupRules.header(backup.header());
        if (!header.ref().equals(ref)) {
            throw new BadBackup("the file of backup " + ref + " contains backup " + header.ref());
        }
        Inventory inventory = BackupRules.content(header, backup.payload(), seal.fault(backup, header.appliance()));
        return new Loaded(header, backup, inventory);
    }

    private String self() {
        return settings.appliance();
    }
}
