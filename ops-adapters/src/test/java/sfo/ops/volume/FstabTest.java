package sfo.ops.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FstabTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DIR/disk /srv ext4 defaults 0 2                | true
            DIR/link /srv ext4                             | true
            UUID=1-2 /srv ext4 nofail                      | true
            UUID="1-2" /srv ext4 defaults                  | true
            LABEL=my\\040files /srv ext4 defaults          | true
            PARTUUID=3-4 /srv ext4 defaults                | true
            UUID=1-2 /srv ext4 noauto,x-systemd.automount  | true
            UUID=1-2 /srv ext4 rw,noauto                   | false
            '#UUID=1-2 /srv ext4 defaults'                 | false
            UUID=1-23 /srv ext4 defaults                   | false
            DIR/other /srv ext4 defaults                   | false
            tmpfs /tmp tmpfs defaults                      | false
            """)
    void findsTheDeviceByEveryName(String line, boolean mounted) throws Exception {
        Path disk = Files.createFile(folder.resolve("disk"));
        Files.createSymbolicLink(folder.resolve("link"), disk);
        Path file = Files.writeString(folder.resolve("fstab"), "\n" + line.replace("DIR", folder.toString()));
        Map<String, String> tags = Map.of("UUID", "1-2", "LABEL", "my\\ files", "PART_ENTRY_UUID", "3-4");

        assertThat(new Fstab(file).entry(disk, tags).isPresent()).isEqualTo(mounted);
    }

    @Test
    void findsALegacyDatasetOfThePool() throws Exception {
        Path file = Files.writeString(folder.resolve("fstab"), "tank2 /a zfs rw\ntank/home /b zfs rw\n");

        assertThat(new Fstab(file).entry(folder, Map.of("TYPE", "zfs_member", "LABEL", "tank")))
                .contains(file + ":2: tank/home /b zfs rw");
    }
}
