package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import sfo.agent.boot.Main;
import sfo.agent.demo.Demo;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.testing.HelpExamples;

/** Checks the README, the manual and the systemd unit against the product. */
class ManualTest {
    private static final Path ROOT = Path.of("..");
    private static final Path README = ROOT.resolve("README.md");
    private static final Path MANUAL = ROOT.resolve("agent/docs");
    private static final List<String> PRODUCT_MODULES = List.of("protocol", "config", "ops-adapters", "agent");
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");
    private static final Pattern LINK = Pattern.compile("\\]\\(([^):]+)\\)");
    private static final Pattern FOR_DEVELOPERS = Pattern.compile("development/|adr/|architecture\\.md|ADR \\d");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
    private static final Pattern TYPED = Pattern.compile("(?m)^ *[a-z]?[#$] (?:agent/bin/)?(sfo .*)$");
    private static final Pattern REPOSITORY_PATH =
            Pattern.compile("\\.?(agent|protocol|config|ops-adapters|it-tests|ci|mvnw)(/\\S+)?");

    /** These commands need a file or a third appliance that the fake agent lacks, so they are parsed but not run. */
    private static final Pattern PARSED_ONLY = Pattern.compile(
            ".* --tiebreaker-credentials .*|sfo user add (?!.* --no-password).*|sfo (init|join)( .*)?|sfo (apply|restore|snapshot|share import|user import|target import|group replace|backup export|backup restore|support-bundle) .*");

    @Test
    void readmeHasAtMostAThousandWords() throws IOException {
        assertThat(Files.readString(README).strip().split("\\s+", -1).length).isLessThanOrEqualTo(1000);
    }

    @Test
    void indexLinksEveryPageAndArchitectureLinksEveryDecision() throws IOException {
        assertThat(files(MANUAL, ".md")).isNotEmpty().allSatisfy(page -> {
            Path index = indexOf(page);
            assertThat(all(LINK, prose(index)).stream()
                            .map(link -> index.resolveSibling(link).normalize()))
                    .as("links in %s", index)
                    .contains(page);
        });
    }

    @Test
    void exampleCommandsAreAccepted() throws IOException {
        List<String> typed = new ArrayList<>();
        for (Path page : pages()) {
            typed.addAll(typed(Files.readString(page)));
        }
        assertThat(typed).hasSizeGreaterThan(10).allSatisfy(ManualTest::assertAccepted);
    }

    /** The long tests also run them, except those that {@code ExampleRun} names. */
    @Test
    void examplesInTheHelpAreParsed() {
        assertThat(HelpExamples.all()).hasSizeGreaterThan(100).allSatisfy(example -> {
            List<String> arguments = HelpExamples.arguments(example);
            CommandLine command = switch (arguments.get(0)) {
                case "agent" -> new CommandLine(Main.class);
                case "demo" -> new CommandLine(Demo.class);
                default -> CommandRunner.tree(80, verb -> {});
            };
            int first = arguments.get(0).matches("agent|demo") ? 1 : 0;
            assertThatCode(() ->
                            command.parseArgs(arguments.stream().skip(first).toArray(String[]::new)))
                    .as(example)
                    .doesNotThrowAnyException();
        });
    }

    @Test
    void noPageOrMessageSuggestsAFormerCommandName() throws IOException {
        List<Path> texts = new ArrayList<>(pages());
        for (String module : PRODUCT_MODULES) {
            texts.addAll(files(ROOT.resolve(module + "/src/main"), ".java"));
            texts.addAll(files(ROOT.resolve(module + "/src/main"), ".js"));
        }
        Pattern former = Pattern.compile("(sfo (?:cdp|auto) \\w+)");
        for (Path file : texts) {
            assertThat(all(former, Files.readString(file))).as("%s", file).isEmpty();
        }
    }

    @Test
    void linksLeadToExistingFilesAndHeadings() throws IOException {
        for (Path page : pages()) {
            for (String link : all(LINK, prose(page))) {
                String[] parts = link.split("#", 2);
                Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
                assertThat(target).as("%s in %s", link, page).exists();
                if (parts.length == 2) {
                    assertThat(anchors(target)).as("%s in %s", link, page).contains(parts[1]);
                }
            }
        }
    }

