package sfo.ops.share.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.smb;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.path.MissingDirectories;
import sfo.ops.share.Accounts;
import sfo.ops.share.SharePermissions;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

/** What the agent does to a share's directory is on the disk when the command returns. */
@Tag("I4")
@HostTest
class ShareDirectoriesTest extends ServedDisk {
    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void aNewDirectoryAndItsRightsSurviveAPowerCut(String fileSystem) throws Exception {
        serve(fileSystem, ServerSettings.DEFAULT);
        Share share = smb("offers", 9, "data/sales/offers");

        MissingDirectories.create(List.of(share), volume -> host.volume);
        assertThat(modesAfterPowerCut(fileSystem)).containsEntry("sales", "755").containsEntry("sales/offers", "777");

        sh("cd vol/data/sales/offers; mkdir -m 755 old; install -m 644 /dev/null old/offer; sync -f .");
        Permissions.Directory rights = new Permissions.Directory(share, "", "users", 02770, false);
        assertThat(new SharePermissions("g", volume -> host.volume, new Accounts(EXEC)).apply(List.of(rights), call()))
                .isEmpty();
        assertThat(modesAfterPowerCut(fileSystem))
                .containsEntry("sales/offers", "770")
                .containsEntry("sales/offers/old", "775")
                .containsEntry("sales/offers/old/offer", "664");
    }

    private Map<String, String> modesAfterPowerCut(String fileSystem) throws Exception {
        Map<String, String> modes = new TreeMap<>();
        afterPowerCut(fileSystem).tree().forEach((path, properties) -> modes.put(path, properties.get("mode")));
        return modes;
    }
}
