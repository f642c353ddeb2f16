package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.definition.ImportRules.Root;
import sfo.protocol.control.Import;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.Domain;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Share.Protocol;

class ImportRulesTest {
    /** A group with volume tank, SMB share docs and NFS share home. */
    private static final GroupDefinition GROUP = Sample.group();

    private static final List<Root> ROOTS = List.of(
            Root.parse("/srv/=tank"),
            Root.parse("/srv/old=tank:archive/2019"),
            Root.parse("/tank=tank"),
            new Root("/sfo/files/tank", "tank", ""));

    @ParameterizedTest
    @CsvSource({
        "/srv/a/b, a/b, a-b",
        "/srv/old/a, archive/2019/a, a",
        "/srv/old, archive/2019, old",
        "/srv/older, older, older",
        "/srv/my scans (2), my scans (2), my-scans-2",
        "/sfo/files/tank/a, a, a"
    })
    void deepestRootMapsThePath(String path, String folder, String name) {
        Import.View view = decided(found(Protocol.NFS, "", path));
        assertThat(view.skipped()).isEmpty();
        Requests.NewShare share = view.shares().get(0).share();
        assertThat(share.volume()).isEqualTo("tank");
        assertThat(share.path()).isEqualTo(folder);
        assertThat(share.name()).isEqualTo(name);
    }

    @Test
    void anExportKeepsTheNameThatItsClientsKnow() {
        Import.View view = decided(found(Protocol.NFS, "/export/vm", "/srv/a"), found(Protocol.NFS, "/", "/srv/b"));
        assertThat(view.shares()).extracting(one -> one.share().name()).containsExactly("export-vm", "b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SMB | x          | /var/x     | --root /var=VOLUME
            SMB | x          | /tank      | --root /tank=tank:data
            SMB | DOCS       | /srv/x     | no other SMB share
            SMB | My/Docs    | /srv/x     | an SMB share name
            NFS |            | /srv/home  | share home is mounted there
            SMB | x          | /srv/gone  | directory tank:gone does not exist
            """)
    void explainsRefusedShares(Protocol protocol, String name, String path, String why) {
        Import.View view = decided(found(protocol, name == null ? "" : name, path));
        assertThat(view.shares()).isEmpty();
        assertThat(view.skipped())
                .singleElement()
                .satisfies(skip -> assertThat(skip.why()).contains(why));
    }

    @Test
    void importsTheFirstOfDuplicateNames() {
        Import.View view = decided(
                found(Protocol.SMB, "x", "/srv/gone"),
                found(Protocol.SMB, "x", "/srv/a"),
                new Import.Skipped("smb.conf", "[homes]", "why"),
                found(Protocol.SMB, "X", "/srv/b"),
                found(Protocol.NFS, "x", "/srv/a"));
        assertThat(view.shares()).extracting(Import.Taken::path).containsExactly("/srv/a", "/srv/a");
        assertThat(view.skipped()).extracting(Import.Skipped::what).containsExactly("x", "[homes]", "X");
    }

    @Test
    void importsAThousandSharesUnchanged() {
        Import.View view = decided(IntStream.range(0, 1000)
                .mapToObj(i -> found(Protocol.NFS, "", "/srv/projects/" + i))
                .toArray(Import.Item[]::new));
        List<Requests.NewShare> shares =
                view.shares().stream().map(Import.Taken::share).toList();
        assertThat(DefinitionRules.withShares(GROUP, shares).shares()).hasSize(1002);
    }

    @ParameterizedTest
    @ValueSource(strings = {"srv=tank", "/srv", "/srv=tank:../x"})
    void rejectsAnInvalidRoot(String text) {
        assertThatThrownBy(() -> Root.parse(text)).isInstanceOf(Invalid.class).hasMessageContaining("expected");
    }

    @Test
    void warnsWhenAnExportExposesARefusedOne() {
        Import.View view = decided(
                found(Protocol.NFS, "", "/srv/a"),
                found(Protocol.NFS, "", "/srv/a/same"),
                new Import.Skipped("f", "/srv/a/secret", "Kerberos"),
                new Import.Skipped("f", "/srv/ab", "Kerberos"));
        assertThat(view.shares().get(0).warnings()).singleElement().asString().contains("/srv/a/secret");
    }

    @Test
    void warnsWhenAllUsersOfTheGroupsDomainCanConnect() {
        GroupDefinition joined =
                GROUP.withDomain(Optional.of(new Domain("CORP.EXAMPLE.COM", "CORP", List.of("10.0.0.2"))));
        Import.View view =
                ImportRules.decided(joined, ROOTS, List.of(found(Protocol.SMB, "a", "/srv/a")), share -> true, false);
        assertThat(view.shares().get(0).warnings()).singleElement().asString().contains("Every user of domain");
    }

    @Test
    void missingDirectoriesAreListedAndTheirSharesCounted() {
        List<Import.Item> items = List.of(
                found(Protocol.SMB, "a", "/srv/a"),
                found(Protocol.SMB, "b", "/srv/gone"),
                found(Protocol.NFS, "", "/srv/gone"),
                new Import.Skipped("f", "f", "a remark on the file"));
        Import.View refused = decided(items.toArray(Import.Item[]::new));
        assertThat(refused.missingDirectories()).containsExactly("tank:gone");
        assertThat(Json.text(refused)).contains("\"found\":3", "\"imported\":1");
        assertThat(Json.read(Json.text(refused), Import.View.class)).isEqualTo(refused);

        Import.View created = ImportRules.decided(GROUP, ROOTS, items, share -> false, true);
        assertThat(created.missingDirectories()).containsExactly("tank:a", "tank:gone");
        assertThat(created.imported()).isEqualTo(3);
    }

    @Test
    void tooManySharesAreRefusedBeforeAnyDirectoryIsExamined() {
        List<Import.Item> items = IntStream.range(0, 10_000)
                .<Import.Item>mapToObj(i -> found(Protocol.SMB, "s" + i, "/srv/" + i))
                .toList();
        assertThatThrownBy(() -> ImportRules.decided(
                        GROUP,
                        ROOTS,
                        items,
                        share -> {
                            throw new AssertionError(share);
                        },
                        false))
                .hasMessageContaining("at most " + ShareLimits.MAX_SHARES);
    }

    private static Import.View decided(Import.Item... items) {
        return ImportRules.decided(
                GROUP, ROOTS, List.of(items), share -> !share.path().equals("gone"), false);
    }

    private static Import.Found found(Protocol protocol, String name, String path) {
        return new Import.Found("f", protocol, name, path, false, false, List.of(), Map.of(), List.of(), List.of());
    }
}
