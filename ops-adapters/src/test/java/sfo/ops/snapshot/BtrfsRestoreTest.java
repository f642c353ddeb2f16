package sfo.ops.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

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
}
