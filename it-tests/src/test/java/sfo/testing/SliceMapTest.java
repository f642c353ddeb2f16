package sfo.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Tests {@code bin/slices-for}, and checks {@code slice-map.txt} against the repository. */
class SliceMapTest {
    private static final Path REPOSITORY = Path.of("..").toAbsolutePath().normalize();
    private static final String SCRIPT = "it-tests/bin/slices-for";
    private static final String SLICES = "it-tests/slices.txt";
    private static final String MAP = "it-tests/slice-map.txt";
    private static final List<String> MODULES = List.of("protocol", "config", "ops-adapters", "agent", "it-tests");

    @Test
    void everySourceFileHasALineAndEverySliceCanBeSelected() throws Exception {
        List<String> files = new ArrayList<>();
        for (String module : MODULES) {
            try (Stream<Path> tree = Files.walk(REPOSITORY.resolve(module + "/src/main"))) {
                tree.filter(Files::isRegularFile)
                        .forEach(file -> files.add(REPOSITORY.relativize(file).toString()));
            }
        }
        files.add("pom.xml");

        Exec.Output output = slicesFor(REPOSITORY, files);

        assertThat(output.exit()).as("%s", output.err()).isZero();
        assertThat(output.out().lines()).containsExactlyElementsOf(slices());
    }

    @Test
    void theMapNamesOnlyExistingSlices() throws IOException {
        assertThat(rows(MAP).flatMap(row -> row.stream().skip(1))).isNotEmpty().isSubsetOf(slices());
    }

    @Test
    void theMapNamesOnlyExistingPackagesAndPaths() throws IOException {
        assertThat(rows(MAP).map(row -> row.get(0)).filter(key -> !exists(key)))
                .as("stale keys in %s", MAP)
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # changed files                                            | exit code | slices
            m/src/main/java/sfo/disk/A.java                            | 0 | disks unmapped
            m/src/main/java/sfo/disk/added/A.java                      | 0 | disks unmapped
            m/src/main/java/sfo/disk/drbd/A.java                       | 0 | drbd drbd-13 unmapped
            m/src/main/java/sfo/diskless/A.java                        | 1 | unmapped
            m/src/test/java/sfo/disk/DrbdIT.java                       | 0 | drbd drbd-13
            m/src/test/java/sfo/disk/QuickTest.java                    | 0 | ''
            ./docs/start.md m/src/test/java/DiskIT.java                | 0 | disks manual
            docs/other.md                                              | 0 | ''
            """)
    void selectsTheSlicesOfTheChangedFiles(String changed, int exit, String slices, @TempDir Path root)
            throws Exception {
        write(root.resolve(SCRIPT), Files.readString(REPOSITORY.resolve(SCRIPT)));
        write(root.resolve(SLICES), """
                # comment DrbdIT
                disks    DiskIT
                drbd     DrbdIT#one
                drbd-13  debian13:OtherIT,DrbdIT
                manual   ManualIT
                unmapped NewIT
                """);
        write(root.resolve(MAP), """
                sfo.disk.drbd drbd
                sfo.disk.drbd drbd-13
                sfo.disk      disks
                docs/start.md manual
                """);
        List<String> files = List.of(changed.split(" "));
        for (String file : files) {
            write(root.resolve(file), "");
        }

        Exec.Output output = slicesFor(root, files);

        assertThat(output.exit()).as("%s", output).isEqualTo(exit);
        assertThat(String.join(" ", output.out().lines().toList())).isEqualTo(slices);
    }

    @ParameterizedTest
    @CsvSource({"no-such-file.java", "agent", "--since"})
    void refusesAnArgumentThatIsNotAFile(String argument) throws Exception {
        assertThat(slicesFor(REPOSITORY, List.of(argument)).exit()).isEqualTo(2);
    }

    private static boolean exists(String key) {
        return Files.exists(REPOSITORY.resolve(key))
                || MODULES.stream()
                        .map(module -> REPOSITORY.resolve(module + "/src/main/java/" + key.replace('.', '/')))
                        .anyMatch(Files::isDirectory);
    }

    private static List<String> slices() throws IOException {
        return rows(SLICES).map(row -> row.get(0)).distinct().toList();
    }

    private static Stream<List<String>> rows(String file) throws IOException {
        return Files.readAllLines(REPOSITORY.resolve(file)).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> List.of(line.split("\\s+")));
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private static Exec.Output slicesFor(Path root, List<String> arguments) throws HostException {
        List<String> argv = new ArrayList<>(List.of("bash", root.resolve(SCRIPT).toString()));
        argv.addAll(arguments);
        return new Exec().run(Call.within(Duration.ofMinutes(1)), argv.toArray(String[]::new));
    }
}
