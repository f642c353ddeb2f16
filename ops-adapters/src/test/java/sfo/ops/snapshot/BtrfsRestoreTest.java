package sfo.ops.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.model.ReasonCode;

class BtrfsRestoreTest extends RestoreContract {
    @Override
    void mountVolume() throws Exception {
        requireBtrfs();
        mountNew("tank", "btrfs", 2048);
    }

    @Test
    void restoresNestedSubvolumesAndKeepsThoseThatAnOldSnapshotOmits() throws Exception {
        onVolume("btrfs subvolume create data/home; echo old >data/home/file");
        snapshot();
        onVolume("btrfs subvolume snapshot -r . .snapshots/plain; echo new >data/home/file");
        assertThat(restore(request("plain", "/", "/", false)).changes().kept()).containsExactly("data/home");
        restore("/");
        restore(request(SNAPSHOT, "/other/file", "/data/home/copy", false));
        assertThat(onVolume("cat data/home/{file,copy}")).isEqualTo("old\nold\n");
    }

    private void createHomeWithQuota() {
        onVolume("""
                btrfs quota enable .; echo '10485760 each data/homes' >.sfo/quotas
                mkdir data/homes; btrfs subvolume create data/homes/ann; chmod 750 data/homes/ann
                head -c 12M /dev/urandom >data/homes/ann/large; echo old >data/homes/ann/small
                sync -f .; btrfs qgroup limit 10M data/homes/ann""");
    }

    private void assertHomeIsLimited() {
        assertThat(onVolume("stat -c '%i %a' data/homes/ann; btrfs qgroup show -rf --raw data/homes/ann"))
                .contains("256 750", " 10485760 ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/data/homes", "/data/homes/ann", "/data/homes/ann/small"})
    void aDeletedHomeFolderReturnsWithItsQuota(String path) throws Exception {
        createHomeWithQuota();
        snapshot();
        onVolume("btrfs subvolume delete data/homes/ann; rmdir data/homes");

        restore(path);

        assertThat(onVolume("cat data/homes/ann/small")).isEqualTo("old\n");
        assertHomeIsLimited();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/data/homes/ann", "/data/homes/ann/small"})
    void aFolderThatExceedsItsQuotaIsRestored(String path) throws Exception {
        createHomeWithQuota();
        snapshot();
        onVolume("cd data/homes/ann; btrfs qgroup limit none .; echo new >small; sync -f .; btrfs qgroup limit 10M .");

        restore(path);

        assertThat(onVolume("cd data/homes/ann; ls -A; cat small")).isEqualTo("large\nsmall\nold\n");
        assertHomeIsLimited();
    }

    @Test
    void aRestoreRemovesALaterHomeFolderAndCopiesOneElsewhereAsADirectory() throws Exception {
        createHomeWithQuota();
        snapshot();
        onVolume("btrfs subvolume create data/homes/bob; echo his >data/homes/bob/f");

        restore("/");
        restore(request(SNAPSHOT, "/data/homes/ann", "/other/ann", false));

        assertThat(onVolume("ls data/homes; stat -c %i other/ann").lines())
                .startsWith("ann")
                .doesNotContain("bob", "256");
    }

    @Test
    void tieringPutsBackAFileOfANestedSubvolume() throws Exception {
        onVolume("btrfs subvolume create data/home; echo old | tee data/home/{idle,busy}");
        assertThat(tier(WITHDRAWN, () -> onVolume("echo later >>$(find . -name busy)")))
                .isEqualTo(2);
        assertThat(onVolume("ls -A data/home; cat data/home/busy")).isEqualTo("busy\nold\nlater\n");
    }

    @Test
    void findsAFileThatWasChangedThroughAnotherLink() throws Exception {
        onVolume("ln other/file data/docs/link");
        snapshot();
        onVolume("echo new >other/file");
        restore("/data");
        restore("/other");
        assertThat(onVolume("cat other/file data/docs/link")).isEqualTo("old\nold\n");
    }

    @Test
    void doesNotReadUnchangedData() throws Exception {
        assertUnchangedDataIsNotRead();
    }

    /**
     * The date in the snapshot's name is older than every file, so the restore counts each file that it visits as
     * written.
     */
    @Test
    void aChangedHardLinkVisitsNoUnrelatedDirectory() throws Exception {
        onVolume("mkdir data/{a,b,many}; touch data/many/{1..100}; echo old >data/a/f; ln data/a/f data/b/f");
        String then = dump(); // Dump before the snapshot, because dumping changes the access times.
        snapshot();
        for (String change : List.of("echo new >data/b/f", "rm data/a/f", "ln data/a/f data/docs/third")) {
            onVolume(change);
            assertThat(restore("/").changes().written()).as(change).isLessThan(100);
            assertThat(dump()).isEqualTo(then);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mv a renamed", "echo new >c/f"})
    void searchesForLinksThatCannotBeLookedUp(String change) throws Exception {
        onVolume("cd data; mkdir a b c d; echo old | tee a/f c/f; ln a/f b/f; ln c/f d/$'\\xff\\nname'");
        snapshot();
        String then = dump();
        onVolume("cd data; " + change);
        restore("/");
        assertThat(dump()).isEqualTo(then);
    }

    private void fillExcept(String free) {
        onVolume("fallocate -l " + free + """
                 spare
                for size in 128M 8M 1M 64K 4K; do
                    while fallocate -l $size fill-$((n += 1)) 2>/dev/null; do :; done
                    sync -f .
                done
                rm spare; sync -f .""");
    }

    @Test
    void aRestoreOnANearlyFullVolumeEndsWithinItsCommand() throws Exception {
        onVolume("head -c 8M /dev/urandom >data/docs/large");
        snapshot();
        String then = dump();
        onVolume("head -c 8M /dev/urandom >data/docs/large");
        fillExcept("1088K");

        restore(request(SNAPSHOT, "/data", "/data", true));

        assertThat(offline()).isEmpty();
        assertThat(dump()).isEqualTo(then);
    }

    @Test
    void aRestoreWithoutRoomForItsLogIsRefused() throws Exception {
        snapshot();
        onVolume("echo new >data/docs/letter");
        fillExcept("128K");

        assertRefused(ReasonCode.RESTORE_NO_ROOM, () -> attempt(request(SNAPSHOT, "/data", "/data", true)));
    }
}
