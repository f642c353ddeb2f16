package sfo.ops.share;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.HostException;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

@HostTest
class DirectoryRightsTest {
    private static final int FORMER = 1_700;
    private static final int WRITERS = 1_800;
    private static final int OTHERS = 1_900;

    @TempDir
    Path volume;

    private boolean exported;

    private DirectoryRights rights(String path) {
        Share share = new Share("s", Share.Protocol.SMB, "tank", path, false, false, List.of(), 1, Map.of());
        return new DirectoryRights(new Permissions.Directory(share, "", "writers", 02770, exported), 0, WRITERS);
    }

    private Optional<Reason> apply(String path) throws HostException {
        return rights(path).apply(volume, "sfo share set g1 s");
    }

    /** A name that ends with a slash is a directory. */
    private void create(String name, int gid, int mode) throws IOException {
        Path path = volume.resolve(name);
        Files.setAttribute(name.endsWith("/") ? Files.createDirectory(path) : Files.createFile(path), "unix:gid", gid);
        Files.setAttribute(path, "unix:mode", mode);
    }

    private String permissions(String name) throws IOException {
        DirectoryRights.Inode inode = DirectoryRights.Inode.of(volume.resolve(name));
        return inode.gid() + " " + Integer.toOctalString(inode.permissions());
    }

    @Test
    void theWritersGetWhatWasSharedAndNothingThatWasClosed() throws Exception {
        create("s/", FORMER, 02775);
        create("s/folder/", OTHERS, 0755);
        create("s/folder/file", OTHERS, 0744);
        create("s/of-the-team", FORMER, 0660);
        create("s/read-only", 0, 0444);
        create("s/program", 0, 04755);
        create("s/private", OTHERS, 0600);
        create("s/of-others/", OTHERS, 0750);
        create("s/of-others/file", OTHERS, 0644);
        assertThat(rights("s").holds(volume.resolve("s"))).isFalse();

        assertThat(apply("s"))
                .hasValueSatisfying(left -> assertThat(left.text()).contains("and 1 more"));

        assertThat(rights("s").holds(volume.resolve("s"))).isTrue();
        assertThat(permissions("s/folder")).isEqualTo("1800 2775");
        assertThat(permissions("s/folder/file")).isEqualTo("1800 774");
        assertThat(permissions("s/of-the-team")).isEqualTo("1800 660");
        assertThat(permissions("s/read-only")).isEqualTo("1800 444");
        assertThat(permissions("s/program")).isEqualTo("1800 775");
        assertThat(permissions("s/private")).isEqualTo("1900 600");
        assertThat(permissions("s/of-others")).isEqualTo("1900 750");
        assertThat(permissions("s/of-others/file")).isEqualTo("1900 644");
    }

    @Test
    void besideAnExportNothingIsOpenToOthers() throws Exception {
        exported = true;
        create("s/", FORMER, 02770);
        create("s/folder/", FORMER, 02775);
        create("s/folder/file", FORMER, 0664);

        assertThat(apply("s")).isEmpty();
        assertThat(apply("s")).as("they are not taken for closed").isEmpty();

        assertThat(permissions("s/folder")).isEqualTo("1800 2770");
        assertThat(permissions("s/folder/file")).isEqualTo("1800 660");
    }

    @Test
    void noSymbolicLinkIsFollowed() throws Exception {
        create("outside/", 0, 0755);
        create("outside/file", 0, 0644);
        create("s/", 0, 0777);
        Files.createSymbolicLink(volume.resolve("s/folder"), volume.resolve("outside"));
        Files.createSymbolicLink(volume.resolve("s/file"), volume.resolve("outside/file"));

        assertThat(apply("s")).isEmpty();
        assertThatThrownBy(() -> apply("s/folder")).hasMessageContaining("not a directory");

        assertThat(permissions("outside")).isEqualTo("0 755");
        assertThat(permissions("outside/file")).isEqualTo("0 644");
        assertThat(Files.isDirectory(volume.resolve("s/folder"), NOFOLLOW_LINKS))
                .isFalse();
    }

    @Test
    void theVolumesOwnDirectoriesAreLeftAlone() throws Exception {
        create(".snapshots/", 0, 0755);
        create("luns/", 0, 0700);
        create("folder/", 0, 0755);
        create("folder/luns/", 0, 0755);

        assertThat(apply(".")).isEmpty();

        assertThat(permissions("")).isEqualTo("1800 2770");
        assertThat(permissions(".snapshots")).isEqualTo("0 755");
        assertThat(permissions("luns")).isEqualTo("0 700");
        assertThat(permissions("folder/luns")).isEqualTo("1800 2775");
    }

    @Test
    void theRecycleBinsStayPrivateWithoutAWarning() throws Exception {
        create("s/", FORMER, 02775);
        create("s/.recycle/", 0, 0755);
        create("s/.recycle/ann/", OTHERS, 0700);

        assertThat(apply("s")).isEmpty();

        assertThat(permissions("s/.recycle")).isEqualTo("0 755");
        assertThat(permissions("s/.recycle/ann")).isEqualTo("1900 700");
    }
}
