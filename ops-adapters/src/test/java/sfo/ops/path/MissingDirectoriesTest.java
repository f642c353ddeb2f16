package sfo.ops.path;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.HostException;
import sfo.protocol.model.Share;

class MissingDirectoriesTest {
    @TempDir
    Path volume;

    /** Returns the mode of the new directory, in octal. */
    private String create(String path, boolean readOnly, Map<String, String> options)
            throws HostException, IOException {
        Share share = new Share("s", Share.Protocol.SMB, "tank", path, readOnly, false, List.of(), 1, options);
        MissingDirectories.create(List.of(share), name -> volume);
        return mode(share.directory());
    }

    private String mode(String path) throws IOException {
        return Integer.toOctalString((int) Files.getAttribute(volume.resolve(path), "unix:mode") & 07777);
    }

    @Test
    void theModeSuitsTheSharesUsers() throws Exception {
        PosixFileAttributes own = Files.readAttributes(volume, PosixFileAttributes.class);

        assertThat(create("open/deep", false, Map.of())).isEqualTo("777");
        assertThat(mode("open")).isEqualTo("755");
        assertThat(create("read", true, Map.of())).isEqualTo("755");
        assertThat(create("homes/%S", false, Map.of())).isEqualTo("755");
        assertThat(create("user", false, Map.of("valid users", own.owner().getName())))
                .isEqualTo("700");
        assertThat(create(
                        "group", false, Map.of("valid users", "@" + own.group().getName())))
                .isEqualTo("2770");
        assertThat(create("domain", false, Map.of("valid users", "@no-such-group")))
                .isEqualTo("777");
    }

    @Test
    void aFailureLeavesNoDirectory() throws Exception {
        Files.createFile(volume.resolve("file"));
        List<Share> shares = Stream.of("new/deep", "file/below")
                .map(path -> new Share("s", Share.Protocol.SMB, "tank", path, false, false, List.of(), 1, Map.of()))
                .toList();

        assertThatThrownBy(() -> MissingDirectories.create(shares, name -> volume))
                .isInstanceOf(HostException.class);

        assertThat(volume.resolve("new")).doesNotExist();
    }

    @Test
    void removesNothingThroughALink() throws Exception {
        Share share = new Share("s", Share.Protocol.SMB, "tank", "new/deep", false, false, List.of(), 1, Map.of());
        List<Path> created = MissingDirectories.create(List.of(share), name -> volume);
        Files.createSymbolicLink(volume.resolve("new"), Files.move(volume.resolve("new"), volume.resolve("other")));

        MissingDirectories.remove(created);

        assertThat(volume.resolve("other/deep")).isDirectory();
    }

    @Test
    void anExistingDirectoryKeepsItsMode() throws Exception {
        create("docs", true, Map.of());

        assertThat(create("docs", false, Map.of())).isEqualTo("755");
    }

    @Test
    void onlyAnUnusedDirectoryIsOpenedWhenItsShareBecomesWritable() throws Exception {
        for (String path : List.of("unused", "filled", "restricted", "elsewhere/linked")) {
            create(path, true, Map.of());
        }
        Files.createFile(volume.resolve("filled/file"));
        Files.setAttribute(volume.resolve("restricted"), "unix:mode", 0750);
        Files.createSymbolicLink(volume.resolve("link"), Path.of("elsewhere"));
        for (String path : List.of("unused", "filled", "restricted", "link/linked", "missing")) {
            MissingDirectories.open(
                    new Share("s", Share.Protocol.SMB, "tank", path, false, false, List.of(), 1, Map.of()), volume);
        }
        assertThat(List.of(mode("unused"), mode("filled"), mode("restricted"), mode("link/linked")))
                .containsExactly("777", "755", "750", "755");
        assertThat(volume.resolve("missing")).doesNotExist();
    }
}
