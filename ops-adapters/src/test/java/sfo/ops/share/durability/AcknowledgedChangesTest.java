package sfo.ops.share.durability;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.share.durability.Clients.Change;
import sfo.protocol.model.Durability;
import sfo.protocol.model.ServerSettings;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Makes every kind of change in a random order, and recovers from a power cut after each one. A cut only at the end would
 * test only the last change, because a flush commits the earlier ones too. {@code -Dsfo.seed=N} chooses another order.
 */
@Tag("I4")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@HostTest
class AcknowledgedChangesTest extends ServedDisk {
    private static final long SEED = Long.getLong("sfo.seed", 1);

    @Test
    void everyChangeSurvivesOnExt4() throws Exception {
        assertThat(losses("ext4", ServerSettings.DEFAULT)).as("seed %d", SEED).isEmpty();
    }

    @LongTest
    @ParameterizedTest
    @ValueSource(strings = {"xfs", "btrfs", "zfs"})
    void everyChangeSurvivesOnOtherFileSystems(String fileSystem) throws Exception {
        require(fileSystem.equals("zfs") ? "zfs-fuse" : "mkfs." + fileSystem);
        assertThat(losses(fileSystem, ServerSettings.DEFAULT))
                .as("seed %d", SEED)
                .isEmpty();
    }

    /** The negative control: shows that these tests detect lost changes. */
    @LongTest
    @Test
    void relaxedDurabilityLosesChangesOfBothProtocolsButNoWrite() throws Exception {
        assertThat(losses("ext4", ServerSettings.DEFAULT.withRelaxed(true)).keySet())
                .as("seed %d", SEED)
                .anyMatch(change -> change.name().startsWith("SMB"))
                .anyMatch(change -> change.name().startsWith("NFS"))
                .doesNotContain(Change.SMB_CREATE, Change.NFS_WRITE);
    }

    @LongTest
    @Test
    void strictSharesOfAClientGroupLoseNothing() throws Exception {
        shareOptions.put(Durability.OPTION, "strict");
        assertThat(losses("ext4", ServerSettings.DEFAULT.withDurability(Durability.CLIENT)))
                .as("seed %d", SEED)
                .isEmpty();
    }

    @LongTest
    @Test
    void clientDurabilityLosesOnlyUnflushedChanges() throws Exception {
        Map<Change, List<String>> losses = losses("ext4", ServerSettings.DEFAULT.withDurability(Durability.CLIENT));
        assertThat(losses).as("seed %d", SEED).containsKeys(Change.SMB_CREATE, Change.NFS_DELETE);
        assertThat(losses.values().stream().flatMap(List::stream)).noneMatch(lost -> lost.startsWith("LUN"));
    }

    @Test
    void aUserCanChangeADirectoryThatItCannotRead() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        Path dropBox = Files.createDirectory(host.volume.resolve("data/drop"));
        Files.setPosixFilePermissions(dropBox, PosixFilePermissions.fromString("rwx-wx-wx"));

        assertThat(host.smb("guest", "%", "mkdir drop/new")).doesNotContain("NT_STATUS");

        assertThat(afterPowerCut("ext4").tree()).containsKey("drop/new");
    }

    /** Simulates a power cut after each change, and returns what was lost each time. */
    private Map<Change, List<String>> losses(String fileSystem, ServerSettings settings) throws Exception {
        serve(fileSystem, settings);
        Random random = new Random(SEED);
        List<Change> changes = new ArrayList<>(List.of(Change.values()));
        changes.removeIf(change -> fileSystem.equals("zfs") && !change.worksOnZfsFuse());
        Collections.shuffle(changes, random);
        Map<Change, List<String>> losses = new EnumMap<>(Change.class);
        try (Clients clients = new Clients(host, random)) {
            for (Change change : changes) {
                clients.prepare();
                clients.make(change);
                Recovered recovered = afterPowerCut(fileSystem);
                SortedMap<String, Map<String, String>> live = Tree.read(host.volume.resolve("data"));
                assertThat(differences(clients.model, live))
                        .as("the model after %s, seed %d", change, SEED)
                        .isEmpty();

                List<String> lost = differences(expected(clients.model, live), recovered.tree());
                if (!Arrays.equals(clients.lun, recovered.lun())) {
                    lost.add("LUN offset " + Arrays.mismatch(clients.lun, recovered.lun()));
                }
                if (!lost.isEmpty()) {
                    losses.put(change, lost);
                }
            }
        }
        return losses;
    }

    /**
     * The expected tree: the model plus the values that the servers chose. Timestamps that no client set need not be
     * durable.
     */
    private static SortedMap<String, Map<String, String>> expected(
            SortedMap<String, Map<String, String>> model, SortedMap<String, Map<String, String>> live) {
        SortedMap<String, Map<String, String>> expected = new TreeMap<>();
        model.forEach((path, set) -> {
            Map<String, String> all = new TreeMap<>(live.getOrDefault(path, Map.of()));
            all.remove("modified");
            all.putAll(set);
            expected.put(path, all);
        });
        return expected;
    }

    private static List<String> differences(
            SortedMap<String, Map<String, String>> expected, SortedMap<String, Map<String, String>> found) {
        List<String> differences = new ArrayList<>();
        TreeSet<String> paths = new TreeSet<>(expected.keySet());
        paths.addAll(found.keySet());
        for (String path : paths) {
            Map<String, String> wanted = expected.get(path);
            Map<String, String> actual = found.get(path);
            if (wanted == null || actual == null) {
                differences.add(path + (actual == null ? " is missing" : " is left over"));
            } else {
                wanted.forEach((property, value) -> {
                    if (!value.equals(actual.get(property))) {
                        differences.add(path + ": " + property + " is " + actual.get(property) + ", not " + value);
                    }
                });
            }
        }
        return differences;
    }
}
