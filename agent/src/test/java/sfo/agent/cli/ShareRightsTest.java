package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.access.ExposureRules;
import sfo.agent.rules.access.OpenAccess;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

/** Types share commands, and looks at what the servers would be given. */
class ShareRightsTest {
    private final FakeOperations agent = new FakeOperations();
    private FakeConsole console = FakeConsole.script();
    private GroupDefinition group = FakeOperations.G1;

    @BeforeEach
    void startWithoutShares() {
        store(group.withShares(List.of()).withTargets(List.of()));
    }

    private void store(GroupDefinition changed) {
        group = changed;
        agent.groups.set(0, FakeOperations.view(changed, "a"));
    }

    /** Runs commands that are separated by semicolons, and returns the exit code of the last. */
    private int share(String commands) {
        int exit = 0;
        for (String command : commands.split("; ")) {
            assertThat(exit).as("%s", console.err).isZero();
            agent.asked.clear();
            console = FakeConsole.script();
            String[] words = ("share " + command.replaceFirst(" ", " g1 ")).split(" ");
            for (int at = 0; at < words.length; at++) {
                words[at] = words[at].replace('~', ' ');
            }
            exit = console.words(agent, words);
            for (Object request : agent.asked) {
                if (request instanceof Requests.NewShares added) {
                    store(DefinitionRules.withShares(group, added.shares()));
                } else if (request instanceof Requests.ShareChange change) {
                    store(DefinitionRules.withChanged(group, change));
                }
            }
        }
        return exit;
    }

    private Share served(int index) {
        return new Permissions(group).served().get(index);
    }

