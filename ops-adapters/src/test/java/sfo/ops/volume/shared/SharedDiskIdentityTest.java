package sfo.ops.volume.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.claim;
import static sfo.ops.Sandbox.call;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

/** Each disk is simulated by a text file that contains the disk's blkid output. SharedDiskTest uses the real tools. */
@HostTest
class SharedDiskIdentityTest {
    private static final String OURS = "TYPE=ext4\nUUID=1111\n";
    private static final String OTHER = "TYPE=ext4\nUUID=2222\n";

    @TempDir
    Path folder;

    private final List<List<String>> reservationCommands = new ArrayList<>();
    private Path device;
    private Volume volume;

    static Exec withTextDisks() {
        return new Exec(argv -> argv.get(0).equals("blkid")
                ? List.of("sh", "-c", "head -c 99 \"$0\" | grep -a = || exit 2", argv.get(argv.size() - 1))
                : argv);
    }

    @BeforeEach
    void disk() throws IOException {
        device = Files.writeString(folder.resolve("sdb"), OURS);
        volume = SharedDiskTest.on(device);
    }

    /** Simulates a newly started agent, which knows only what is stored on disk. */
    private SharedDisk agent(String name) {
        Exec persist = new Exec(argv -> {
            reservationCommands.add(argv);
            return List.of("sh", "-c", "exit 5");
        });
        Exec exec = withTextDisks();
        return new SharedDisk(
                folder.resolve(name),
                name,
                exec,
                new Reservations(persist, "sh", folder.resolve("sys-" + name)),
                new IscsiSessions(exec, folder));
    }

    private PrimaryVolume primary(String name, int generation) {
        return new PrimaryVolume("g1", volume, name, claim(generation, name));
    }

    private MirrorState state(String name) throws HostException {
        return agent(name).state("g1", volume, call());
    }

    private List<Reason> findings() throws HostException {
        return agent("b").findings("g1", volume, call());
    }

    private String serveOnA() throws HostException {
        agent("a").adopt("g1", volume, call());
        agent("a").apply(primary("a", 1), call());
        return state("a").link();
    }

    private void joinB(String link) throws HostException {
        agent("b").create("g1", volume, call());
        agent("b").targetSynced("g1", volume, claim(1, "a"), link, call());
    }

    private void wwid(String name, String wwid) throws IOException {
        Files.writeString(
                Files.createDirectories(folder.resolve("sys-" + name + "/sdb/device"))
                        .resolve("wwid"),
                wwid);
    }

    private void assertRefusedOnB(String evidence) throws HostException {
        reservationCommands.clear();
        assertThat(state("b").sync()).isEqualTo(Sync.FAILED);
        assertThat(state("b").detail()).contains(evidence, "lsblk");
        assertThatThrownBy(() -> agent("b").apply(primary("b", 2), call())).hasMessageContaining(evidence);
        assertThat(reservationCommands).isEmpty();
    }

    @Test
    void foreignDataIsRefusedBeforeAnyReservation() throws Exception {
        for (String content : List.of("TYPE=xfs", "TYPE=LVM2_member", "PTTYPE=gpt")) {
            Files.writeString(device, content);
            assertThatThrownBy(() -> agent("b").create("g1", volume, call())).hasMessageContaining("wipefs");
            assertThatThrownBy(() -> agent("b").adopt("g1", volume, call())).hasMessageContaining("wipefs");
            agent("b").destroy("g1", volume, call());
            assertThat(device).hasContent(content);
        }
        assertThat(reservationCommands).isEmpty();
        assertThat(state("b").sync()).isEqualTo(Sync.NEW);
        assertThat(state("b").since()).isEmpty();
        assertThat(findings()).extracting(Reason::code).containsExactly("MIRROR-MISSING");
    }

    @Test
    void aSwappedDiskIsRefusedUntilTheRightOneReturns() throws Exception {
        joinB(serveOnA());
        for (String content : List.of(OTHER, "")) {
            Files.writeString(device, content);
            assertRefusedOnB("expected UUID 1111");
        }
        Files.writeString(device, OURS);
        assertThat(state("b").sync()).isEqualTo(Sync.REPLICATING);
        assertThat(findings()).isEmpty();
    }

    @Test
    void aStandbyThatHadAnotherDiskFromTheStartIsNeverReady() throws Exception {
        String link = serveOnA();
        Files.writeString(device, OTHER);
        agent("b").create("g1", volume, call());
        assertThat(state("b").sync()).isEqualTo(Sync.NEW);
        assertThat(findings()).extracting(Reason::weight).containsExactly(Weight.BLOCKS);
        joinB(link);
        assertRefusedOnB("expected UUID 1111");
    }

    @Test
    void aCloneIsRecognisedByItsWwid() throws Exception {
        wwid("a", "naa.600a");
        wwid("b", "naa.600a");
        joinB(serveOnA());
        assertThat(state("b").sync()).isEqualTo(Sync.REPLICATING);
        wwid("b", "naa.600b");
        assertRefusedOnB("expected WWID 600a");

        Files.writeString(folder.resolve("b/g1/disk.disk-id"), OURS); // Follows the error's hint.
        assertThat(state("b").sync()).isEqualTo(Sync.REPLICATING);
        assertThat(findings()).extracting(Reason::code).containsExactly("DISK-IS-COPY");
    }

    @Test
    void volumesOfTheReleaseGainAnIdentity() throws Exception {
        String link = serveOnA();
        Files.delete(folder.resolve("a/g1/disk.disk-id"));
        assertThat(state("a").link()).isEqualTo(link);

        joinB("link-without-identity");
        Files.writeString(device, "");
        assertRefusedOnB("expected ext4");
        Files.writeString(device, OURS);
        assertThat(state("b").sync()).isEqualTo(Sync.REPLICATING);
        Files.writeString(device, OTHER);
        assertRefusedOnB("expected UUID 1111");
    }

    @Test
    void aRollbackDoesNotReserveTheWrongDisk() throws Exception {
        serveOnA();
        Facts before = agent("a").inspect(primary("a", 2), call());
        Files.writeString(device, OTHER);
        reservationCommands.clear();
        agent("a").revert(primary("a", 2), before, call());
        assertThat(reservationCommands).isEmpty();
    }

    @Test
    void aRestoredVolumeNeedsNoPeerAndDestroyLeavesOnlyItsData() throws Exception {
        agent("b").adopt("g1", volume, call());
        assertThat(findings()).isEmpty();
        agent("b").destroy("g1", volume, call());
        assertThat(folder.resolve("b/g1")).isEmptyDirectory();
        assertThat(device).hasContent(OURS);
    }
}
