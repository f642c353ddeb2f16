package sfo.agent.rules.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.backup.BackupRules.Choice;
import sfo.agent.rules.backup.BackupRules.Holding;
import sfo.agent.rules.backup.BackupRules.Kept;
import sfo.protocol.json.Json;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ConfigBackup;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Sha256;
import sfo.protocol.model.Terms;

/** Tests the rules for I8 on random backup histories. Each test's name shows its seed. */
@Timeout(60)
class BackupRulesTest {
    private static final Instant NOON = Instant.parse("2026-11-22T12:00:00Z");

    static LongStream seeds() {
        return LongStream.range(0, 300);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void neverExpiresANeededBackup(long seed) {
        Random random = new Random(seed);
        List<Kept> kept = history(random);
        int keep = 1 + random.nextInt(5);
        Set<BackupRef> gone = BackupRules.expired(kept, keep);

        List<Kept> left = kept.stream().filter(k -> !gone.contains(k.ref())).toList();
        assertThat(BackupRules.newestGood(left)).isEqualTo(BackupRules.newestGood(kept));
        Set<Long> lineages = epochs(kept);
        assertThat(epochs(left)).isEqualTo(lineages);
        assertThat(left.stream().filter(Kept::good).count()).isLessThanOrEqualTo(keep + lineages.size());
        assertThat(BackupRules.expired(left, keep)).isEmpty();
        String previous = "";
        int contents = 0;
        for (Kept k : kept.stream().filter(Kept::good).toList()) {
            contents += k.sha256().equals(previous) ? 0 : 1;
            previous = k.sha256();
        }
        assertThat(left.stream().filter(Kept::good).count()).isGreaterThanOrEqualTo(Math.min(keep, contents));
        if (kept.size() > 2 * keep + lineages.size()) {
            assertThat(gone).isNotEmpty();
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void theNextNumberExceedsAllKnownOnes(long seed) {
        Random random = new Random(seed);
        List<Kept> own = history(random);
        List<Kept> atPeer = history(random);
        Optional<BackupRef> newestAtPeer = BackupRules.newestGood(atPeer).map(Kept::ref);
        BackupRef next = BackupRules.next("a", own, newestAtPeer, Instant.ofEpochMilli(random.nextInt(50)));

        assertThat(own).allSatisfy(k -> assertThat(k.ref()).isLessThan(next));
        assertThat(BackupRules.stale(next, atPeer)).isEmpty();
        newestAtPeer.ifPresent(r -> assertThat(BackupRules.stale(r, atPeer)).isPresent());
        List<Kept> after = new ArrayList<>(own);
        after.add(kept(next, "x", true, Set.of()));
        assertThat(BackupRules.wasSetBack(next, "x", after)).isFalse();
        assertThat(BackupRules.wasSetBack(next, "y", after)).isTrue();
        newestAtPeer
                .filter(r -> own.stream().noneMatch(k -> k.ref().compareTo(r) >= 0))
                .ifPresent(r -> {
                    assertThat(BackupRules.wasSetBack(r, "x", own)).isTrue();
                    assertThat(next.epoch()).isGreaterThan(r.epoch());
                });
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void choosesTheNewestValidBackupWithTheGroupOrGivesAReason(long seed) {
        Random random = new Random(seed);
        List<Kept> kept = history(random);
        Choice choice = BackupRules.choose("a", "media", kept, NOON, Duration.ofMinutes(15));
        boolean blocked = choice.reasons().stream().anyMatch(r -> r.weight() == Reason.Weight.BLOCKS);
        assertThat(choice.backup().isEmpty()).isEqualTo(blocked);
        assertThat(choice.reasons()).allSatisfy(r -> assertThat(r.mend()).contains("sfo "));
        Optional<Kept> newest = BackupRules.newestGood(kept);
        choice.backup().ifPresent(found -> {
            assertThat(found.good()).isTrue();
            assertThat(found.groups()).contains("media");
            assertThat(kept.stream().filter(k -> k.good() && k.ref().compareTo(found.ref()) > 0))
                    .allSatisfy(k -> {
                        assertThat(k.groups()).doesNotContain("media");
                        assertThat(newest.orElseThrow().ref().epoch())
                                .isNotEqualTo(found.ref().epoch());
                    });
            boolean badOnTop = kept.stream().anyMatch(k -> !k.good() && k.ref().compareTo(found.ref()) > 0);
            assertThat(choice.reasons().stream().anyMatch(r -> r.code().equals("BACKUP-BAD")))
                    .isEqualTo(badOnTop);
        });
        if (newest.isPresent() && newest.get().groups().contains("media")) {
            assertThat(choice.backup()).isEqualTo(newest);
        }
    }

    @Test
    void skipsAnUnchangedBackupUnlessAPeersCopyConflicts() {
        BackupRef ref = new BackupRef("a", 1, 5);
        List<Kept> own = List.of(kept(ref, "x", true, Set.of()));
        assertThat(BackupRules.worthMaking("x", own, Optional.empty())).isFalse();
        assertThat(BackupRules.worthMaking("y", own, Optional.empty())).isTrue();
        assertThat(BackupRules.worthMaking("x", List.of(), Optional.empty())).isTrue();
        assertThat(BackupRules.worthMaking("x", own, Optional.of(new BackupRef("a", 1, 4))))
                .isFalse();
        assertThat(BackupRules.worthMaking("x", own, Optional.of(ref))).isTrue();
        assertThat(BackupRules.worthMaking("x", own, Optional.of(new BackupRef("a", 1, 9))))
                .isTrue();
        assertThat(BackupRules.next("a", own, Optional.of(ref), NOON))
                .isEqualTo(new BackupRef("a", NOON.toEpochMilli(), 6));
    }

    @Test
    void reportsWhyNoBackupIsUsable() {
        Kept with = kept(new BackupRef("a", 1, 1), "x", true, Set.of("media"));
        Kept without = kept(new BackupRef("a", 1, 2), "y", true, Set.of());
        Kept bad = kept(new BackupRef("a", 1, 3), "", false, Set.of());
        Kept anew = kept(new BackupRef("a", 2, 4), "z", true, Set.of());
        assertThat(codes()).containsExactly("BACKUP-MISSING");
        assertThat(codes(bad)).containsExactly("BACKUP-MISSING");
        assertThat(codes(without)).containsExactly("BACKUP-LACKS-GROUP");
        assertThat(codes(with, without)).containsExactly("BACKUP-LACKS-GROUP");
        assertThat(codes(with, bad)).containsExactly("BACKUP-BAD", "BACKUP-OLD");
        assertThat(codes(without, bad)).containsExactly("BACKUP-BAD", "BACKUP-LACKS-GROUP");
        assertThat(codes(with, anew)).containsExactly("BACKUP-OLD-LINEAGE", "BACKUP-OLD");
        assertThat(codes(with)).containsExactly("BACKUP-OLD");
    }

    @Test
    void readsGroupsWithAndWithoutOptionalFields() throws BadBackup {
        GroupDefinition plain = Sample.group();
        GroupDefinition changing = plain.towards(new Terms(List.of("w"), Optional.of(new Lease(10))));
        List<GroupDefinition> groups = List.of(
                plain,
                changing,
                changing.settled(),
                plain.withServerSettings(plain.serverSettings().withNfs3Locks(true)),
                plain.withTargets(List.of(Sample.target("vm", 1))));
        Inventory inventory = new Inventory("a", groups, Map.of("media", new Claim(1, "a", "i")), Map.of());
        String payload = Json.text(inventory);
        assertThat(Json.text(plain)).doesNotContain("targets", "witnesses");
        assertThat(BackupRules.content(header("a", payload, 3), payload, Optional.empty()))
                .isEqualTo(inventory);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void rejectsAPayloadThatDiffersFromItsHeader(long seed) {
        Random random = new Random(seed);
        Inventory inventory = new Inventory("a", List.of(), Map.of(), Map.of("f" + seed, "text " + random.nextLong()));
        String payload = Json.text(inventory);
        BackupHeader header = header("a", payload, 1);
        assertThatCode(() -> assertThat(BackupRules.content(header, payload, Optional.empty()))
                        .isEqualTo(inventory))
                .doesNotThrowAnyException();

        int at = random.nextInt(payload.length());
        char other = payload.charAt(at) == 'q' ? 'p' : 'q';
        String changed = payload.substring(0, at) + other + payload.substring(at + 1);
        assertBad(() -> BackupRules.content(header, changed, Optional.empty()), "checksum");
        assertBad(() -> BackupRules.content(header, payload.substring(at), Optional.of("forged")), "forged");
        assertBad(() -> BackupRules.content(header, payload + " ", Optional.empty()), "bytes: the header says");
        assertBad(() -> BackupRules.content(header("b", payload, 1), payload, Optional.empty()), "inventory of a");
        String half = "{\"appliance\":\"a\",\"groups\":[]}";
        assertBad(() -> BackupRules.content(header("a", half, 1), half, Optional.empty()), "not a valid inventory");
        assertBad(() -> BackupRules.header(Json.text(header("a", payload, 2))), "upgrade");
        assertBad(() -> BackupRules.header("{}"), "invalid backup header");
        assertBad(() -> BackupRules.header("no"), "invalid backup header");
    }

    /** A golden header: stored files of format 1 must always remain readable. */
    @Test
    void theHeaderOfFormatOneStaysReadable() throws BadBackup {
        String golden = "{\"appliance\":\"a\",\"bytes\":8,\"epoch\":5,\"format\":1,\"made\":\"2026-11-22T12:00:00Z\","
                + "\"parts\":[{\"bytes\":8,\"sha256\":\"aa\"}],\"schema\":1,\"sequence\":7,\"sha256\":\"bb\"}";
        BackupHeader header = new BackupHeader(1, "a", 5, 7, NOON, 1, "bb", 8, List.of(new BackupHeader.Part("aa", 8)));
        assertThat(BackupRules.header(golden)).isEqualTo(header);
        assertThat(Json.text(header)).isEqualTo(golden);
    }

    @Test
    void rejectsAnUnsupportedFormatOrSize() throws BadBackup {
        assertThat(BackupRules.header(Json.text(header(1, 1, ConfigBackup.MAX_BYTES)))
                        .bytes())
                .isEqualTo(ConfigBackup.MAX_BYTES);
        assertBad(
                () -> BackupRules.header(Json.text(header(1, 1, ConfigBackup.MAX_BYTES + 1L))),
                "payload of 16777217 bytes: expected at most 16777216");
        assertBad(
                () -> BackupRules.header(Json.text(header(2, 1, 8))),
                "format 2, schema 1: this agent supports up to format 1 and schema 1");
        assertBad(
                () -> BackupRules.header(Json.text(header(1, 2, 8))), "format 1, schema 2: this agent supports up to");
        assertBad(() -> BackupRules.header(Json.text(header(0, 1, 8))), "format 0, schema 1: expected 1 or more");
        assertBad(() -> BackupRules.header(Json.text(header(1, 0, 8))), "format 1, schema 0: expected 1 or more");
        assertBad(
                () -> BackupRules.header(Json.text(header(1, 1, 8)).replace("\"epoch\":5", "\"epoch\":0")),
                "epoch \"0\": expected 1 or more");
    }

    private static BackupHeader header(int format, int schema, long bytes) {
        return new BackupHeader(format, "a", 5, 7, NOON, schema, "bb", bytes, List.of(new BackupHeader.Part("aa", 8)));
    }

    @Test
    void acceptsOnlyANewerBackup() {
        List<Kept> kept = List.of(
                kept(new BackupRef("a", 2, 5), "x", true, Set.of()),
                kept(new BackupRef("a", 2, 9), "", false, Set.of()));
        assertThat(BackupRules.stale(new BackupRef("a", 2, 5), kept))
                .hasValueSatisfying(Says.text("not newer than a/5 (lineage 2)"));
        assertThat(BackupRules.stale(new BackupRef("a", 1, 50), kept)).isPresent();
        assertThat(BackupRules.stale(new BackupRef("a", 2, 6), kept)).isEmpty();
        assertThat(BackupRules.stale(new BackupRef("a", 3, 1), kept)).isEmpty();
    }

    @Test
    void sequencesIncreaseByOneAndNewEpochsExceedAllOthers() {
        List<Kept> own = List.of(
                kept(new BackupRef("a", 4, 5), "x", true, Set.of()),
                kept(new BackupRef("a", 4, 6), "", false, Set.of()));
        Instant soon = Instant.ofEpochMilli(3);
        assertThat(BackupRules.next("a", own, Optional.empty(), soon)).isEqualTo(new BackupRef("a", 4, 7));
        assertThat(BackupRules.next("a", own, Optional.of(new BackupRef("a", 4, 5)), soon))
                .isEqualTo(new BackupRef("a", 4, 7));
        assertThat(BackupRules.next("a", own, Optional.of(new BackupRef("a", 4, 6)), soon))
                .as("by a clock that is behind")
                .isEqualTo(new BackupRef("a", 5, 7));
        assertThat(BackupRules.next("a", List.of(), Optional.of(new BackupRef("a", 4, 6)), NOON))
                .isEqualTo(new BackupRef("a", NOON.toEpochMilli(), 7));
        assertThat(BackupRules.next("a", List.of(), Optional.empty(), NOON))
                .isEqualTo(new BackupRef("a", NOON.toEpochMilli(), 1));
        assertThat(BackupRules.next("a", List.of(), Optional.empty(), Instant.EPOCH))
                .isEqualTo(new BackupRef("a", 1, 1));
    }

    @Test
    void anUnknownCopyOnAPeerRevealsARollback() {
        BackupRef five = new BackupRef("a", 1, 5);
        List<Kept> own = List.of(
                kept(new BackupRef("a", 1, 4), "w", true, Set.of()),
                kept(five, "x", true, Set.of()),
                kept(new BackupRef("a", 1, 6), "", false, Set.of()));
        assertThat(BackupRules.wasSetBack(five, "x", List.of())).isTrue();
        assertThat(BackupRules.wasSetBack(five, "x", own)).isFalse();
        assertThat(BackupRules.wasSetBack(five, "y", own)).isTrue();
        assertThat(BackupRules.wasSetBack(new BackupRef("a", 1, 4), "w", own)).isFalse();
        assertThat(BackupRules.wasSetBack(new BackupRef("a", 1, 6), "z", own))
                .as("its own is bad, whatever it was")
                .isFalse();
        assertThat(BackupRules.wasSetBack(new BackupRef("a", 1, 7), "x", own)).isTrue();
        assertThat(BackupRules.wasSetBack(new BackupRef("a", 1, 3), "x", own)).isFalse();
    }

    @Test
    void retainsTheNewestOfEqualBackupsAndLimitsDamagedOnes() {
        List<Kept> kept = List.of(
                kept(new BackupRef("a", 1, 1), "x", true, Set.of()),
                kept(new BackupRef("a", 1, 2), "y", true, Set.of()),
                kept(new BackupRef("a", 1, 3), "y", true, Set.of()),
                kept(new BackupRef("a", 1, 4), "", false, Set.of()),
                kept(new BackupRef("a", 1, 5), "", false, Set.of()),
                kept(new BackupRef("a", 1, 6), "", false, Set.of()),
                kept(new BackupRef("a", 1, 7), "z", true, Set.of()));
        assertThat(BackupRules.expired(kept, 2)).containsExactlyInAnyOrder(sequences(1, 2, 4));
        assertThat(BackupRules.expired(kept, 3)).containsExactlyInAnyOrder(sequences(2));
    }

    private static BackupRef[] sequences(int... all) {
        return java.util.Arrays.stream(all)
                .mapToObj(n -> new BackupRef("a", 1, n))
                .toArray(BackupRef[]::new);
    }

    @Test
    void reasonsNameTheBackupItsAgeAndTheRemedy() {
        Instant later = NOON.plusSeconds(901);
        Kept with = kept(new BackupRef("a", 1, 1), "x", true, Set.of("media"));
        Kept without = kept(new BackupRef("a", 1, 2), "y", true, Set.of());
        Kept bad = kept(new BackupRef("a", 1, 3), "", false, Set.of());
        Kept worse = kept(new BackupRef("a", 1, 4), "", false, Set.of());
        Kept anew = kept(new BackupRef("a", 2, 4), "z", true, Set.of());
        String now = "on a, run: sfo backup now";
        assertThat(said(later))
                .satisfiesExactly(Says.reason("BACKUP-MISSING", Reason.Weight.BLOCKS, "never received", now));
        assertThat(said(later, bad))
                .satisfiesExactly(Says.reason("BACKUP-MISSING", Reason.Weight.BLOCKS, "1 config backup", "torn", now));
        assertThat(said(later, with, bad, worse))
                .satisfiesExactly(
                        Says.reason("BACKUP-BAD", Reason.Weight.WARNS, "a/4", "torn", "a/1", NOON.toString(), now),
                        Says.reason(
                                "BACKUP-OLD",
                                Reason.Weight.WARNS,
                                NOON.toString(),
                                "15 minutes ago",
                                "at most 15",
                                now));
        assertThat(said(later, without))
                .satisfiesExactly(
                        Says.reason("BACKUP-LACKS-GROUP", Reason.Weight.BLOCKS, "a/2", NOON.toString(), "media", now));
        assertThat(said(later, with, without))
                .satisfiesExactly(Says.reason(
                        "BACKUP-LACKS-GROUP", Reason.Weight.BLOCKS, "a/1", NOON.toString(), "sfo status media"));
        assertThat(said(NOON, with, anew))
                .satisfiesExactly(
                        Says.reason("BACKUP-OLD-LINEAGE", Reason.Weight.WARNS, "media", "a/1", NOON.toString(), now));
        Kept badBefore = kept(new BackupRef("a", 1, 1), "", false, Set.of());
        assertThat(said(NOON, badBefore, kept(new BackupRef("a", 1, 2), "x", true, Set.of("media"))))
                .as("an older bad one is none of today's worries")
                .isEmpty();
    }

    private static List<Reason> said(Instant now, Kept... kept) {
        return BackupRules.choose("a", "media", List.of(kept), now, Duration.ofMinutes(15))
                .reasons();
    }

    @Test
    void anAgeIsNeverNegativeAndExactlyTheLimitIsNotTooOld() {
        Kept with = kept(new BackupRef("a", 1, 1), "x", true, Set.of("media"));
        assertThat(age(with, NOON.minusSeconds(5))).contains(Duration.ZERO);
        assertThat(age(with, NOON.plusSeconds(5))).contains(Duration.ofSeconds(5));
        assertThat(said(NOON.plusSeconds(900), with)).isEmpty();
        assertThat(said(NOON.plusSeconds(900).plusNanos(1), with))
                .extracting(Reason::code)
                .containsExactly("BACKUP-OLD");
    }

    @Test
    void makesNoInventoryUntilEveryGroupHasReported() {
        Holding files = new Holding("files", Optional.of(Sample.group()), Sample.claim(1, "a"));
        Holding media = new Holding("media", Optional.empty(), Sample.claim(2, "b"));
        assertThat(BackupRules.inventory("a", List.of("files", "media"), Map.of("files", files), Map.of()))
                .isEmpty();
        assertThat(BackupRules.inventory(
                        "a", List.of("files", "media"), Map.of("media", media, "files", files), Map.of("conf", "x")))
                .contains(new Inventory(
                        "a", List.of(Sample.group()), Map.of("files", Sample.claim(1, "a")), Map.of("conf", "x")));
        assertThat(BackupRules.inventory("a", List.of(), Map.of(), Map.of()))
                .contains(new Inventory("a", List.of(), Map.of(), Map.of()));
    }

    @Test
    void usesBackupDefinitionOnlyIfNewer() {
        GroupDefinition known = Sample.group();
        GroupDefinition newer = known.above(known.version());
        assertThat(BackupRules.newer(known, Optional.empty())).isEqualTo(known);
        assertThat(BackupRules.newer(known, holding(known))).isEqualTo(known);
        assertThat(BackupRules.newer(known, holding(newer))).isEqualTo(newer);
        assertThat(BackupRules.newer(newer, holding(known))).isEqualTo(newer);
    }

    private static Optional<Inventory> holding(GroupDefinition group) {
        return Optional.of(new Inventory("a", List.of(group), Map.of(), Map.of()));
    }

    private static Optional<Duration> age(Kept kept, Instant now) {
        return BackupRules.choose("a", "media", List.of(kept), now, Duration.ofMinutes(15))
                .age();
    }

    private static List<String> codes(Kept... kept) {
        return BackupRules.choose("a", "media", List.of(kept), NOON.plusSeconds(3600), Duration.ofMinutes(15))
                .reasons()
                .stream()
                .map(Reason::code)
                .toList();
    }

    private static void assertBad(org.assertj.core.api.ThrowableAssert.ThrowingCallable call, String why) {
        assertThatThrownBy(call).isInstanceOf(BadBackup.class).hasMessageContaining(why);
    }

    private static BackupHeader header(String appliance, String payload, int schema) {
        return new BackupHeader(
                1,
                appliance,
                1,
                1,
                NOON,
                schema,
                Sha256.of(payload),
                BackupParts.utf8Length(payload),
                BackupParts.describe(BackupParts.cut(payload)));
    }

    private static Set<Long> epochs(List<Kept> kept) {
        return kept.stream().filter(Kept::good).map(k -> k.ref().epoch()).collect(Collectors.toSet());
    }

    /** A history with several epochs, gaps, damaged backups and repeated contents. */
    private static List<Kept> history(Random random) {
        List<Kept> kept = new ArrayList<>();
        Set<BackupRef> names = new HashSet<>();
        for (int i = random.nextInt(30); i > 0; i--) {
            BackupRef ref = new BackupRef("a", 1 + random.nextInt(3), 1 + random.nextInt(40));
            if (names.add(ref)) {
                boolean good = random.nextInt(4) > 0;
                Set<String> groups = random.nextInt(3) > 0 ? Set.of("media") : Set.of();
                kept.add(kept(ref, good ? "sha" + random.nextInt(6) : "", good, groups));
            }
        }
        kept.sort(Comparator.comparing(Kept::ref));
        return kept;
    }

    private static Kept kept(BackupRef ref, String sha256, boolean good, Set<String> groups) {
        return new Kept(ref, NOON, sha256, 10, groups, good, good ? "" : "torn");
    }
}
