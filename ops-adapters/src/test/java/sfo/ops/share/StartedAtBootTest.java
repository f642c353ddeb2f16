package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartedAtBootTest {
    private static final List<String> TRAVELLING = List.of("tank", "/srv/tank", "10.77.0.100");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path root;

    @BeforeEach
    void settings() throws Exception {
        write(
                "etc/fstab",
                "# /srv/tank was here\nUUID=1 / ext4\n/dev/sdb1 /srv/tank ext4 defaults\n/dev/c /srv/tank2 xfs\n");
        write(
                "etc/samba/smb.conf",
                "[global]\n[docs]\n  path = /srv/tank/docs\n; path = /srv/tank\n[own]\n  path = /home\n");
        write("etc/exports", "/srv/tank/data *(rw)\n/home *(rw)\n");
    }

    private void write(String file, String text) throws Exception {
        Path path = root.resolve(file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, text);
    }

    private void enable(String unit) throws Exception {
        Path wants = Files.createDirectories(root.resolve("etc/systemd/system/multi-user.target.wants"));
        Files.createSymbolicLink(wants.resolve(unit), Path.of("/lib/systemd/system/" + unit));
    }

    @Test
    void findsLinesOfFstab() throws Exception {
        assertThat(new StartedAtBoot(root).lines(TRAVELLING, Map.of()))
                .containsExactly("/etc/fstab:3: /dev/sdb1 /srv/tank ext4 defaults");
    }

    @Test
    void findsDeviceByAnyAlias() throws Exception {
        write("dev/sdb", "");
        write("dev/sdc", "");
        for (String link : List.of("by-id/wwn-1", "by-uuid/0a1b-2c", "by-label/data")) {
            Files.createDirectories(root.resolve("dev/disk").resolve(link).getParent());
            Files.createSymbolicLink(root.resolve("dev/disk").resolve(link), Path.of("../../sdb"));
        }
        write("etc/fstab", "UUID=0a1b-2c /data ext4\nLABEL=data /x ext4\nUUID=0a1b-2d /home ext4\n/dev/sdc /y ext4\n");
        assertThat(new StartedAtBoot(root).lines(List.of("/dev/disk/by-id/wwn-1"), Map.of()))
                .containsExactly("/etc/fstab:1: UUID=0a1b-2c /data ext4", "/etc/fstab:2: LABEL=data /x ext4");
    }

    @Test
    void findsDrbdResourcesThatStartByThemselves() throws Exception {
        write("etc/drbd.d/r0.res", "# r0\nresource r0 {\n  device /dev/drbd0;\n}\n");
        write("etc/drbd.d/r01.res", "resource r01 {\n}\n");
        assertThat(new StartedAtBoot(root).lines(List.of("r0"), Map.of())).isEmpty();
        enable("drbd.service");
        assertThat(new StartedAtBoot(root).lines(List.of("r0"), Map.of()))
                .containsExactly("/etc/drbd.d/r0.res:2: resource r0 {"
                        + " (starts at boot: etc/systemd/system/multi-user.target.wants/drbd.service)");
    }

    @Test
    void findsSharesOfServicesThatAreEnabledAndNoOthers() throws Exception {
        enable("smbd.service");
        assertThat(new StartedAtBoot(root).lines(TRAVELLING, Map.of()))
                .contains("/etc/samba/smb.conf:3: path = /srv/tank/docs"
                        + " (starts at boot: etc/systemd/system/multi-user.target.wants/smbd.service)")
                .hasSize(2);
        enable("nfs-server.service");
        assertThat(new StartedAtBoot(root).lines(TRAVELLING, Map.of()))
                .anyMatch(line -> line.startsWith("/etc/exports:1: /srv/tank/data"))
                .hasSize(3);
    }

    @Test
    void findsLunsOfEnabledIscsiServer() throws Exception {
        write("etc/tgt/targets.conf", "include /etc/tgt/conf.d/*.conf\n");
        write(
                "etc/tgt/conf.d/own.conf",
                "<target iqn.2024-07.internal.example:x>\n  backing-store /srv/own/x\n</target>\n");
        write(
                "etc/tgt/conf.d/vm.conf",
                "<target iqn.2024-07.internal.example:vm>\n  backing-store /srv/tank/luns/vm-1\n");
        assertThat(new StartedAtBoot(root).lines(TRAVELLING, Map.of())).hasSize(1);
        enable("tgt.service");
        assertThat(new StartedAtBoot(root).lines(TRAVELLING, Map.of()))
                .anyMatch(line -> line.startsWith("/etc/tgt/conf.d/vm.conf:2: backing-store /srv/tank/luns/vm-1"))
                .hasSize(2);
    }

    @Test
    void aMaskedServiceDoesNotStart() throws Exception {
        enable("smbd.service");
        Files.createSymbolicLink(root.resolve("etc/systemd/system/smbd.service"), Path.of("/dev/null"));
        assertThat(new StartedAtBoot(root).lines(TRAVELLING, Map.of())).hasSize(1);
    }

    @Test
    void ignoresUnrelatedEntries() throws Exception {
        assertThat(new StartedAtBoot(root).lines(List.of("/srv/other"), Map.of("g1.other", "/dev/sdb")))
                .isEmpty();
    }

    /** Writes a cache file in zpool's format, in which each pool's name follows its length. */
    private void cache(String file, String... pools) throws Exception {
        StringBuilder text = new StringBuilder("\1\1\0\0\0\0\0\0\0\0\0\1");
        for (String pool : pools) {
            text.append("\0\0\3\u0088\0\0\0\60\0\0\0")
                    .append((char) pool.length())
                    .append(pool)
                    .append("\0\0\0\u0013");
        }
        Path path = root.resolve(file);
        Files.createDirectories(path.getParent());
        Files.write(path, text.toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    private List<String> ofPool(String backing) throws Exception {
        return new StartedAtBoot(root).lines(List.of(), Map.of("g1.tank", backing));
    }

    @Test
    void findsAPoolInTheCacheFileOfAZfsThatStartsAtBoot() throws Exception {
        cache("etc/zfs/zpool.cache", "rpool", "g1.tank");
        cache("var/lib/zfs/zpool.cache", "g1.tank2", "xg1.tank");
        assertThat(ofPool("")).isEmpty();
        enable("zfs-import-cache.service");
        enable("zfs-fuse.service");
        assertThat(ofPool(""))
                .containsExactly("/etc/zfs/zpool.cache: pool g1.tank (imported at boot: etc/systemd/system/"
                        + "multi-user.target.wants/zfs-import-cache.service); run: zpool set cachefile=none g1.tank");
        cache("var/lib/zfs/zpool.cache", "g1.tank");
        assertThat(ofPool(""))
                .anyMatch(line -> line.startsWith("/var/lib/zfs/zpool.cache: pool g1.tank"))
                .hasSize(2);
    }

    @Test
    void findsAUnitThatImportsAPoolByName() throws Exception {
        enable("zfs-import@g1.other.service");
        assertThat(ofPool("")).isEmpty();
        enable("zfs-import@g1.tank.service");
        assertThat(ofPool(""))
                .containsExactly(
                        "/etc/systemd/system/multi-user.target.wants/zfs-import@g1.tank.service: imports pool g1.tank");
    }

    @Test
    void reportsBootScanThatWouldBypassMirror() throws Exception {
        enable("zfs-import-scan.service");
        assertThat(ofPool("/var/lib/sfo/tank.img")).isEmpty();
        assertThat(ofPool("/dev/sdb"))
                .singleElement()
                .asString()
                .contains("pool g1.tank on /dev/sdb, which bypasses replication");
        cache("etc/zfs/zpool.cache", "rpool"); // With a cache file, the scan service does not run.
        assertThat(ofPool("/dev/sdb")).isEmpty();
    }
}
