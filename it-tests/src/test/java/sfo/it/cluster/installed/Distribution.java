package sfo.it.cluster.installed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import sfo.it.cluster.Shell;
import sfo.it.cluster.machine.UserModeLinux;
import sfo.ops.exec.Exec;

/** The files that the Maven profile {@code dist} builds. */
public final class Distribution {
    static final Path CHECKOUT = UserModeLinux.TARGET.resolve("../..").normalize();

    private static final String VERSION = Shell.LOCAL
            .output("sed", "-n", "s|^  <version>\\(.*\\)</version>|\\1|p", CHECKOUT + "/pom.xml")
            .strip();

    public static final Path PACKAGE = CHECKOUT.resolve("agent/target/simple-failover_" + VERSION + "_amd64.deb");
    public static final Path ARM64_PACKAGE = CHECKOUT.resolve("agent/target/simple-failover_" + VERSION + "_arm64.deb");
    public static final Path TARBALL =
            CHECKOUT.resolve("agent/target/simple-failover-" + VERSION + "-linux-amd64.tar.gz");

    private static final Duration IMAGE_LIMIT = Duration.ofMinutes(20);

    private Distribution() {}

    static void assumeBuilt() {
        assumeThat(PACKAGE).as("the package; add -Pdist to build it").exists();
    }

    /** Runs a script of {@code it-tests/bin} that builds a system for the package, and returns the paths that it prints. */
    static List<String> buildImage(String script, String... arguments) {
        List<String> argv = Stream.concat(Stream.of(CHECKOUT + "/it-tests/bin/" + script), Stream.of(arguments))
                .toList();
        Exec.Output built = Shell.LOCAL.exec(IMAGE_LIMIT, argv, "");
        assertThat(built.ok()).as("%s: %s", script, built).isTrue();
        return built.out().lines().toList();
    }

    /** A directory with Debian's arm64 Java and basic tools. */
    public static Path arm64Root() {
        Exec.Output built = Shell.LOCAL.exec(IMAGE_LIMIT, List.of(CHECKOUT + "/it-tests/bin/arm64-root"), "");
        assertThat(built.ok()).as("arm64-root: %s", built).isTrue();
        return Path.of(built.out().strip());
    }

    /**
     * The packages that apt would download with the product. The image includes them, because a container cannot reach
     * a package mirror.
     */
    static String dependencies() {
        return Shell.LOCAL.output("dpkg-deb", "--show", "--showformat=${Depends}, ${Recommends}", PACKAGE.toString());
    }
}
