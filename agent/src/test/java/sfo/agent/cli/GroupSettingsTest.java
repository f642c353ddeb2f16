package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.cli.apply.ApplyPlan;
import sfo.agent.cli.apply.GroupExport;
import sfo.agent.cli.apply.Hocon;
import sfo.agent.cli.render.Render;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.SettingType;
import sfo.config.load.StandaloneFile;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Terms;

class GroupSettingsTest {
    private static final ZonedDateTime NOW = Instant.EPOCH.atZone(ZoneOffset.UTC);
    private static final GroupDefinition PLAIN = FakeOperations.G1
            .withShares(List.of())
            .withTargets(List.of())
            .withServices(List.of())
            .withVolumes(List.of())
            .on(new Terms(List.of("w"), Optional.empty()));

    @TempDir
    Path directory;

    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();

    static Stream<Arguments> otherThanDefault() {
        return Stream.of(GroupSetting.values())
                .flatMap(setting -> samples(setting.type)
                        .filter(value -> !value.equals(setting.defaultValue))
                        .map(value -> Arguments.of(setting, value)));
    }

    private static Stream<String> samples(SettingType type) {
        if (type instanceof SettingType.Choice choice) {
            return choice.words().stream();
        }
        if (type instanceof SettingType.HostNames) {
            return Stream.of("files", "files,old-server");
        }
        return type instanceof SettingType.Seconds seconds
                ? Stream.of(seconds.min(), seconds.max()).map(String::valueOf)
                : Stream.of("@weekly");
    }

    @ParameterizedTest
    @MethodSource("otherThanDefault")
    void everySettingRoundTrips(GroupSetting setting, String value) throws IOException {
        GroupDefinition changed = GroupSetting.apply(PLAIN, Map.of(setting, value), NOW);

        assertThat(GroupSetting.changedIn(changed)).containsExactly(setting);
        assertThat(Render.summary(changed, 100)).containsPattern(setting.key + " +" + value);
        assertThat(applyExport(changed, PLAIN)).containsExactly(Map.of(setting, value));
        assertThat(applyExport(changed, changed)).isEmpty();
        assertThat(applyExport(PLAIN, changed))
                .isEqualTo(setting.isKeptIfOmitted() ? List.of() : List.of(Map.of(setting, setting.defaultValue)));
        assertThat(GroupSetting.apply(changed, Map.of(setting, setting.defaultValue), NOW))
                .isEqualTo(PLAIN.above(changed.version()));
    }

    /** Runs the commands that {@code apply --prune} plans for an export, and returns what they ask of the agent. */
    private List<Object> applyExport(GroupDefinition exported, GroupDefinition existing) throws IOException {
        Path file = Files.writeString(directory.resolve("g1.conf"), Hocon.document(GroupExport.of(exported)));
        ApplyPlan.Site site = new ApplyPlan.Site(
                List.of(existing),
                List.of("a", "b", "w"),
                Optional.empty(),
                (group, share) -> Optional.empty(),
                (group, share) -> DirectoryContents.MISSING,
                Instant.EPOCH);
        ApplyPlan plan = StandaloneFile.read(file, top -> ApplyPlan.of(top, site, true));
        agent.asked.clear();
        for (ApplyPlan.Step step : plan.steps()) {
            assertThat(script.types(agent, String.join(" ", ((ApplyPlan.Command) step).arguments())))
                    .isZero();
        }
        return agent.asked;
    }

    @Test
    void exportKeepsBooleansAndNumbers() {
        GroupDefinition changed =
                GroupSetting.apply(PLAIN, Map.of(GroupSetting.AUTO_FAILOVER, "on", GroupSetting.NFS_LEASE, "30"), NOW);

        assertThat(changed.version()).isEqualTo(PLAIN.version() + 1);
        assertThat(GroupExport.of(changed))
                .containsEntry("auto-failover", true)
                .containsEntry("nfs-lease", 30)
                .doesNotContainKeys("drill", "durability");
    }

    @Test
    void changesOnlyTheNamedSettings() {
        assertThat(script.types(agent, "group set g1 --durability relaxed")).isZero();
        assertThat(script.types(agent, "group set g1 --nfs-lease 10")).isZero();
        assertThat(script.types(agent, "group set g1 --nfs-lease 180 --durability strict"))
                .isZero();

        assertThat(agent.asked)
                .containsExactly(
                        Map.of(GroupSetting.DURABILITY, "relaxed"),
                        Map.of(GroupSetting.NFS_LEASE, "10"),
                        Map.of(GroupSetting.NFS_LEASE, "180", GroupSetting.DURABILITY, "strict"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--durability off",
                "--auto-failover yes",
                "--drill never",
                "--drill off --auto-failover off",
                "--drill off --nfs-lease 30",
                "--replica b --nfs-lease 30",
                "--server-name files.example.com",
                "--server-name files,",
                "--server-name 1234",
                "--server-name sixteen-letters0",
                "--server-name=-files",
                "--nfs-lease 9",
                "--nfs-lease 181",
                "--nfs-lease 90s",
                "--nfs-lease 99999999999",
                "--nfs-lease 30 --lease 4"
            })
    void refusesInvalidArguments(String arguments) {
        assertThat(script.types(agent, "group set g1 " + arguments)).isEqualTo(2);
        assertThat(agent.asked).isEmpty();
    }
}
