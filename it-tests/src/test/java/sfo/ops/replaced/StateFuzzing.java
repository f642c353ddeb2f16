package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Path;
import sfo.ops.offsite.CopyFuzzing;
import sfo.ops.snapshot.files.Tree;

/** Lets the fuzzer reach the code that classifies the files in {@code .sfo} by name. */
public final class StateFuzzing {
    private StateFuzzing() {}

    public static void classify(byte[] name) throws IOException {
        Path path = Tree.TOP.relativize(Tree.path(name));
        CopyFuzzing.isSecret(path);
        var _ = StateFile.of(path).orElseThrow(IOException::new);
    }
}
