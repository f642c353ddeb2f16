package sfo.ops.offsite.listing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.snapshot.files.Tree;

class ListingTest {
    private static Entry fileAt(String path) {
        return Entry.parse(path + "\t100644\t0\t0\t0\t0\t0\t\t\t0\t\t1:0:0\t");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/a", "a/", "a//b", ".", "..", "../a", "a/..", "a/./b", "%2e%2e", "a%2fb", "a%00"})
    void refusesAPathThatCouldLeaveTheTree(String path) {
        assertThatThrownBy(() -> fileAt(path)).hasMessageStartingWith("invalid entry");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a b/c", "...", "..a/b..", "100%25", "caf%c3%a9", "caf%e9/%ff", "%ef%bf%bd", "a%0ab"})
    void keepsTheBytesOfAnyOtherPath(String path) {
        assertThat(Tree.terminated(Entry.inTree(fileAt(path).path())))
                .asString(StandardCharsets.ISO_8859_1)
                .isEqualTo("/" + Entry.unescape(path) + "\0");
    }

    @Test
    void visitsARepeatedPathOnce(@TempDir Path directory) throws Exception {
        Listing listing = new Listing(Files.writeString(directory.resolve("list"), "\t\na\t\na\t\na b\t\n"));
        List<String> paths = new ArrayList<>();

        listing.forEachPath(paths::add);

        assertThat(paths).containsExactly("", "a", "a b");
    }
}
