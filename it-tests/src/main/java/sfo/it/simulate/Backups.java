package sfo.it.simulate;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import sfo.agent.rules.backup.BackupParts;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.backup.BackupRules.Holding;
import sfo.agent.rules.backup.BackupRules.Kept;
import sfo.agent.rules.backup.BadBackup;
import sfo.protocol.json.Json;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ConfigBackup;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Sha256;
import sfo.protocol.peer.BackupMessage;

/** The config backups that an appliance stores for itself and its peers, on a disk that can corrupt or lose them. */
final class Backups {
    private static final long GREET = 5_000;
    private static final Duration EVERY = Duration.ofSeconds(30);
    private static final long VERIFY = 40_000;
    private static final int KEEP = 3;

    record Loaded(BackupHeader header, ConfigBackup backup, Inventory inventory) {}

    private final Node node;
    private final World world;

    // Persistent state.
    private final Map<BackupRef, ConfigBackup> files = new TreeMap<>();
    private final Map<BackupRef, String> quarantined = new TreeMap<>();

    // State that is lost when the agent stops.
    private final Map<String, TreeMap<BackupRef, Kept>> index = new HashMap<>();
    private final Map<String, Holding> holdings = new HashMap<>();
    private final Map<String, BackupRef> atPeer = new HashMap<>();
    private final Map<String, BackupRef> refused = new HashMap<>();
    private Optional<Inventory> inventory = Optional.empty();
    private int changes;
    private Optional<BackupRef> above = Optional.empty();

    Backups(Node node) {
        this.node = node;
        this.world = node.world;
    }

    // --- restarts and faults

    void agentStarts() {
        index.clear();
        holdings.clear();
        atPeer.clear();
        refused.clear();
        inventory = Optional.empty();
        above = Optional.empty();
        quarantined.forEach(this::putBad);
        List.copyOf(files.keySet()).forEach(this::check);
        node.later(world.randomInt(1_000), this::greet);
        node.later(EVERY.toMillis(), this::timer);
        node.later(VERIFY, this::verify);
    }

    /** Flips one random bit in about half of the files. */
    void flipBits() {
        world.log("bits flip in the config backups on " + node.name);
        files.replaceAll((ref, backup) -> world.chance(0.5) ? flipped(backup) : backup);
    }

    void lost() {
        world.log(node.name + " loses its config backups");
        files.clear();
        quarantined.clear();
    }

    private ConfigBackup flipped(ConfigBackup b) {
        return switch (world.randomInt(3)) {
            case 0 -> new ConfigBackup(flipped(b.header()), b.signature(), b.certificate(), b.payload());
            case 1 -> new ConfigBackup(b.header(), flipped(b.signature()), b.certificate(), b.payload());
            default -> new ConfigBackup(b.header(), b.signature(), b.certificate(), flipped(b.payload()));
        };
    }

    private String flipped(String text) {
        int at = world.randomInt(text.length());
        return text.substring(0, at) + (char) (text.charAt(at) ^ (1 << world.randomInt(6))) + text.substring(at + 1);
    }

    // --- local backups

    /** Records the group's current definition and claim, and creates a backup if they changed. */
    void holds(Participant participant, Optional<GroupDefinition> group, Claim claim) {
        Holding now = new Holding(participant.group.name(), group, claim);
        if (!now.equals(holdings.put(now.group(), now))) {
            List<String> known =
                    node.participants.stream().map(p -> p.group.name()).toList();
            BackupRules.inventory(node.name, known, holdings, Map.of()).ifPresent(all -> {
                inventory = Optional.of(all);
                make(false);
            });
        }
    }

    /** Creates the periodic backup, sometimes with a changed setting. */
    private void timer() {
        inventory = inventory.map(i -> new Inventory(
                i.appliance(), i.groups(), i.claims(), Map.of("smb.conf", "# " + (world.chance(0.5) ? ++changes : 0))));
        make(true);
        node.later(EVERY.toMillis(), this::timer);
    }

    private void make(boolean always) {
        if (inventory.isEmpty()) {
            return;
        }
        String payload = Json.text(inventory.get());
        String sha256 = Sha256.of(payload);
        if (!always && !BackupRules.worthMaking(sha256, kept(node.name), above)) {
            return;
        }
        BackupRef ref = BackupRules.next(node.name, kept(node.name), above, node.wall());
        String header = Json.text(new BackupHeader(
                ConfigBackup.FORMAT,
                ref.appliance(),
                ref.epoch(),
                ref.sequence(),
                node.wall(),
                ConfigBackup.SCHEMA,
                sha256,
                BackupParts.utf8Length(payload),
                BackupParts.describe(BackupParts.cut(payload))));
        ConfigBackup made = new ConfigBackup(header, sign(node.name, header), "", payload);
        world.authenticBackups.add(made);
        try {
            keep(made);
            node.later(1 + world.randomInt(20), () -> peers().forEach(this::offer));
        } catch (BadBackup e) {
            world.log(node.name + " keeps no config backup of its own: " + e.getMessage());
        }
    }