    @Test
    void aDepartmentNeedsOneCommand() {
        assertThat(share("create sales --smb --write @sales --read auditor --read @CORP\\domain~users"))
                .isZero();

        assertThat(((Requests.NewShares) agent.asked.get(0)).createDirectories())
                .isTrue();
        assertThat(served(0).path()).isEqualTo("sales");
        assertThat(served(0).readOnly()).isTrue();
        assertThat(served(0).options())
                .containsEntry("valid users", "@sales auditor \"@CORP\\domain users\"")
                .containsEntry("write list", "@sales")
                .containsEntry("force group", "sales")
                .containsEntry("force create mode", "0664");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            create s --smb --write @sales --write @it                  | :sales 2770
            create s --smb --write ann                                 | ann:sfo-shares 2770
            create s --smb --write ann --write bob --read @sales       | :sfo-shares 2770
            create s --smb --write @CORP\\staff                        | :sfo-shares 2770
            create s --smb --read @sales                               | :sfo-shares 2770
            create s --smb                                             | :sfo-shares 2770
            create s --smb --option valid~users=@team                  | :team 2770
            create s --smb --option valid~users=@team --read-only      | :sfo-shares 2770
            create s --smb; set s --option force~group=team            | :team 2770
            create s --smb --guest; create s --nfs --client 10.77.0.0/24 | :sfo-shares 2777
            create s --smb --write @a; create i --smb --path s/i --write @b --accept-exposure | :a 2770
            create s --smb --path data                                 | ''
            create s --smb --option force~user=ann                     | ''
            create s --smb --option vfs~objects=acl_xattr              | ''
            """)
    void theRightsDecideTheDirectory(String commands, String permissions) {
        assertThat(share(commands)).as("%s", console.err).isZero();

        assertThat(String.join(
                        ", ",
                        new Permissions(group)
                                .directories().stream()
                                        .map(it ->
                                                it.owner() + ":" + it.group() + " " + Integer.toOctalString(it.mode()))
                                        .toList()))
                .isEqualTo(permissions);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            create s --smb --guest                                      | 10.77.0.0/24
            create s --smb --guest --client 10.9.0.0/16                 | 10.9.0.0/16
            create s --smb --guest --everyone                           | ''
            create s --smb                                              | ''
            create s --smb --everyone; set s --guest                    | 10.77.0.0/24
            create s --smb --guest; set s --no-guest                    | 10.77.0.0/24
            create s --smb --guest; set s --everyone; set s --read-only | ''
            create s --nfs --everyone; set s --client 10.9.0.5          | 10.9.0.5
            """)
    void withoutAPasswordOnlyAStatedAudienceIsAdmitted(String commands, String clients) {
        assertThat(share(commands)).as("%s", console.err).isZero();

        assertThat(String.join(" ", served(0).clients())).isEqualTo(clients);
        assertThat(OpenAccess.of(group)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            create n --nfs                                           | --client 10.77.0.0/24
            create n --nfs --everyone --write ann                    | state their own user IDs
            create data --smb                                        | add --path data
            create s --smb --path ./.sfo/smb                         | outside .sfo
            create .sfo --smb --accept-exposure                      | outside .sfo
            create s --smb --write %U                                | a name such as ann
            create s --smb --write ann --guest                       | either --guest or named users
            create s --smb --write ann --option force~user=root      | no such option
            create s --smb --write ann --read-only                   | cannot be combined
            create s --smb --write ann; set s --write=               | at least one writer or reader
            create s --smb; set s --read ann                         | named writers
            """)
    void aShareThatWouldNotBeWhatWasAskedForIsRefused(String commands, String error) {
        assertThat(share(commands)).isEqualTo(2);
        assertThat(console.err.toString().replaceAll("\\s+", " ")).contains(error);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            create d --smb --guest; create p --smb --path d --write ann                         | 3
            create p --smb --write ann; create d --smb --path p/ --guest                        | 3
            create p --smb --write ann; create all --smb --path .                               | 3
            create p --smb --write ann; create p --nfs --client 10.0.0.5                        | 3
            create p --smb --write ann --read bob; create q --smb --path p/sub --write bob      | 3
            create p --smb --write ann; create q --smb --path p --write ann; set q --read bob   | 3
            create p --smb; create q --smb --path p; set q --guest                              | 3
            create p --smb; create q --smb --path p; set q --write ann                          | 3
            create l --smb --path luns                                                          | 3
            create v --nfs --path .snapshots/x --everyone                                       | 3
            create p --smb --write ann; create d --smb --path p --guest --accept-exposure       | 0
            create p --smb; create d --smb --path p --guest --accept-exposure; set d --read-only | 0
            create n --nfs --path data --client 10.77.0.0/24; create s --smb --path data --guest; set s --no-guest | 0
            create p --smb; create ro --smb --path p --read-only                                | 0
            create p --smb --write ann; create pp --smb --guest                                 | 0
            """)
    void aChangeThatExposesFilesIsRefused(String commands, int exit) {
        assertThat(share(commands)).as("%s", console.err).isEqualTo(exit);
        assertThat(agent.asked).hasSize(exit == 0 ? 1 : 0);
    }

    @Test
    void aShareOfAnEarlierReleaseKeepsItsClientsAndItsHintsCloseIt() {
        Share export = new Share("n", Share.Protocol.NFS, "tank", "", false, false, List.of(), 1, Map.of());
        Share guests = new Share("s", Share.Protocol.SMB, "tank", "", false, true, List.of(), 2, Map.of());
        store(group.withShares(List.of(export, guests)));
        assertThat(share("set n --durability client; set s --option comment=x")).isZero();
        assertThat(new Permissions(group).served()).allSatisfy(share -> {
            assertThat(share.clients()).isEmpty();
            assertThat(share.directory()).isEqualTo("data");
            assertThat(share.options()).hasSize(1);
        });

        List<Reason> findings = OpenAccess.of(group);
        assertThat(findings).hasSize(3);
        for (Reason finding : findings) {
            assertThat(share(finding.mend()
                            .replaceAll("^run: sfo share set g1|;.*", "")
                            .replaceFirst("^", "set")))
                    .as("%s", console.err)
                    .isZero();
        }

        assertThat(OpenAccess.of(group)).isEmpty();
        assertThat(ExposureRules.of(group)).isEmpty();
    }

    @Test
    void onlyOtherWritersMakeAReadOnlyShareWritable() {
        assertThat(share("create s --smb --write ann; set s --read-only; set s --write ann"))
                .isZero();
        assertThat(served(0).allowsChanges()).isFalse();

        assertThat(share("set s --write bob")).isZero();
        assertThat(served(0).options()).containsEntry("write list", "bob");
    }

    @Test
    void showCountsEveryShareThatReachesTheFiles() {
        assertThat(share("create sales --smb --write @sales --read auditor; create other --smb --guest;"
                        + " create sales --nfs --client 10.0.0.5(ro) --accept-exposure; show sales --smb"))
                .isZero();

        assertThat(console.out.toString().lines().map(line -> line.strip().replaceAll(" +", " ")))
                .containsExactly(
                        "SMB share sales (tank/sales)",
                        "Can write @sales",
                        "Can only read auditor",
                        "From any address",
                        "",
                        "Also through NFS share sales (tank/sales)",
                        "Can write nobody",
                        "Can only read @sales, as stated by a client on 10.0.0.5",
                        "From 10.0.0.5");
    }
}
