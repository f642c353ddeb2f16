package sfo.agent.rules.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectReader;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import sfo.protocol.json.Json;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ConfigBackup;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Sha256;

/** Decides which config backups are valid, which are retained, and which one a failover uses (I8). */
public final class BackupRules {
    /** Rejects missing fields. Unknown fields are allowed, because a newer agent may add them. */
    private static final ObjectReader STRICT =
            Json.MAPPER.reader().with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

    private BackupRules() {}

    /**
     * A backup on this appliance's disk.
     *
     * @param sha256 the payload's checksum; empty if the backup is unreadable
     * @param groups the groups in its inventory
     * @param detail why it is invalid; empty if it is valid
     */
    public record Kept(
            BackupRef ref, Instant made, String sha256, long bytes, Set<String> groups, boolean good, String detail) {}

    /**
     * The backup that a failover would use.
     *
     * @param reasons why there is none, or warnings about the chosen one
     */
    public record Choice(Optional<Kept> backup, Optional<Duration> age, List<Reason> reasons) {}

    /** A group's entry for the inventory. The definition is empty if this appliance does not own the group. */
    public record Holding(String group, Optional<GroupDefinition> definition, Claim claim) {}

    /**
     * The inventory to back up. Empty until every group has read its journal, because a backup that omitted a group
     * would block that group's failover.
     *
     * @param known all groups of this appliance
     * @param told the entries of the groups that have read their journals
     */
    public static Optional<Inventory> inventory(
            String appliance, Collection<String> known, Map<String, Holding> told, Map<String, String> files) {
        if (!told.keySet().containsAll(known)) {
            return Optional.empty();
        }
        Map<String, Claim> claims = new TreeMap<>();
        List<GroupDefinition> held = new ArrayList<>();
        for (Holding h : new TreeMap<>(told).values()) {
            h.definition().ifPresent(d -> {
                held.add(d);
                claims.put(h.group(), h.claim());
            });
        }
        return Optional.of(new Inventory(appliance, held, claims, files));
    }

    private static <T> T parse(String json, Class<T> type) throws JsonProcessingException {
        T value = STRICT.forType(type).readValue(json);
        if (value == null
                || (value instanceof Inventory inventory
                        && inventory.groups().stream().anyMatch(Objects::isNull))) {
            throw new IllegalArgumentException("expected an object, found null");
        }
        return value;
    }

    /** Parses a header, and rejects one that this agent does not support. */
    public static BackupHeader header(String json) throws BadBackup {
        BackupHeader header;
        try {
            header = parse(json, BackupHeader.class);
            Objects.requireNonNull(header.ref());
        } catch (JsonProcessingException | IllegalArgumentException e) {
            throw new BadBackup("invalid backup header: " + firstLine(e));
        }
        if (header.format() > ConfigBackup.FORMAT || header.schema() > ConfigBackup.SCHEMA) {
            throw new BadBackup(
                    "format " + header.format() + ", schema " + header.schema() + ": this agent supports up to format "
                            + ConfigBackup.FORMAT + " and schema " + ConfigBackup.SCHEMA + "; upgrade the agent");
        }
        if (header.format() < 1 || header.schema() < 1) {
            throw new BadBackup("format " + header.format() + ", schema " + header.schema() + ": expected 1 or more");
        }
        if (header.bytes() > ConfigBackup.MAX_BYTES) {
            throw new BadBackup("payload of " + header.bytes() + " bytes: expected at most " + ConfigBackup.MAX_BYTES);
        }
        return header;
    }

    /**
     * Verifies the payload against its header, and parses it.
     *
     * @param sealFault any error from checking the signature and certificate
     * @throws BadBackup if a check fails
     */
    public static Inventory content(BackupHeader header, String payload, Optional<String> sealFault) throws BadBackup {
        if (sealFault.isPresent()) {
            throw new BadBackup(sealFault.get());
        }
        int bytes = BackupParts.utf8Length(payload);
        if (bytes != header.bytes()) {
            throw new BadBackup("payload of " + bytes + " bytes: the header says " + header.bytes());
        }
        String sha256 = Sha256.of(payload);
        if (!sha256.equals(header.sha256())) {
            throw new BadBackup("checksum " + sha256 + ": the header says " + header.sha256());
        }
        Inventory inventory;
        try {
            inventory = parse(payload, Inventory.class);
        } catch (JsonProcessingException | IllegalArgumentException e) {
            throw new BadBackup("the payload is not a valid inventory: " + firstLine(e));
        }
        if (!inventory.appliance().equals(header.appliance())) {
            throw new BadBackup("inventory of " + inventory.appliance() + ": the header says " + header.appliance());
        }
        return inventory;
    }