    /** Stands in for the signature and certificate, which bind a header to its appliance. */
    private static String sign(String appliance, String header) {
        return Sha256.of("the key of " + appliance + "\n" + header);
    }

    // --- exchange with peers

    private List<Node> peers() {
        return world.nodes.stream().filter(other -> other != node).toList();
    }

    private void greet() {
        for (Node peer : peers()) {
            send(peer, new BackupMessage.Hello(""));
        }
        node.later(GREET, this::greet);
    }

    private void send(Node peer, BackupMessage message) {
        world.deliver(node, peer, () -> peer.backups.take(node, message));
    }

    /** Offers the newest backup unless the peer has it or has refused it. */
    private void offer(Node peer) {
        BackupRules.newestGood(kept(node.name)).ifPresent(newest -> {
            BackupRef has = atPeer.get(peer.name);
            boolean there = has != null && has.compareTo(newest.ref()) >= 0;
            if (!there && !newest.ref().equals(refused.get(peer.name))) {
                load(newest.ref())
                        .ifPresent(l -> send(
                                peer,
                                new BackupMessage.Offer(
                                        l.header().epoch(),
                                        l.header().sequence(),
                                        l.backup().header())));
            }
        });
    }

    private void take(Node peer, BackupMessage message) {
        if (node.hasAgent()) {
            node.later(world.randomInt(5), () -> onMessage(peer, message));
        }
    }

    private void onMessage(Node peer, BackupMessage message) {
        if (message instanceof BackupMessage.Hello) {
            node.sees(peer);
            send(peer, newest(peer));
        } else if (message instanceof BackupMessage.Holds m) {
            m.newest().ifPresentOrElse(copy -> onPeerHas(peer, copy), () -> atPeer.remove(peer.name));
            offer(peer);
        } else if (message instanceof BackupMessage.Refused m) {
            refused.put(peer.name, new BackupRef(node.name, m.epoch(), m.sequence()));
        } else if (message instanceof BackupMessage.Need m) {
            load(new BackupRef(node.name, m.epoch(), m.sequence())).ifPresent(l -> send(peer, parts(l, m.parts())));
        } else if (message instanceof BackupMessage.Offer m) {
            orRefused(peer, m.epoch(), m.sequence(), () -> {
                BackupHeader header = headerOf(peer, m.header());
                return holds(header)
                        ? newest(peer)
                        : new BackupMessage.Need(
                                m.epoch(),
                                m.sequence(),
                                BackupParts.lacking(
                                        header.parts(), known(peer.name).keySet()));
            });
        } else if (message instanceof BackupMessage.Parts m) {
            orRefused(peer, m.epoch(), m.sequence(), () -> {
                receive(peer, m);
                return newest(peer);
            });
        }
    }

    private interface Work {
        BackupMessage done() throws BadBackup;
    }

    private void orRefused(Node peer, long epoch, long sequence, Work work) {
        try {
            send(peer, work.done());
        } catch (BadBackup e) {
            send(peer, new BackupMessage.Refused(epoch, sequence, String.valueOf(e.getMessage())));
            send(peer, newest(peer));
        }
    }

    private BackupMessage newest(Node peer) {
        return new BackupMessage.Holds(BackupRules.newestGood(kept(peer.name))
                .map(k -> new BackupMessage.Copy(k.ref().epoch(), k.ref().sequence(), k.sha256())));
    }

    /**
     * Records which of this appliance's backups the peer has. If the peer's copy is newer than every local backup, the
     * local disk has lost data, so a new backup is created to supersede that copy.
     */
    private void onPeerHas(Node peer, BackupMessage.Copy copy) {
        BackupRef ref = new BackupRef(node.name, copy.epoch(), copy.sequence());
        atPeer.put(peer.name, ref);
        boolean news = above.filter(known -> known.compareTo(ref) >= 0).isEmpty();
        if (news && BackupRules.wasSetBack(ref, copy.sha256(), kept(node.name))) {
            above = Optional.of(ref);
            make(true);
        }
    }

