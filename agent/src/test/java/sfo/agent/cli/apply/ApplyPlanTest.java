package sfo.agent.cli.apply;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.cli.apply.ApplyPlan.Difference;
import sfo.config.load.SettingsErrors;
import sfo.config.load.SettingsErrors.Problem;
import sfo.config.load.StandaloneFile;
import sfo.protocol.json.Json;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Share;

class ApplyPlanTest {
    private static final String BARE = """
            group = g1
            members = [ a, b ]
            interfaces = [ { addresses = [ "10.77.0.100/24", "fd00::64/64" ], nics { a = "eth0,ipvlan", b = "eth1,spare" } } ]
            """;
    private static final String FULL = BARE + """
            witnesses = [ w ], lease = 2, auto-failover = on
            units = [ postgresql ]
            volumes = [ { name = tank, size = 1.5G, fs = btrfs } ]
            users = [ { name = alice, uid = 70001 } ]
            shares = [
              { name = "Größe 1", protocol = smb, path = "a b", continuous = true, options { comment = "${x} \\"#\\"", "create mask" = 0660 } }
              { name = vm, protocol = nfs, path = vm, durability = client, clients = [ "10.0.0.5(rw,no_root_squash)", "10.0.0.0/24(ro)" ] }
            ]
            targets = [ { name = db, chap-user = db1, chap-secret-file = /root/db1, luns = [ { size = 16M }, { size = 1G } ] } ]
            auto-services = [ { name = nightly, kind = snap, at = "0 3 * * *", keep = 7, disabled = true } ]
            """;

    @TempDir
    Path folder;

    private List<GroupDefinition> groups = List.of();

    private ApplyPlan plan(byte[] content, boolean prune) throws IOException {
        ApplyPlan.Site site = new ApplyPlan.Site(
                groups,
                List.of("a", "b", "w"),
                Optional.empty(),
                (group, share) ->
                        Optional.of("unsupported").filter(any -> share.options().containsKey("preexec")),
                (group, share) ->
                        share.directory().equals("data") ? DirectoryContents.FILES : DirectoryContents.MISSING,
                Instant.EPOCH);
        return StandaloneFile.read(
                Files.write(folder.resolve("g1.conf"), content), top -> ApplyPlan.of(top, site, prune));
    }

    private ApplyPlan plan(String text) throws IOException {
        return plan(text.getBytes(UTF_8), false);
    }

    private GroupDefinition apply(String text) throws IOException {
        groups = List.of(plan(text).draft);
        return groups.get(0);
    }

    private List<Problem> problems(String text) {
        return catchThrowableOfType(SettingsErrors.class, () -> plan(text)).problems();
    }

    @Test
    void anExportDescribesTheSameGroupAndChangesNothing() throws IOException {
        GroupDefinition group = apply(FULL);
        String export = Hocon.document(GroupExport.of(group));

        assertThat(group.shares().get(0).options())
                .containsEntry("comment", "${x} \"#\"")
                .containsEntry("create mask", "0660");
        assertThat(export)
                .doesNotContain(
                        "/root/db1", group.targets().get(0).luns().get(0).serial());
        for (String file : List.of(FULL, export, Json.text(GroupExport.of(group)))) {
            assertThat(plan(file.getBytes(UTF_8), true).differences()).isEmpty();
            assertThat(plan(file).steps()).isEmpty();
        }
    }

    @Test
    void removesOnlyWithPruneAndNeverAVolume() throws IOException {
        apply(FULL);

        assertThat(plan(BARE).steps()).isEmpty();
        assertThat(plan(BARE).differences())
                .extracting(Difference::action)
                .hasSize(10)
                .containsOnly(Action.KEEP);
        assertThat(plan(BARE.getBytes(UTF_8), true).differences())
                .hasSize(10)
                .filteredOn(difference -> difference.action() != Action.REMOVE)
                .extracting(Difference::object)
                .containsExactly("volume tank");
    }