    /** The reason to refuse a received backup that is not newer than the stored one. */
    public static Optional<String> stale(BackupRef received, Collection<Kept> kept) {
        return newestGood(kept)
                .filter(n -> n.ref().compareTo(received) >= 0)
                .map(n -> "not newer than " + n.ref() + ", which is already stored");
    }

    public static Optional<Kept> newestGood(Collection<Kept> kept) {
        return kept.stream().filter(Kept::good).max(Comparator.comparing(Kept::ref));
    }

    /**
     * Whether a backup is needed: the content has changed, or a peer has a conflicting copy. Periodic backups are made
     * regardless, because a recent backup proves that its content is still current.
     */
    public static boolean worthMaking(String sha256, Collection<Kept> own, Optional<BackupRef> atPeers) {
        Optional<Kept> newest = newestGood(own);
        return newest.filter(n -> n.sha256().equals(sha256)).isEmpty()
                || atPeers.filter(p -> p.compareTo(newest.get().ref()) >= 0).isPresent();
    }

    /**
     * Numbers the next backup, without reusing the number of a damaged backup. If a peer has a later backup, this
     * appliance's disk was lost or rolled back, and a higher epoch begins.
     *
     * @param own this appliance's backups, including damaged ones
     * @param atPeers the newest copy on any peer for which {@link #wasSetBack} is true, if there is one
     */
    public static BackupRef next(String appliance, Collection<Kept> own, Optional<BackupRef> atPeers, Instant now) {
        Optional<BackupRef> newest = own.stream().map(Kept::ref).max(Comparator.naturalOrder());
        if (atPeers.isPresent() && (newest.isEmpty() || atPeers.get().compareTo(newest.get()) >= 0)) {
            long epoch = Math.max(atPeers.get().epoch() + 1, now.toEpochMilli());
            return new BackupRef(appliance, epoch, atPeers.get().sequence() + 1);
        }
        return newest.map(n -> new BackupRef(appliance, n.epoch(), n.sequence() + 1))
                .orElseGet(() -> new BackupRef(appliance, Math.max(1, now.toEpochMilli()), 1));
    }

    /**
     * Whether a peer's copy shows that this appliance has lost backups. It does if the copy is newer than all local
     * backups, or differs from the local backup with the same number.
     */
    public static boolean wasSetBack(BackupRef atPeer, String sha256AtPeer, Collection<Kept> own) {
        Optional<Kept> newest = own.stream().max(Comparator.comparing(Kept::ref));
        return newest.isEmpty()
                || atPeer.compareTo(newest.get().ref()) > 0
                || own.stream()
                        .anyMatch(k -> k.good()
                                && k.ref().equals(atPeer)
                                && !k.sha256().equals(sha256AtPeer));
    }

    /**
     * The backups of one appliance that can be deleted. These are retained:
     *
     * <ul>
     *   <li>the newest {@code keep} valid backups, where only the last of a run with equal content counts;
     *   <li>the newest valid backup of each epoch;
     *   <li>the newest {@code keep} damaged backups, for diagnosis.
     * </ul>
     */
    public static Set<BackupRef> expired(Collection<Kept> kept, int keep) {
        List<Kept> newestFirst =
                kept.stream().sorted(Comparator.comparing(Kept::ref).reversed()).toList();
        Set<BackupRef> stay = new HashSet<>();
        Set<Long> lineages = new HashSet<>();
        String previous = "";
        int good = 0;
        int bad = 0;
        for (Kept k : newestFirst) {
            if (!k.good()) {
                if (bad++ < keep) {
                    stay.add(k.ref());
                }
                continue;
            }
            if (lineages.add(k.ref().epoch())) {
                stay.add(k.ref());
            }
            if (!k.sha256().equals(previous) && good++ < keep) {
                stay.add(k.ref());
            }
            previous = k.sha256();
        }
        Set<BackupRef> gone = new HashSet<>();
        newestFirst.stream().map(Kept::ref).filter(r -> !stay.contains(r)).forEach(gone::add);
        return gone;
    }