    private BackupMessage parts(Loaded loaded, List<Integer> wanted) {
        ConfigBackup b = loaded.backup();
        List<String> texts = BackupParts.split(b.payload(), loaded.header().parts());
        Map<Integer, String> sent = new TreeMap<>();
        for (int i : wanted) {
            if (i >= 0 && i < texts.size()) {
                sent.put(i, world.chance(0.05) ? flipped(texts.get(i)) : texts.get(i));
            }
        }
        return new BackupMessage.Parts(
                loaded.header().epoch(),
                loaded.header().sequence(),
                world.chance(0.02) ? flipped(b.header()) : b.header(),
                world.chance(0.02) ? flipped(b.signature()) : b.signature(),
                b.certificate(),
                sent);
    }

    private void receive(Node peer, BackupMessage.Parts received) throws BadBackup {
        BackupHeader header = headerOf(peer, received.header());
        if (holds(header)) {
            return;
        }
        Map<String, String> texts = known(peer.name);
        received.parts().values().forEach(text -> texts.put(Sha256.of(text), text));
        String payload = BackupParts.join(header.parts(), texts)
                .orElseThrow(() -> new BadBackup("a part of it is missing or is not what its checksum says"));
        keep(new ConfigBackup(received.header(), received.signature(), received.certificate(), payload));
    }

    private BackupHeader headerOf(Node peer, String json) throws BadBackup {
        BackupHeader header = header(json);
        if (!header.appliance().equals(peer.name)) {
            throw new BadBackup("a backup of " + header.appliance() + " from " + peer.name);
        }
        return header;
    }

    private BackupHeader header(String json) throws BadBackup {
        BackupHeader known = world.headers.get(json);
        if (known == null) {
            known = BackupRules.header(json);
            world.headers.put(json, known);
        }
        return known;
    }

    private boolean holds(BackupHeader received) throws BadBackup {
        Optional<Kept> newest = BackupRules.newestGood(kept(received.appliance()));
        if (newest.filter(n -> n.ref().equals(received.ref()) && n.sha256().equals(received.sha256()))
                .isPresent()) {
            return true;
        }
        Optional<String> stale = BackupRules.stale(received.ref(), kept(received.appliance()));
        if (stale.isPresent()) {
            throw new BadBackup(stale.get());
        }
        return false;
    }

    private Map<String, String> known(String appliance) {
        Map<String, String> texts = new HashMap<>();
        Optional<Kept> newest = BackupRules.newestGood(kept(appliance));
        while (texts.isEmpty() && newest.isPresent()) {
            load(newest.get().ref())
                    .ifPresent(l -> BackupParts.split(
                                    l.backup().payload(), l.header().parts())
                            .forEach(part -> texts.put(Sha256.of(part), part)));
            newest = BackupRules.newestGood(kept(appliance));
        }
        return texts;
    }

    // --- storage

    private Map<BackupRef, Kept> of(String appliance) {
        return index.computeIfAbsent(appliance, a -> new TreeMap<>());
    }

    private Collection<Kept> kept(String appliance) {
        return of(appliance).values();
    }

    private void put(Kept kept) {
        of(kept.ref().appliance()).put(kept.ref(), kept);
    }

    private void putBad(BackupRef ref, String why) {
        put(new Kept(ref, Instant.EPOCH, "", 0, Set.of(), false, why));
    }

    private void putGood(Loaded loaded) {
        BackupHeader h = loaded.header();
        Set<String> groups = new HashSet<>();
        loaded.inventory().groups().forEach(group -> groups.add(group.name()));
        put(new Kept(h.ref(), h.made(), h.sha256(), h.bytes(), groups, true, ""));
    }

    private Loaded verified(BackupRef ref, ConfigBackup backup) throws BadBackup {
        Loaded known = world.verifiedBackups.get(backup);
        if (known != null && known.header().ref().equals(ref)) {
            return known;
        }
        BackupHeader header = header(backup.header());
        if (!header.ref().equals(ref)) {
            throw new BadBackup("it is " + header.ref() + " under the name of " + ref);
        }
        boolean signed = sign(header.appliance(), backup.header()).equals(backup.signature());
        Optional<String> fault = signed ? Optional.empty() : Optional.of("it is not signed by " + header.appliance());
        Loaded loaded = new Loaded(header, backup, world.rules.content(header, backup.payload(), fault));
        world.verifiedBackups.put(backup, loaded);
        return loaded;
    }

    /** Reads and verifies a backup. A damaged one is quarantined, and the result is empty. */
    private Optional<Loaded> load(BackupRef ref) {
        ConfigBackup file = files.get(ref);
        try {
            if (file == null) {
                throw new BadBackup("can't be read");
            }
            return Optional.of(verified(ref, file));
        } catch (BadBackup e) {
            String why = String.valueOf(e.getMessage());
            if (files.remove(ref) != null) {
                quarantined.put(ref, why);
            }
            putBad(ref, why);
            return Optional.empty();
        }
    }

    private void check(BackupRef ref) {
        load(ref).ifPresent(this::putGood);
    }