    @Test
    void aDisabledUserIsExportedAndAnOlderFileEnablesItOnlyWithPrune() throws IOException {
        GroupDefinition group = apply(FULL.replace("uid = 70001", "uid = 70001, disabled = true"));
        assertThat(group.users().getFirst().mayLogOn()).isFalse();

        assertThat(plan(Hocon.document(GroupExport.of(group)).getBytes(UTF_8), true)
                        .differences())
                .isEmpty();
        assertThat(plan(FULL).steps()).isEmpty();
        assertThat(plan(FULL.getBytes(UTF_8), true).draft.users().getFirst().mayLogOn())
                .isTrue();
        assertThat(apply(FULL.replace("uid = 70001", "disabled = false"))
                        .users()
                        .getFirst()
                        .mayLogOn())
                .isTrue();
    }

    @Test
    void aRemovedUserReturnsOnlyWithItsId() throws IOException {
        GroupDefinition group = apply(FULL);
        groups = List.of(group.withUsers(List.of(), group.users()));

        assertThat(problems(BARE + "users = [ { name = alice } ]"))
                .singleElement()
                .asString()
                .contains("uid = 70001");
        assertThat(plan(FULL).steps()).hasSize(1);
    }

    @Test
    void reportsEveryProblemWithItsLine() {
        assertThat(problems(BARE + """
                lease = 1
                volumes = [ { name = tank, size = 1G }, { name = big, size = huge } ]
                shares = [
                  { name = one, protocol = afp, volume = tank }
                  { name = two, protocol = smb, volume = tnak }
                  { name = three, protocol = smb, volume = tank, readonly = true }
                  { name = four, protocol = smb, volume = tank, options { preexec = x } }
                  { name = five, protocol = nfs, volume = tank, path = "../x" }
                  { name = six, protocol = smb, volume = big }
                ]
                auto-failover = true
                """))
                .extracting(Problem::line, Problem::value)
                .containsExactly(
                        tuple(4, "1"),
                        tuple(5, "huge"),
                        tuple(7, "afp"),
                        tuple(8, "tnak"),
                        tuple(9, "true"),
                        tuple(10, "four"),
                        tuple(11, "../x"),
                        tuple(14, "true"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"size = 1G", "size = 2G, fs = xfs", "engine = drbd", "backing.a = /dev/other"})
    void refusesToShrinkOrRemakeAVolume(String change) throws IOException {
        apply(FULL);

        assertThat(problems(BARE + "volumes = [ { name = tank, " + change + " } ]"))
                .extracting(Problem::line)
                .containsExactly(4);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "include \"other.conf\"",
                "include file(\"other.conf\")",
                "include url(\"file:other.conf\")",
                "include classpath(\"cluster.conf\")",
                "home = ${HOME}",
                "units += x",
                "members = [ b, a ]",
                "volumes = [ { name = x } { name = y, size = 1G } ]",
                "lease = = 4"
            })
    void refusesWhatIsNotPlainlyInTheFile(String line) {
        assertThat(problems(BARE + line + "\n")).extracting(Problem::line).containsExactly(4);
    }

    @Test
    void refusesFilesThatAreEmptyHugeOrDeep() {
        assertThat(problems("")).extracting(Problem::key).contains("group", "interfaces");
        assertThat(problems("#".repeat((StandaloneFile.MAX_MEBIBYTES << 20) + 1)))
                .hasSize(1);
        assertThat(problems("units = " + "[".repeat(100_000))).hasSize(1);
        assertThat(problems("a.".repeat(1_000) + "a = 1")).isNotEmpty();
    }

    @Test
    void readsTheFileAsWindowsSavesIt() throws IOException {
        List<Difference> expected = plan(FULL).differences();
        String windows = FULL.replace("\n", "\r\n");

        assertThat(plan("\uFEFF" + windows).differences()).isEqualTo(expected);
        assertThat(plan(windows.getBytes(UTF_16), false).differences()).isEqualTo(expected);
        assertThat(catchThrowableOfType(SettingsErrors.class, () -> plan(FULL.getBytes(ISO_8859_1), false))
                        .problems())
                .extracting(Problem::key)
                .containsExactly("encoding");
    }