    /**
     * Chooses the newest valid backup of {@code appliance}, which must contain {@code group}. If it does not, falls
     * back to an older backup only if that backup is from an earlier epoch: the appliance has then lost its disk, and
     * may simply have forgotten the group.
     *
     * @param kept all locally stored backups of that appliance
     * @param oldAfter the age that causes a warning
     */
    public static Choice choose(String appliance, String group, Collection<Kept> kept, Instant now, Duration oldAfter) {
        List<Reason> reasons = new ArrayList<>();
        Optional<Kept> newest = newestGood(kept);
        Optional<Kept> holding =
                newestGood(kept.stream().filter(k -> k.groups().contains(group)).toList());
        String mend = "on " + appliance + ", run: sfo backup now";
        if (newest.isEmpty()) {
            String text = kept.isEmpty()
                    ? "this appliance has never received a config backup of " + appliance
                    : "none of the " + kept.size() + " config backups of " + appliance + " stored here is valid: "
                            + kept.iterator().next().detail();
            reasons.add(ReasonCode.BACKUP_MISSING.blocks(text, mend));
            return new Choice(Optional.empty(), Optional.empty(), reasons);
        }
        Kept good = holding.orElse(newest.get());
        kept.stream()
                .filter(k -> !k.good() && k.ref().compareTo(good.ref()) > 0)
                .max(Comparator.comparing(Kept::ref))
                .ifPresent(k -> reasons.add(ReasonCode.BACKUP_BAD.warns(
                        "config backup " + k.ref() + " is invalid (" + k.detail() + "); the newest valid backup is "
                                + good.ref() + ", created " + good.made(),
                        mend)));
        if (holding.isEmpty()) {
            String text = "the newest valid config backup of " + appliance + " ("
                    + newest.get().ref() + ", created " + newest.get().made() + ") does not contain group " + group;
            reasons.add(ReasonCode.BACKUP_LACKS_GROUP.blocks(text, mend));
            return new Choice(Optional.empty(), Optional.empty(), reasons);
        }
        Kept found = holding.get();
        if (found.ref().epoch() == newest.get().ref().epoch() && !found.equals(newest.get())) {
            String text = "group " + group + " is no longer in the config backup of " + appliance + " created "
                    + newest.get().made() + "; the last backup that contains it is " + found.ref() + ", created "
                    + found.made();
            reasons.add(ReasonCode.BACKUP_LACKS_GROUP.blocks(
                    text, "to find the active appliance, run: sfo status " + group));
            return new Choice(Optional.empty(), Optional.empty(), reasons);
        }
        if (!found.equals(newest.get())) {
            String text = appliance + " lost its own backups and started a new series at "
                    + newest.get().made() + "; group " + group + " is in " + found.ref() + ", from the earlier series";
            reasons.add(ReasonCode.BACKUP_OLD_LINEAGE.warns(text, mend));
        }
        Duration age = Duration.between(found.made(), now);
        if (age.compareTo(oldAfter) > 0) {
            String text = "the newest config backup of " + appliance + " was created " + found.made() + ", "
                    + age.toMinutes() + " minutes ago; expected at most " + oldAfter.toMinutes() + " minutes";
            reasons.add(ReasonCode.BACKUP_OLD.warns(text, mend));
        }
        return new Choice(holding, Optional.of(age.isNegative() ? Duration.ZERO : age), reasons);
    }

    /**
     * Returns the backup's definition of the group if it is newer than {@code known}, and otherwise {@code known}. The
     * latest change may have reached this appliance only through the backup.
     */
    public static GroupDefinition newer(GroupDefinition known, Optional<Inventory> backup) {
        return backup.stream()
                .flatMap(inventory -> inventory.groups().stream())
                .filter(group -> group.name().equals(known.name()) && group.version() > known.version())
                .findFirst()
                .orElse(known);
    }

    private static String firstLine(Exception e) {
        return String.valueOf(e.getMessage()).lines().findFirst().orElse(e.toString());
    }
}
