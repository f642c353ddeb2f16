package sfo.agent.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.slf4j.LoggerFactory;
import sfo.config.load.Settings;
import sfo.protocol.control.Views.BackupView;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.Inventory;
import sfo.testing.Invariants;
import sfo.testing.Ports;

/** Tests I8 between two appliances: each backup is verified and stored by the peer. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(90)
class BackupsTest {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Settings.Backups RARELY = new Settings.Backups(Duration.ofHours(1), 20, Duration.ofHours(1));

    @TempDir
    static Path keys;

    private static TestPki pki;
    private static TestPki stranger;

    @TempDir
    Path dir;

    private int portOfA;
    private int portOfB;
    private int portOfC;
    private Relay wireToB;
    private Optional<Appliance> a = Optional.empty();
    private Optional<Appliance> b = Optional.empty();
    private Optional<Appliance> c = Optional.empty();

    @BeforeAll
    static void keys() throws Exception {
        pki = new TestPki(keys.resolve("ours"), "authority");
        stranger = new TestPki(keys.resolve("theirs"), "authority");
    }

    @BeforeEach
    void ports() throws Exception {
        portOfA = Ports.reserve();
        portOfB = Ports.reserve();
        portOfC = Ports.reserve();
        wireToB = new Relay(portOfB);
    }

    @AfterEach
    void stop() throws Exception {
        a.ifPresent(Appliance::close);
        b.ifPresent(Appliance::close);
        c.ifPresent(Appliance::close);
        wireToB.close();
    }

    @Test
    void replicatesEachChange() throws Exception {
        startA(RARELY, pki);
        startB();

        Instant beforeChange = Instant.now();
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() == 1);
        a().has(inventory(2));
        await().atMost(SOON).until(() -> newestAtB() == 2);
        a().has(inventory(2));

        Backups.Found found = b().ask(r -> new Backups.NewestFor("a", "media", r));
        assertThat(found.inventory()).contains(inventory(2));
        assertThat(found.reasons()).isEmpty();
        assertThat(found.age().orElseThrow()).isBetween(Duration.ZERO, Duration.between(beforeChange, Instant.now()));
        Invariants.holdsWithin(
                SOON,
                "a lists b's copy",
                () -> list(a()).stream().anyMatch(v -> v.keptBy().equals("b") && v.sequence() == 2));
        assertThat(list(b())).extracting(BackupView::sequence).containsExactly(2L, 1L);
        assertThat(b().<Backups.Verified>ask(Backups.VerifyNow::new)).isEqualTo(new Backups.Verified(2, List.of()));
        assertThatThrownBy(() -> b().<Inventory>ask(r -> new Backups.Show("a", 7, r)))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining(
                        "no valid config backup 7 of a is stored on this appliance; expected one of [1, 2]");
    }

    @Test
    void backsUpPeriodicallyWithoutChanges() throws Exception {
        startA(new Settings.Backups(Duration.ofMillis(300), 3, Duration.ofMillis(300)), pki);
        startB();
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() >= 4);
        // Consecutive backups with the same content leave one entry.
        assertThat(list(b())).hasSize(1);
    }

    @Test
    void scheduledVerificationFindsDamageAndThePeerResends() throws Exception {
        startA(RARELY, pki);
        startB(new Settings.Backups(Duration.ofHours(1), 20, Duration.ofMillis(300)));
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() == 1);
        a().has(inventory(2));
        await().atMost(SOON).until(() -> newestAtB() == 2);
        BackupRef ref = b().<Backups.Found>ask(r -> new Backups.NewestFor("a", "media", r))
                .ref()
                .orElseThrow();

        Path file = dir.resolve("b/backups/a/" + ref.epoch() + "-" + ref.sequence() + ".json");
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 4;
        Files.write(file, bytes);

        await().atMost(SOON).until(() -> Files.exists(file.resolveSibling(ref.epoch() + "-2.why")));
        await().atMost(SOON).until(() -> Files.exists(file) && newestAtB() == 2);
        assertThat(b().<Inventory>ask(r -> new Backups.Show("a", 2, r))).isEqualTo(inventory(2));
        // The damaged backup and the file that explains the damage are kept. They must not hide the valid copy after a
        // restart.
        assertThat(file.resolveSibling(ref.epoch() + "-2.bad")).hasBinaryContent(bytes);
        assertThat(file.resolveSibling(ref.epoch() + "-2.why")).isNotEmptyFile();
        b().close();
        startB();
        assertThat(newestAtB()).isEqualTo(2);
    }

    @Test
    void anUnreachablePeerDoesNotDelayTheOthers() throws Exception {
        Settings.Peer toC = peer("c", portOfC);
        a = Optional.of(new Appliance(
                Samples.settings(
                        "a", dir.resolve("a"), pki.of("a"), portOfA, List.of(peer("b", wireToB.port()), toC), RARELY),
                portOfA,
                Appliance.PACE));
        a().has(inventory(1));
        await().atMost(SOON).until(() -> a().deliveryWarnings().equals(List.of("BACKUP-NOT-DELIVERED")));
        startB();
        await().atMost(SOON).until(() -> newestAtB() == 1);
        Backups.Sent sent = a().ask(Backups.BackupNow::new);
        assertThat(sent.outcomes())
                .extracting(o -> o.peer() + " " + o.fate())
                .containsExactlyInAnyOrder("b STORED", "c UNREACHABLE");
        assertThat(a().deliveryWarnings()).isEmpty();

        c = Optional.of(new Appliance(
                Samples.settings("c", dir.resolve("c"), pki.of("c"), portOfC, List.of(peer("a", portOfA)), RARELY),
                portOfC,
                Appliance.PACE));
        await().atMost(SOON).until(() -> !list(c.orElseThrow()).isEmpty());
        assertThat(list(c.orElseThrow()))
                .extracting(v -> v.appliance() + " " + v.sequence())
                .containsExactly("a 2");
        a().has(inventory(2));
        Backups.Sent both = a().ask(Backups.BackupNow::new);
        assertThat(both.outcomes())
                .extracting(o -> o.peer() + " " + o.fate())
                .containsExactlyInAnyOrder("b STORED", "c STORED");
        assertThat(c.orElseThrow()
                        .<Inventory>ask(r -> new Backups.Show("a", both.ref().sequence(), r)))
                .isEqualTo(inventory(2));
    }

    @Test
    void sendsALargeBackupOnceAndThenOnlyChanges() throws Exception {
        startA(RARELY, pki);
        startB();
        Map<String, String> large = Map.of("blob", Samples.text(7, 5_000_000));
        a().has(Samples.inventory("a", 100, Map.of()));
        await().atMost(SOON).until(() -> newestAtB() == 1);

        long start = System.nanoTime();
        a().has(Samples.inventory("a", 100, large));
        await().pollInterval(Duration.ofMillis(5)).atMost(SOON).until(() -> newestAtB() == 2);
        long millis = (System.nanoTime() - start) / 1_000_000;
        LoggerFactory.getLogger(BackupsTest.class)
                .warn("5 MB: changed on a to verified and on disk at b: {} ms", millis);

        long before = wireToB.bytes();
        a().has(Samples.inventory("a", 101, large));
        await().pollInterval(Duration.ofMillis(5)).atMost(SOON).until(() -> newestAtB() == 3);
        long bytes = wireToB.bytes() - before;
        LoggerFactory.getLogger(BackupsTest.class).warn("one share of it changed: {} bytes received", bytes);
        assertThat(bytes).isPositive().isLessThan(400_000);
        assertThat(b().<Inventory>ask(r -> new Backups.Show("a", 3, r))
                        .groups()
                        .get(0)
                        .shares())
                .hasSize(101);
    }

    @Test
    void backupNowReportsTheOutcomeForEachPeer() throws Exception {
        startA(RARELY, pki);
        assertThatThrownBy(() -> a().<Backups.Sent>ask(Backups.BackupNow::new))
                .hasMessageContaining("has not read its own configuration yet");
        a().has(inventory(1));
        Backups.Sent alone = a().ask(Backups.BackupNow::new);
        assertThat(alone.outcomes()).singleElement().satisfies(o -> {
            assertThat(o.fate()).isEqualTo(Backups.Fate.UNREACHABLE);
            assertThat(o.detail()).contains("when the peer responds");
        });

        startB();
        a().has(inventory(2));
        await().atMost(SOON).until(() -> newestAtB() == 3);
        Backups.Sent both = a().ask(Backups.BackupNow::new);
        assertThat(both.outcomes()).extracting(Backups.Outcome::fate).containsExactly(Backups.Fate.STORED);
        assertThat(newestAtB()).isEqualTo(both.ref().sequence());
    }

    @Test
    void returningPeerReceivesOnlyNewestBackup() throws Exception {
        startA(RARELY, pki);
        startB();
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() == 1);
        b().close();
        b = Optional.empty();
        for (int i = 2; i <= 6; i++) {
            a().has(inventory(i));
        }
        await().atMost(SOON).until(() -> list(a()).get(0).sequence() == 6);
        startB();
        await().atMost(SOON).until(() -> newestAtB() == 6);
        assertThat(list(b()))
                .extracting(BackupView::sequence)
                .startsWith(6L)
                .endsWith(1L)
                .hasSizeLessThanOrEqualTo(3);
    }

    @Test
    void deliversTheNewestBackupAfterALinkFailsMidTransfer() throws Exception {
        startA(RARELY, pki, Appliance.HURRIED);
        startB();
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() == 1);
        wireToB.cutAfter(200_000);
        a().has(Samples.inventory("a", 1, Map.of("blob", Samples.text(5, 5_000_000))));
        await().atMost(SOON).until(wireToB::isCut);
        Backups.Sent sent = a().ask(Backups.BackupNow::new);
        assertThat(sent.ref().sequence()).isEqualTo(3);
        assertThat(sent.outcomes()).extracting(Backups.Outcome::fate).containsExactly(Backups.Fate.UNREACHABLE);
        assertThat(newestAtB()).isEqualTo(1);
        wireToB.mend();
        await().atMost(Duration.ofSeconds(40)).until(() -> newestAtB() == 3);
    }

    @Test
    void sequenceNumbersContinueAfterRestart() throws Exception {
        startA(RARELY, pki);
        startB();
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() == 1);
        a().close();
        startA(RARELY, pki);
        a().has(inventory(1));
        a().has(inventory(2));
        await().atMost(SOON).until(() -> newestAtB() == 2);
        assertThat(b().<Inventory>ask(r -> new Backups.Show("a", 2, r))).isEqualTo(inventory(2));
    }

    @Test
    void deliversABackupAfterThePeerRestartsMidTransfer() throws Exception {
        startA(RARELY, pki);
        startB();
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() == 1);
        a().has(Samples.inventory("a", 1, Map.of("blob", Samples.text(3, 5_000_000))));
        await().pollInterval(Duration.ofMillis(1))
                .atMost(SOON)
                .until(() -> list(a()).get(0).sequence() == 2);
        b().close();
        startB();
        await().atMost(Duration.ofSeconds(40)).until(() -> newestAtB() == 2);
        a().has(inventory(3));
        await().atMost(SOON).until(() -> newestAtB() == 3);
    }

    @Test
    void refusesAnotherAuthoritysSignatureAndKeepsThePreviousBackup() throws Exception {
        startA(RARELY, pki);
        startB();
        a().has(inventory(1));
        await().atMost(SOON).until(() -> newestAtB() == 1);
        a().close();
        startA(RARELY, stranger);
        await().atMost(SOON).until(() -> list(a()).stream().anyMatch(v -> !v.good()));
        a().has(inventory(2));
        Backups.Sent sent = a().ask(Backups.BackupNow::new);
        assertThat(sent.outcomes()).singleElement().satisfies(o -> {
            assertThat(o.fate()).isEqualTo(Backups.Fate.REFUSED);
            assertThat(o.detail())
                    .contains("was not issued by this cluster's certificate authority", "keeps its previous backup");
        });
        assertThat(b().<Backups.Found>ask(r -> new Backups.NewestFor("a", "media", r))
                        .inventory())
                .contains(inventory(1));
    }

    @Test
    void aLostDiskStartsAHigherEpoch() throws Exception {
        startA(RARELY, pki);
        startB();
        a().has(inventory(1));
        a().has(inventory(2));
        await().atMost(SOON).until(() -> newestAtB() == 2);
        a().close();
        delete(dir.resolve("a/backups"));
        startA(RARELY, pki);
        a().has(inventory(3));
        await().atMost(SOON)
                .until(() -> b().<Backups.Found>ask(r -> new Backups.NewestFor("a", "media", r))
                        .inventory()
                        .equals(Optional.of(inventory(3))));
    }

    private static Inventory inventory(int version) {
        return Samples.inventory("a", 1, Map.of("version", "v" + version));
    }

    private Appliance a() {
        return a.orElseThrow();
    }

    private Appliance b() {
        return b.orElseThrow();
    }

    private void startA(Settings.Backups every, TestPki signer) throws Exception {
        startA(every, signer, Appliance.PACE);
    }

    private void startA(Settings.Backups every, TestPki signer, Backups.Pace pace) throws Exception {
        a = Optional.of(new Appliance(
                Samples.settings(
                        "a", dir.resolve("a"), signer.of("a"), portOfA, List.of(peer("b", wireToB.port())), every),
                portOfA,
                pace));
    }

    private void startB() throws Exception {
        startB(RARELY);
    }

    private void startB(Settings.Backups every) throws Exception {
        b = Optional.of(new Appliance(
                Samples.settings(
                        "b", dir.resolve("b"), pki.of("b"), wireToB.port(), List.of(peer("a", portOfA)), every),
                portOfB,
                Appliance.PACE));
    }

    private static Settings.Peer peer(String name, int port) {
        return new Settings.Peer(name, "127.0.0.1", port, 1, "127.0.0.1");
    }

    private static List<BackupView> list(Appliance appliance) throws Exception {
        return appliance.ask(Backups.ListAll::new);
    }

    /** The sequence number of a's newest valid backup on b; 0 if there is none. */
    private long newestAtB() throws Exception {
        return list(b()).stream()
                .filter(v -> v.appliance().equals("a") && v.good() && v.keptBy().equals("b"))
                .mapToLong(BackupView::sequence)
                .findFirst()
                .orElse(0);
    }

    private static void delete(Path folder) throws Exception {
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path path : all.sorted(java.util.Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
