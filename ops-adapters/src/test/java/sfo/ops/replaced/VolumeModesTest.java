package sfo.ops.replaced;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.testing.HostTest;

/** Each test starts with the modes of an earlier release. */
@HostTest
class VolumeModesTest extends Sandbox {
    private static final List<Lun> LUNS = List.of(
            new Lun(1, "tank", "luns/vm-1", 16L << 20, "5e71a1f1"),
            new Lun(2, "tank", "data/imported", 16L << 20, "5e71a1f2"));

    private boolean adoptedSamba;

    @BeforeEach
    void createFiles() {
        sh("umask 22; mkdir .sfo luns .snapshots data; touch luns/vm-1 data/imported");
    }

    private String modesWith(Share... shares) throws Exception {
        VolumeModes modes = VolumeModes.of(dir, "tank", List.of(shares), adoptedSamba);
        modes.close(LUNS);
        modes.open();
        return sh("stat -c %n=%a .sfo luns luns/vm-1 data data/imported .snapshots | xargs");
    }

    @Test
    void closesEverythingDespiteAShareOfTheRoot() throws Exception {
        assertThat(modesWith(Samples.nfs("all", 1, ".")))
                .isEqualTo(".sfo=700 luns=700 luns/vm-1=600 data=755 data/imported=600 .snapshots=700");
    }

    @Test
    void keepsWhatAShareServes() throws Exception {
        assertThat(modesWith(Samples.nfs("disks", 1, "luns"), Samples.smb("old", 2, ".snapshots/monday")))
                .isEqualTo(".sfo=700 luns=755 luns/vm-1=644 data=755 data/imported=600 .snapshots=755");
    }

    @Test
    void reopensDirectoriesForLaterSharesButNoLun() throws Exception {
        modesWith();
        sh("chmod 644 luns/vm-1");
        Share versions = Samples.guestShare("docs", 2, "data", Map.of(SmbModules.PREVIOUS_VERSIONS, "btrfs"));

        assertThat(modesWith(Samples.smb("images", 1, "luns/images"), versions))
                .isEqualTo(".sfo=700 luns=755 luns/vm-1=600 data=755 data/imported=600 .snapshots=750");
    }

    @Test
    void onlyASambaOfAnEarlierReleaseKeepsTheSnapshotsOpen() throws Exception {
        Share versions = Samples.guestShare("docs", 2, "data", Map.of(SmbModules.PREVIOUS_VERSIONS, "btrfs"));
        adoptedSamba = true;
        assertThat(modesWith(versions)).endsWith(".snapshots=755");

        adoptedSamba = false;
        assertThat(modesWith(versions)).endsWith(".snapshots=750");
        assertThat(modesWith(versions, Samples.smb("old", 3, ".snapshots"))).endsWith(".snapshots=755");
    }

    @Test
    void followsNoSymbolicLink() throws Exception {
        sh("mv luns/vm-1 other; ln -s ../other luns/vm-1");
        modesWith();

        assertThat(sh("stat -c %a other")).isEqualTo("644");
    }

    @Test
    void followsNoClientsLinkInAParentsPlace() throws Exception {
        require();
        sh("mv data private; ln -s private data; chown -h 77 data");
        modesWith();

        assertThat(sh("stat -c %a private/imported")).isEqualTo("644");
    }
}
