package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.cli.Markdown.code;
import static sfo.agent.cli.Markdown.table;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.definition.GroupSetting;
import sfo.config.load.SettingsKey;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Checks that the manual's reference pages match the code, or rewrites them if {@code -Dsfo.manual.write=true} is set. */
class ReferencePagesTest {
    private static final Path ROOT = Path.of("..");
    private static final String REGENERATE =
            "./mvnw test -pl agent -am -Dtest=ReferencePagesTest -Dsurefire.failIfNoSpecifiedTests=false -Dsfo.manual.write=true";
    private static final String END = "<!-- end generated -->";

    private static final Pattern REASON_CODE = Pattern.compile("ReasonCode\\s*\\.([A-Z_]+)\\b");
    private static final Pattern CODE_AND_WEIGHT =
            Pattern.compile("ReasonCode\\s*\\.([A-Z_]+)\\s*\\.(blocks|lossy|warns)\\(");

    @Test
    void commandsPageIsUpToDate() throws IOException {
        assertUpToDate("commands.md", new CommandsPage().sections());
    }

    @Test
    void nexentaStorPageIsUpToDate() throws IOException {
        assertUpToDate("nexentastor.md", Map.of("nmc", CommandsPage.nmcForms()));
    }

    @Test
    void settingsPageIsUpToDate() throws IOException {
        Map<String, String> sections = new LinkedHashMap<>();
        for (SettingsKey.Area area : SettingsKey.Area.values()) {
            List<List<String>> rows = Stream.of(SettingsKey.values())
                    .filter(key -> key.area() == area)
                    .map(key -> List.of(code(key.key()), key.defaultValue(), key.description()))
                    .toList();
            sections.put(area.title(), table(List.of("Key", "Default", "Meaning"), rows));
        }
        assertUpToDate("settings.md", sections);
    }

    @Test
    void groupFilesPageIsUpToDate() throws IOException {
        List<List<String>> rows = Stream.of(GroupSetting.values())
                .map(setting -> List.of(code(setting.key), code(setting.type.label()), code(setting.defaultValue)))
                .toList();
        assertUpToDate(
                "../operate/group-files.md", Map.of("settings", table(List.of("Setting", "Value", "Default"), rows)));
    }

    @Test
    void reasonCodesPageIsUpToDate() throws IOException {
        Map<String, String> sections = new LinkedHashMap<>();
        for (ReasonCode.Area area : ReasonCode.Area.values()) {
            List<List<String>> rows = Stream.of(ReasonCode.values())
                    .filter(reason -> reason.area() == area)
                    .map(reason -> List.of(code(reason.code()), weights(reason), reason.cause(), reason.remedy()))
                    .toList();
            sections.put(area.title(), table(List.of("Code", "Weight", "Cause", "Remedy"), rows));
        }
        assertUpToDate("reason-codes.md", sections);
    }

    @Test
    void theCatalogueListsExactlyTheReasonCodesInTheSource() throws IOException {
        assertThat(matches(REASON_CODE).stream()
                        .map(match -> ReasonCode.valueOf(match.group(1)))
                        .distinct())
                .containsExactlyInAnyOrder(ReasonCode.values());
        assertThat(matches(Pattern.compile("new Reason\\(\\s*\"[A-Z-]+\"")).stream()
                        .map(MatchResult::group))
                .as("reasons whose code bypasses the catalogue")
                .isEmpty();
    }

    @Test
    void theCatalogueListsTheWeightsInTheSource() throws IOException {
        assertThat(matches(CODE_AND_WEIGHT))
                .hasSizeGreaterThan(30)
                .allSatisfy(
                        match -> assertThat(ReasonCode.valueOf(match.group(1)).weights())
                                .as(match.group(1))
                                .contains(Reason.Weight.valueOf(match.group(2).toUpperCase(Locale.ROOT))));
    }

    @Test
    void everyReasonCodeHasACauseAndARemedy() {
        assertThat(ReasonCode.values()).allSatisfy(reason -> {
            assertThat(reason.cause()).isNotBlank();
            assertThat(reason.remedy()).isNotBlank();
        });
    }

    @Test
    void theHelpListsEveryExitCode() {
        Stream<String> known = Stream.of(ExitCode.values()).map(exit -> String.valueOf(exit.code()));
        assertThat(Stream.concat(known, Stream.of("130")))
                .containsExactlyInAnyOrderElementsOf(CommandRunner.tree(80, verb -> {})
                        .getCommandSpec()
                        .usageMessage()
                        .exitCodeList()
                        .keySet());
    }

    private static String weights(ReasonCode reason) {
        return reason.weights().stream()
                .map(weight -> weight.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(" or "));
    }

    /** The matches in all product sources that deal with reasons, except the catalogue. */
    private static List<MatchResult> matches(Pattern pattern) throws IOException {
        List<MatchResult> matches = new ArrayList<>();
        for (String module : List.of("protocol", "config", "ops-adapters", "agent")) {
            try (Stream<Path> tree = Files.walk(ROOT.resolve(module + "/src/main/java"))) {
                for (Path file : tree.filter(Files::isRegularFile).toList()) {
                    String source = Files.readString(file);
                    if (source.contains("Reason") && !file.endsWith("ReasonCode.java")) {
                        matches.addAll(pattern.matcher(source).results().toList());
                    }
                }
            }
        }
        return matches;
    }

    private static void assertUpToDate(String name, Map<String, String> sections) throws IOException {
        Path page = ROOT.resolve("agent/docs/reference").resolve(name);
        String expected = Files.readString(page);
        for (Map.Entry<String, String> section : sections.entrySet()) {
            String marker = "<!-- generated by ReferencePagesTest: " + section.getKey() + " -->";
            assertThat(expected).as(name).containsSubsequence(marker, END);
            int start = expected.indexOf(marker) + marker.length();
            expected = expected.substring(0, start) + "\n\n" + section.getValue() + "\n"
                    + expected.substring(expected.indexOf(END, start));
        }
        if (Boolean.getBoolean("sfo.manual.write")) {
            Files.writeString(page, expected);
        }
        assertThat(page)
                .as("%s is out of date. To regenerate it, run: %s", name, REGENERATE)
                .usingCharset(StandardCharsets.UTF_8)
                .hasContent(expected);
    }
}