    private void verify() {
        index.values().stream()
                .flatMap(all -> List.copyOf(all.values()).stream())
                .filter(Kept::good)
                .map(Kept::ref)
                .toList()
                .forEach(this::check);
        node.later(VERIFY, this::verify);
    }

    private void keep(ConfigBackup backup) throws BadBackup {
        BackupHeader header = header(backup.header());
        Loaded loaded = verified(header.ref(), backup);
        if (!world.authenticBackups.contains(backup)) {
            throw new World.Violation(
                    "I8", node.name + " keeps as good what " + header.appliance() + " never made: " + header.ref());
        }
        if (!node.stores()) {
            throw new BadBackup("can't write: no space left on device");
        }
        Optional<BackupRef> before = newestIntact(header.appliance());
        files.put(header.ref(), backup);
        putGood(loaded);
        for (BackupRef gone : BackupRules.expired(kept(header.appliance()), KEEP)) {
            files.remove(gone);
            quarantined.remove(gone);
            of(gone.appliance()).remove(gone);
        }
        Optional<BackupRef> after = newestIntact(header.appliance());
        if (before.isPresent()
                && after.filter(a -> a.compareTo(before.get()) >= 0).isEmpty()) {
            throw new World.Violation("I8", node.name + " gives up the good " + before.get() + " for " + header.ref());
        }
    }

    /** The newest stored backup that is really intact, regardless of what the index says. */
    private Optional<BackupRef> newestIntact(String appliance) {
        return files.entrySet().stream()
                .filter(file ->
                        file.getKey().appliance().equals(appliance) && world.authenticBackups.contains(file.getValue()))
                .map(Map.Entry::getKey)
                .max(BackupRef::compareTo);
    }

    // --- selection for a failover

    /**
     * The content of an appliance's newest valid backup.
     *
     * @param flaw why no backup is usable; empty if one is
     */
    record Newest(Optional<Inventory> inventory, Optional<String> flaw) {}

    Newest newestFor(Participant from, Claim holds, boolean justHandedOver) {
        String group = from.group.name();
        while (true) {
            BackupRules.Choice choice = world.rules.choose(from.name, group, kept(from.name), node.wall(), EVERY);
            if (choice.backup().isEmpty()) {
                List<String> codes = choice.reasons().stream().map(Reason::code).toList();
                checkNone(from, holds, codes);
                return new Newest(
                        Optional.empty(),
                        justHandedOver && codes.equals(List.of("BACKUP-LACKS-GROUP"))
                                ? Optional.empty()
                                : Optional.of(codes.toString()));
            }
            Optional<Loaded> loaded = load(choice.backup().get().ref());
            if (loaded.isPresent()) {
                checkChosen(group, loaded.get());
                return new Newest(loaded.map(Loaded::inventory), Optional.empty());
            }
        }
    }

    /** I8: a failover never uses a damaged backup, or an outdated one from the same epoch. */
    private void checkChosen(String group, Loaded chosen) {
        BackupRef ref = chosen.header().ref();
        if (!world.authenticBackups.contains(chosen.backup())) {
            throw new World.Violation("I8", node.name + " takes " + group + " over from the bad " + ref);
        }
        newestIntact(ref.appliance())
                .filter(newest -> newest.epoch() == ref.epoch() && newest.compareTo(ref) > 0)
                .ifPresent(newest -> {
                    throw new World.Violation(
                            "I8", node.name + " takes " + group + " over from the stale " + ref + ", not " + newest);
                });
    }

    /**
     * I8: a failover must not reject an intact backup that contains the group with the known claim. The check is
     * skipped if the failed appliance lost its journal or learned of a higher claim, because its newer backups may then
     * omit the group.
     */
    private void checkNone(Participant from, Claim holds, List<String> why) {
        boolean gaveUp = from.claim().outranks(holds) && why.equals(List.of("BACKUP-LACKS-GROUP"));
        if (from.node.hasLostJournal() || gaveUp) {
            return;
        }
        String group = from.group.name();
        for (Map.Entry<BackupRef, ConfigBackup> file : files.entrySet()) {
            boolean good =
                    file.getKey().appliance().equals(from.name) && world.authenticBackups.contains(file.getValue());
            if (good && holds.equals(inventoryOf(file.getValue()).claims().get(group))) {
                throw new World.Violation(
                        "I8",
                        node.name + " finds no config backup to take " + group + " over from, and has " + file.getKey()
                                + ": " + why);
            }
        }
    }

    private static Inventory inventoryOf(ConfigBackup backup) {
        try {
            return Json.MAPPER.readValue(backup.payload(), Inventory.class);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("it was made from an inventory", e);
        }
    }
}
