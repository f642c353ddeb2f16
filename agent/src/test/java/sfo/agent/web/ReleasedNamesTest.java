package sfo.agent.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.cli.FakeOperations;
import sfo.agent.history.History;
import sfo.agent.monitor.ActionLog;
import sfo.agent.monitor.ClusterView;
import sfo.agent.rules.alert.Alert;
import sfo.config.load.SettingsKey;
import sfo.config.load.WebhookAddress;
import sfo.protocol.peer.RemoteCommand;
import sfo.testing.Released;

/** Looks in the code for each setting, metric, route, alert kind and webhook field that a release's manual names. */
class ReleasedNamesTest {
    @ParameterizedTest
    @EnumSource(value = Released.class, mode = EnumSource.Mode.EXCLUDE, names = "V0_1_0_SNAPSHOT")
    void everyDocumentedNameStillWorks(Released release, @TempDir Path data) throws Exception {
        List<String> lines = Files.readAllLines(release.fixture("documented-names.txt"));
        assertThat(lines).isNotEmpty();
        FakeOperations agent = new FakeOperations();
        try (History history = new History("a", data);
                ClusterView cluster = new ClusterView(FakeOperations.NO_REPORTS)) {
            Routes routes = new Routes(
                    agent::operations,
                    Optional::empty,
                    _ -> new RemoteCommand.Output(0, "{}", ""),
                    new Actions(agent::operations, new ActionLog(data, history)),
                    cluster);
            for (String line : lines) {
                String name = line.substring(line.indexOf(' ') + 1);
                boolean works = line.startsWith("settings ")
                        ? isSetting(name)
                        : isMetric(name) || isOfAnAlert(name) || isRoute(routes, name);
                assertThat(works).as(line).isTrue();
            }
        }
    }

    private static boolean isSetting(String name) throws IOException {
        if (!name.matches("[A-Z_]+")) {
            return Stream.of(SettingsKey.values()).anyMatch(key -> key.key().equals(name));
        }
        // An environment variable, which the launcher, the logger or an adapter reads.
        for (String directory : List.of("bin", "src/main", "../protocol/src/main", "../ops-adapters/src/main")) {
            try (Stream<Path> files = Files.walk(Path.of(directory))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (Files.readString(file, StandardCharsets.ISO_8859_1).matches("(?s).*[{$\"]" + name + "\\b.*")) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private static boolean isMetric(String name) {
        return new String(new Samples("a", "1").text(), StandardCharsets.UTF_8).contains("\n" + name + "{")
                || Stream.of(Metric.values())
                        .anyMatch(metric -> metric.fullName().equals(name)
                                || metric.labels().contains(name));
    }

    private static boolean isOfAnAlert(String name) throws ClassNotFoundException {
        return Stream.of(Alert.Kind.values()).anyMatch(kind -> kind.name().equals(name))
                || Stream.of(Class.forName("sfo.agent.monitor.Message").getRecordComponents())
                        .map(RecordComponent::getName)
                        .anyMatch(name::equals)
                || (name.endsWith("+")
                        && WebhookAddress.parse(name + "https://host/topic").isPresent());
    }

    private static boolean isRoute(Routes routes, String name) throws IOException {
        return routes.get(name.startsWith("/") ? name : "/api/v1/" + name).status != 404;
    }
}
