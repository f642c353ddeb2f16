package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.model.Lun;
import sfo.testing.HostTest;

@HostTest
class AllocatedFilesTest extends Sandbox {
    private static final Lun LUN = new Lun(1, "tank", "luns/vm-1", 16L << 20, "5f0c3b2a19d84e77");

    private AllocatedFiles files() {
        return new AllocatedFiles(EXEC, (group, volume) -> dir.resolve(volume));
    }

    @BeforeEach
    void volume() throws Exception {
        require("fallocate");
        Files.createDirectory(dir.resolve("tank"));
    }

    private void mount() throws HostException {
        run("mount", "-t", "tmpfs", "-o", "size=40m", "sv-volume", dir.resolve("tank"));
    }

    @Test
    void allocatesALunFullyAndKeepsAnExistingOne() throws Exception {
        mount();
        Path file = dir.resolve("tank/luns/vm-1");
        assertThat(files().make("g1", LUN, call())).isTrue();
        assertThat(file).hasSize(LUN.bytes());
        assertThat(dir.resolve("tank").toFile().getUsableSpace()).isLessThanOrEqualTo(24L << 20);
        Files.write(file, new byte[(int) LUN.bytes()]);
        Files.writeString(dir.resolve("tank/luns/kept"), "x");
        assertThat(files().make("g1", LUN, call())).isFalse();
        files().remove("g1", LUN, call());
        files().remove("g1", LUN, call());
        assertThat(dir.resolve("tank/luns").toFile().list()).containsExactly("kept");
    }

    @Test
    void closesNewAndImportedLunsToLocalAccounts() throws Exception {
        mount();
        sh("truncate -s 16M tank/imported; chmod 666 tank/imported");
        files().make("g1", LUN, call());
        files().make("g1", new Lun(2, "tank", "imported", 16L << 20, "5f0c3b2a19d84e78"), call());
        files().grow("g1", new Lun(1, "tank", LUN.path(), 17L << 20, LUN.serial()), call());

        assertThat(sh("cd tank; stat -c %a luns luns/vm-1 imported").lines()).containsExactly("700", "600", "600");
    }

    @Test
    void changesNoFileThroughALinkThatLeavesTheVolume() throws Exception {
        mount();
        sh("mkdir outside; truncate -s 16M outside/disk; chmod 644 outside/disk; ln -s $PWD/outside tank/data");
        Lun imported = new Lun(2, "tank", "data/disk", 16L << 20, LUN.serial());

        assertThatThrownBy(() -> files().make("g1", imported, call())).hasMessageContaining("symbolic link");
        assertThatThrownBy(() -> files().grow("g1", new Lun(2, "tank", "data/disk", 17L << 20, LUN.serial()), call()))
                .hasMessageContaining("symbolic link");
        files().remove("g1", imported, call());

        assertThat(sh("stat -c %a:%s outside/disk")).isEqualTo("644:16777216");
    }

    @Test
    void aRefusedAllocationLeavesNoFile() throws Exception {
        assertThatThrownBy(() -> files().make("g1", LUN, call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("nothing is mounted at");
        assertThat(dir.resolve("tank/luns")).doesNotExist();
        mount();
        Lun large = new Lun(2, "tank", "luns/vm-2", 64L << 20, "5f0c3b2a19d84e78");
        assertThatThrownBy(() -> files().make("g1", large, call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("volume tank has 40 MiB free");
        assertThat(dir.resolve("tank/luns").toFile().list()).isEmpty();
        files().make("g1", LUN, call());
        Lun smaller = new Lun(1, "tank", "luns/vm-1", 32L << 20, "5f0c3b2a19d84e77");
        assertThatThrownBy(() -> files().make("g1", smaller, call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("has 16777216 bytes, expected 33554432");
    }
}
