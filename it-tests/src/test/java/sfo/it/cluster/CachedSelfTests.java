package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.selftest.SelfTests;

/** Runs the servers' self-tests once for all appliances that use this machine's programs, as their first start would. */
final class CachedSelfTests {
    private static final Path DATA = Path.of("target").toAbsolutePath();
    private static boolean tested;

    private CachedSelfTests() {}

    static void copyTo(Node node) {
        test();
        node.sh("mkdir -p -m 700 '%2$s'; cp -rn '%1$s' '%2$s'".formatted(DATA.resolve(SelfTests.FOLDER), node.data()));
    }

    private static synchronized void test() {
        if (!tested) {
            Path run = Unchecked.get(() -> Files.createTempDirectory("sfo-self-test"));
            try (SelfTests tests = new SelfTests(new Exec(), "test", DATA, run, Bundled::read)) {
                assertThat(tests.testAll()).as("self-tests that could not run").isEmpty();
            }
            Unchecked.run(() -> Files.delete(run));
            tested = true;
        }
    }
}