    @Test
    void aThousandSharesAreOneStep() throws IOException {
        String volume = BARE + "volumes = [ { name = tank, size = 1G } ]\n";
        apply(volume);
        String shares = IntStream.range(0, 1_000)
                .mapToObj(n -> "{ name = s" + n + ", protocol = nfs, everyone = true, path = d" + n + " }")
                .collect(Collectors.joining("\n", "shares = [\n", "\n]"));

        ApplyPlan plan = plan(volume + shares);

        assertThat(plan.steps()).singleElement().isInstanceOf(ApplyPlan.Shares.class);
        assertThat(plan.draft.shares()).hasSize(1_000);
    }

    /** A group as release 0.4.0 stored it, and the file that described it. */
    private String earlierFile() throws IOException {
        String rest = BARE + """
                volumes = [ { name = tank, size = 1G } ]
                targets = [ { name = vm, %s luns = [ { size = 16M } ] } ]
                """;
        GroupDefinition group = apply(rest.formatted("everyone = true,"));
        IscsiTarget vm = group.targets().get(0);
        groups = List.of(group.withTargets(List.of(new IscsiTarget(
                        vm.name(), vm.iqn(), vm.id(), vm.luns(), List.of(), List.of(), Optional.empty(), false)))
                .withShares(List.of(
                        new Share("s", Share.Protocol.SMB, "tank", "", false, true, List.of(), 1, Map.of()),
                        new Share("n", Share.Protocol.NFS, "tank", "", false, false, List.of(), 2, Map.of()))));
        return rest.formatted("")
                + "shares = [ { name = s, protocol = smb, guest = true }, { name = n, protocol = nfs } ]";
    }

    @Test
    void aFileOfAnEarlierReleaseChangesNothing() throws IOException {
        String file = earlierFile();

        assertThat(plan(file).differences()).isEmpty();
        assertThat(plan(Hocon.document(GroupExport.of(groups.get(0)))).differences())
                .isEmpty();
    }

    @Test
    void aShareThatIsAddedToSuchAFileGetsItsOwnDirectory() throws IOException {
        String file = earlierFile().replace("shares = [", "shares = [ { name = hr, protocol = smb },");

        assertThat(apply(file).shares()).extracting(Share::directory).containsExactly("data", "data", "hr");
    }

    @Test
    void suchAFileRebuildsItsSharesOnTheirDirectory() throws IOException {
        String file = BARE + "volumes = [ { name = tank, size = 1G } ]\nshares = [ { name = s, protocol = smb%s } ]";

        assertThat(plan(file.formatted("")).draft.shares().get(0).directory()).isEqualTo("data");
        assertThat(plan(file.formatted(", write = [ ann ]"))
                        .draft
                        .shares()
                        .get(0)
                        .directory())
                .isEqualTo("s");
    }

    @Test
    void removingTheClientsOrRightsFromAFileOpensNothing() throws IOException {
        String file = BARE + """
                volumes = [ { name = tank, size = 1G } ]
                shares = [ { name = s, protocol = smb%s }, { name = n, protocol = nfs%s } ]
                targets = [ { name = vm, luns = [ { size = 16M } ]%s } ]
                """;
        String clients = ", clients = [ \"10.0.0.5\" ]";
        apply(file.formatted(", write = [ \"@sales\" ], read = [ ann ]", clients, clients));

        assertThat(plan(Hocon.document(GroupExport.of(groups.get(0)))).steps()).isEmpty();
        assertThat(problems(file.formatted("", "", ""))).hasSize(3);
    }

    @Test
    void anExportGetsANewIdOnlyWithANewDirectory() throws IOException {
        Share before = apply(FULL).shares().get(1);

        assertThat(apply(FULL.replace("10.0.0.5", "10.0.0.6")).shares().get(1).id())
                .isEqualTo(before.id());
        assertThat(apply(FULL.replace("path = vm", "path = new"))
                        .shares()
                        .get(1)
                        .id())
                .isGreaterThan(before.id());
    }