    @Test
    void installedManualIsCompleteWithoutThePagesForDevelopers(@TempDir Path installed)
            throws IOException, InterruptedException {
        Process copy = new ProcessBuilder("sh", "src/dist/copy-manual.sh", installed.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(copy.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(copy.waitFor()).as(output).isZero();

        assertThat(files(installed, ".md")).hasSizeGreaterThan(40).allSatisfy(page -> {
            assertThat(installed.relativize(page).toString()).doesNotContainPattern(FOR_DEVELOPERS);
            assertThat(Files.readAllLines(page)).noneMatch(FOR_DEVELOPERS.asPredicate());
            assertThat(all(LINK, prose(page)))
                    .allSatisfy(link -> assertThat(page.resolveSibling(link.replaceFirst("#.*", "")))
                            .exists());
        });
    }

    @Test
    void namedFilesAndTestsExist() throws IOException {
        List<Path> testSources = new ArrayList<>(files(ROOT.resolve("it-tests/src"), ".java"));
        for (String module : PRODUCT_MODULES) {
            testSources.addAll(files(ROOT.resolve(module + "/src"), ".java"));
        }
        Set<String> sources = testSources.stream()
                .map(file -> file.getFileName().toString().replace(".java", ""))
                .collect(Collectors.toSet());
        List<String> files = new ArrayList<>();
        List<String> tests = new ArrayList<>();
        for (Path page : pages()) {
            for (String code : code(prose(page))) {
                String first = code.split("\\s", -1)[0].replaceFirst("^\\./", "");
                // Build output may not exist yet when this test runs.
                if (REPOSITORY_PATH.matcher(first).matches() && !first.contains("/target/")) {
                    files.add(first);
                } else if (code.matches("\\w+(Test|IT)") && !code.equals("UNIT")) {
                    tests.add(code);
                }
            }
        }
        assertThat(files)
                .hasSizeGreaterThan(5)
                .allSatisfy(file -> assertThat(ROOT.resolve(file)).exists());
        assertThat(tests).hasSizeGreaterThan(5).isSubsetOf(sources);
    }

    @Test
    void architecturePageNamesExistingClasses() throws IOException {
        Set<String> classes = new TreeSet<>();
        for (String module : PRODUCT_MODULES) {
            files(ROOT.resolve(module + "/src"), ".java")
                    .forEach(file -> classes.add(file.getFileName().toString().replace(".java", "")));
        }
        assertThat(code(prose(MANUAL.resolve("architecture.md"))
                                + prose(MANUAL.resolve("development/state-machines.md")))
                        .stream()
                        .filter(name -> name.matches("[A-Z][a-z]\\w+")))
                .hasSizeGreaterThan(20)
                .isSubsetOf(classes);
    }

    @Test
    void systemdUnitStartsTheAgentWithValidArguments() throws IOException {
        String unit = Files.readString(ROOT.resolve("agent/systemd/sfo-agent.service"));
        List<String> starts = all(Pattern.compile("(?m)^ExecStart=/opt/sfo/bin/(sfo .*)$"), unit);
        assertThat(starts).hasSize(1).allSatisfy(ManualTest::assertAccepted);
        assertThat(unit).contains("KillMode=process").doesNotContainPattern("(?m)^(Private|Protect|ReadWrite)");
    }

    private static void assertAccepted(String line) {
        String[] argv = argv(line).toArray(String[]::new);
        if (PARSED_ONLY.matcher(line).matches()) {
            assertThatCode(() -> CommandRunner.tree(80, verb -> {}).parseArgs(Arrays.copyOfRange(argv, 1, argv.length)))
                    .as(line)
                    .doesNotThrowAnyException();
            return;
        }
        String[] rest = Arrays.copyOfRange(argv, Math.min(2, argv.length), argv.length);
        switch (argv[1]) {
            case "agent" ->
                assertThatCode(() -> new CommandLine(Main.class).parseArgs(rest))
                        .as(line)
                        .doesNotThrowAnyException();
            case "demo" ->
                assertThatCode(() -> new CommandLine(Demo.class).parseArgs(rest))
                        .as(line)
                        .doesNotThrowAnyException();
            default ->
                assertThat(situations()
                                .map(agent -> outcome(agent, Arrays.copyOfRange(argv, 1, argv.length)))
                                .toList())
                        .as(line)
                        .contains("0");
        }
    }

    /**
     * The setups in which the manual's examples are tried: a pair, btrfs, another share on btrfs, no volume, no group, a witness, a ZFS pool, and a
     * spare and a unit. Each example must succeed in at least one setup.
     */
    private static Stream<FakeOperations> situations() {
        FakeOperations noVolume = new FakeOperations();
        noVolume.groups.set(
                0, FakeOperations.view(FakeOperations.G1.withVolumes(List.of()).withTargets(List.of()), "a"));
        FakeOperations noGroup = new FakeOperations();
        noGroup.groups.clear();
        FakeOperations withWitness = new FakeOperations();
        withWitness.onlyVote = List.of("w");
        FakeOperations withPool = new FakeOperations();
        Volume tank = FakeOperations.G1.volumes().get(0);
        Volume pool = new Volume(
                "pool", 1L << 40, Volume.FileSystem.ZFS, tank.mode(), tank.onLinkLoss(), tank.port() + 1, Map.of());
        withPool.groups.set(0, FakeOperations.view(FakeOperations.G1.withVolumes(List.of(tank, pool)), "a"));
        FakeOperations withSpare = new FakeOperations();
        GroupDefinition g1 = FakeOperations.G1;
        withSpare.appliances = List.of("b", "a", "c");
        withSpare.groups.set(
                0,
                FakeOperations.view(
                        new GroupDefinition(
                                        "g1",
                                        3,
                                        "a",
                                        List.of("a", "b", "c"),
                                        g1.interfaces(),
                                        g1.volumes(),
                                        g1.shares())
                                .withUnits(List.of("postgresql@15-main.service")),
                        "a"));
        FakeOperations withSales = new FakeOperations();
        Share sales = new Share("sales", Share.Protocol.SMB, "tank", "sales", false, false, List.of(), 1, Map.of());
        Volume btrfs = new Volume(
                "tank", tank.bytes(), Volume.FileSystem.BTRFS, tank.mode(), tank.onLinkLoss(), tank.port(), Map.of());
        withSales.groups.set(
                0, FakeOperations.view(g1.withVolumes(List.of(btrfs)).withShares(List.of(sales)), "a"));
        FakeOperations onBtrfs = new FakeOperations();
        onBtrfs.groups.set(0, FakeOperations.view(g1.withVolumes(List.of(btrfs)), "a"));
        return Stream.of(new FakeOperations(), onBtrfs, withSales, noVolume, noGroup, withWitness, withPool, withSpare);
    }

    private static String outcome(FakeOperations agent, String... argv) {
        FakeConsole console = FakeConsole.script();
        int exit = console.words(agent, argv);
        return exit == 0 ? "0" : exit + ": " + console.err;
    }

    private static Path indexOf(Path page) {
        if (page.startsWith(MANUAL.resolve("adr"))) {
            return MANUAL.resolve("architecture.md");
        }
        Path developers = MANUAL.resolve("development/README.md");
        if (page.equals(developers)) {
            return ROOT.resolve(".github/CONTRIBUTING.md");
        }
        if (FOR_DEVELOPERS.matcher(page.toString()).find()) {
            return developers;
        }
        Path index = MANUAL.resolve("README.md");
        return page.equals(index) ? README : index;
    }

    private static List<Path> pages() throws IOException {
        return Stream.of(List.of(README), files(MANUAL, ".md"), files(ROOT.resolve(".github"), ".md"))
                .flatMap(List::stream)
                .toList();
    }

    private static List<Path> files(Path directory, String suffix) throws IOException {
        try (Stream<Path> tree = Files.walk(directory)) {
            return tree.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    /** The page without its code blocks. */
    private static String prose(Path page) throws IOException {
        return Files.readString(page).replaceAll("(?s)```.*?```", "");
    }

    private static List<String> anchors(Path page) throws IOException {
        return all(HEADING, prose(page)).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
                .toList();
    }

    private static List<String> typed(String text) {
        return all(TYPED, text.replaceAll("\\\\\n *", "")).stream()
                .map(line -> line.replaceFirst("\\s+#.*", "").strip())
                .map(line -> line.replace("--size SIZE", "--size 100G"))
                .toList();
    }

    private static List<String> code(String text) {
        return all(CODE, text);
    }

    private static List<String> all(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(found -> found.group(1)).toList();
    }

    /** Splits a command line into arguments, honouring double quotes. */
    private static List<String> argv(String line) {
        Matcher each = Pattern.compile("\"([^\"]*)\"|(\\S+)").matcher(line.replaceAll("(?<= )'([^']*)'", "\"$1\""));
        return each.results().map(ManualTest::word).toList();
    }

    private static String word(MatchResult found) {
        return found.group(1) == null ? found.group(2) : found.group(1);
    }
}