    @Test
    void copyOptionsAreExportedAndKeptIfOmitted() throws IOException {
        String file = BARE
                + "volumes = [ { name = tank, size = 1G } ]\nauto-services = [ { name = c, kind = sync, at = \"@daily\", to = /b, delete = true %s } ]";
        GroupDefinition group = apply(file.formatted(", keep-deleted = 0, secrets = true"));

        assertThat(Hocon.document(GroupExport.of(group))).contains("keep-deleted = 0", "secrets = true");
        assertThat(plan(file.formatted("")).steps()).isEmpty();
        assertThat(plan(file.formatted(", secrets = false")).steps().toString())
                .contains("--keep-deleted=0", "--no-secrets");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/b", "btrfs:///b"})
    void aFileWithoutRetentionChangesNeitherAnEarlierNorANewSync(String to) throws IOException {
        String file = BARE
                + "volumes = [ { name = tank, size = 1G, fs = btrfs } ]\nauto-services = [ { name = c, kind = sync, at = \"@daily\", to = \"%s\" } ]"
                        .formatted(to);
        GroupDefinition earlier = apply(file);
        assertThat(earlier.services().get(0).lacksRetention()).isTrue();
        assertThat(plan(file).steps()).isEmpty();

        groups = List.of(earlier.withServices(List.of(earlier.services().get(0).withNewDefaults())));
        assertThat(plan(file).steps()).isEmpty();
        assertThat(plan(file.replace("@daily", "@hourly")).steps())
                .as("one step, so that a refusal leaves the service")
                .singleElement()
                .asString()
                .contains("--replace", "=30");
    }

    @Test
    void aRestoreOnOtherAppliancesCreatesOnlyTheGroupAndItsVolumes() throws IOException {
        GroupDefinition old = plan(FULL).draft;
        NewSite site = picocli.CommandLine.populateCommand(
                new NewSite(), "--nic=w=eno1", "--address=10.9.0.1/24", "--backing=w=/dev/sdz");
        List<String> pair = List.of("b", "w");
        ApplyPlan plan = plan(Hocon.document(site.file(old, Optional.empty(), "w", pair, pair)));

        assertThat(plan.differences()).extracting(Difference::object).containsExactly("group g1", "volume tank");
        assertThat(plan.steps().toString())
                .contains(
                        "--home=w",
                        "--nic=b=eth1,spare",
                        "--nic=w=eno1",
                        "--address=10.9.0.1/24",
                        "--backing=w=/dev/sdz",
                        "--fs=btrfs")
                .doesNotContain("10.77", "--lease", "--witness");
    }

    @Test
    void aQuotaIsExportedAndRemoved() throws IOException {
        String file = BARE + """
                volumes = [ { name = tank, size = 1G, fs = btrfs } ]
                shares = [ { name = homes, protocol = smb, homes = true, quota = 1.5G } ]
                """;
        GroupDefinition group = apply(file);
        assertThat(group.shares().getFirst().options()).containsEntry("quota", "1610612736");

        assertThat(Hocon.document(GroupExport.of(group))).contains("1536M");
        assertThat(plan(Hocon.document(GroupExport.of(group))).differences()).isEmpty();
        assertThat(apply(file.replace("1.5G", "0")).shares().getFirst().options())
                .doesNotContainKey("quota");
    }

    @Test
    void homeFoldersAndARecycleBinAreExportedAndChanged() throws IOException {
        String file = BARE + """
                volumes = [ { name = tank, size = 1G } ]
                shares = [ { name = homes, protocol = smb, homes = true, recycle = 30 } ]
                """;
        GroupDefinition group = apply(file);
        assertThat(group.shares().getFirst().path()).isEqualTo("homes/%u");
        assertThat(group.shares().getFirst().options())
                .containsEntry("homes", "yes")
                .containsEntry("recycle", "30");

        assertThat(plan(file).differences()).isEmpty();
        assertThat(plan(Hocon.document(GroupExport.of(group))).differences()).isEmpty();
        assertThat(apply(file.replace("30", "0")).shares().getFirst().options()).doesNotContainKey("recycle");
        assertThat(problems(file.replace("30", "forever")))
                .singleElement()
                .asString()
                .contains("a number of days");
    }
}
