package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;
import sfo.agent.rules.member.core.Answers;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutomaticMac;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Plan;
import sfo.testing.Make;

@Timeout(20)
class CommandRunnerTest {
    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();

    @Test
    void failoverPassesOnEveryOption() {
        int exit = script.words(
                agent,
                "failover",
                "g1",
                "--from",
                "a",
                "-m",
                "02-77-00-00-01-AA",
                "--plan",
                "3f9a0c12d4e5",
                "--reason",
                "power supply of a",
                "--override",
                "pulled its plug myself",
                "--accept-loss",
                "--dry-run");

        assertThat(exit).isZero();
        assertThat(agent.asked)
                .containsExactly(new Requests.Failover(
                        "g1",
                        Optional.of("a"),
                        Optional.of(new Mac("02:77:00:00:01:aa")),
                        Optional.of("3f9a0c12d4e5"),
                        Optional.of("pulled its plug myself"),
                        true,
                        true));
        assertThat(agent.operators).containsExactly(new Requests.Operator(0, "root", "power supply of a"));
        assertThat(script.out.toString()).startsWith("Done. (").contains(" in total)");
        assertThat(script.detach).contains("sfo status g1").contains("sfo history g1");
    }

    @Test
    void doesNotExpandAnAtSignInAReason() {
        assertThat(script.words(agent, "failover", "g1", "--reason", "@/etc/hostname"))
                .isZero();
        assertThat(agent.operators).containsExactly(new Requests.Operator(0, "root", "@/etc/hostname"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            failover g1 -m ff:ff:ff:ff:ff:ff        | "ff:ff:ff:ff:ff:ff"     | unicast
            failover g1 -m 00:00:00:00:00:00        | "00:00:00:00:00:00"     | non-zero
            failover g1 -m 02:77                    | "02:77"                 | six octets
            failover g1 -m none                     | "none"                  | sfo group set g1 -m none
            failover g1 -m                          | -m                      | expected a MAC
            failover g1 --plan xyz                  | "xyz"                   | twelve hex digits
            failover G/1                            | "G/1"                   | 1 to 32 lower-case
            failover g1 --all                       | --all                   | expected one of them
            failover g1 --from A!                   | "A!"                    | a host name
            failover                                | GROUP is missing        | g1
            failover g9 -m auto                     | "g9"                    | one of g1
            undo                                    | GROUP is missing        | g1
            group destroy g9                        | "g9"                    | one of g1
            group destroy g1                        | group g1                | -y
            group set g1                            | nothing to change       | -m MAC
            group set g1 -m auto --slot fo7         | "fo7"                   | one of fo0
            group set g1 --lease soon               | "soon"                  | a number of seconds
            group set g1 --lease 1                  | "1"                     | 2 to 120
            group set g1 --witness x                | "x"                     | one of b, a
            group set g1 --witness a                | "a"                     | members already vote
            group set g1 --no-witness w             | "w"                     | has none
            group set g1 --lease 5 -m auto          | --lease                 | one change at a time
            group set g1 --lease 5                  | a lease of 5 s          | -y
            status g9                               | "g9"                    | one of g1
            share create g1 a/b --smb --volume tank | "a/b"                   | an SMB share name
            share create g1 x --smb --volume tonk   | "tonk"                  | one of tank
            share create g1 x --volume tank         | protocol                | --smb or --nfs
            share create g1 x --smb --path ../etc   | "../etc"                | below the volume's root
            share create g1 x --smb --client 10.0.0 | "10.0.0"                | literal IPv4
            share create g1 x --smb --client 10.0.0.0/40 | "10.0.0.0/40"      | prefix length from 1 to 32
            share set g1 docs                       | nothing to change       | --read-only
            share set g1 dogs --read-only           | "dogs"                  | one of docs
            share destroy g1 docs                   | share docs              | -y
            share import g1 nowhere                 | nowhere"                | an existing file
            share import g1 pom.xml                 | pom.xml"                | exports (/PATH CLIENT
            share import g1 pom.xml --root tank     | "tank"                  | /OLD=VOLUME or /OLD=VOLUME:FOLDER
            share import g1 pom.xml --root /=tonk   | "tonk"                  | one of tank
            share import g1 pom.xml --volume tonk   | "tonk"                  | one of tank
            share import g9 pom.xml                 | "g9"                    | one of g1
            target create g1 VM --size 1G           | "VM"                    | 1 to 32 lower-case
            target create g1 x --size 1M            | "1M"                    | at least 16M
            target create g1 x                      | --size                  | 100G
            target create g1 x --size 1G --volume y | "y"                     | one of tank
            target create g1 x --size 1G --iqn disk | "disk"                  | iqn.YEAR-MONTH.DOMAIN
            target create g1 x --size 1G --iqn iqn.2024-13.a:b | "iqn.2024-13.a:b" | iqn.YEAR-MONTH.DOMAIN
            target create g1 x --size 1G --initiator me | "me"                | an iSCSI initiator name
            target create g1 x --size 1G --client 10.0.0 | "10.0.0"           | literal IPv4
            target create g1 x --size 1G --client 10.0.0.1 --initiator iqn.1998-01.com.vmware | --initiator | --client
            target create g9 x --size 1G            | "g9"                    | one of g1
            target set g1 vm                        | nothing to change       | --add
            target set g1 wm --add 1G               | "wm"                    | one of vm
            target set g1 vm --everyone --client 10.0.0.1 | --client          | --everyone
            target set g1 vm --remove 1             | LUN 1                   | -y
            target destroy g1 wm                    | "wm"                    | one of vm
            target destroy g1 vm                    | target vm               | -y
            domain join g1 corp --dns 10.0.0.1 --password /p | "corp"         | corp.example.com
            domain join g1 corp.test --password /p  | name servers            | --dns
            domain join g1 corp.test --dns dc1 --password /p | "dc1"          | literal
            domain join g1 corp.test --dns 10.0.0.1 --password secret | "…"   | absolute path
            domain join g1 corp.test --dns 10.0.0.1 --password /p --user a%b | "a%…" | without a password
            domain leave g1                         | group g1                | -y
            group set g1 --kernel smb               | "smb"                   | nfs or iscsi
            group set g1 --kernel iscsi             | does not serve yet      | vm
            job create g1 x --sync --at @daily --to zfs://v/b/c | "tank"     | sfo volume create --fs zfs
            job create g1 x --at @daily            | exactly one             | --snap, --scrub, --sync and --tier
            job create g1 x --sync --tier --at @daily | exactly one          | --sync and --tier
            job create g1 x --snap --at @daily     | "0"                     | --keep or --keep-days
            job create g1 x --sync --at @daily     | ""                      | /DIRECTORY, HOST:/DIRECTORY
            job create g1 x --sync --at @daily --to -e | "-e"                | /DIRECTORY
            job create g1 x --sync --at @daily --to vault:x | "vault:x"      | rsync://HOST/MODULE
            job create g1 x --sync --at @daily --to /a/../b | "/a/../b"      | without '..'
            job create g1 x --sync --at noon --to /backup | "noon"           | a cron expression of five fields
            job create g1 x --sync --at @daily --zone Mars --to /b | "Mars"  | Europe/Berlin
            job create g1 x --sync --at @daily --to /b --path ../c | "../c"  | below the volume's root
            job create g1 x --sync --at @daily --to /b --keep 3 | retention  | for a --snap job
            job create g1 x --sync --at @daily --to /b --older-than 3 | selection | for a --tier job
            job create g1 x --tier --at @daily --to /b --delete --older-than 3 | "TIER" | SYNC
            job create g1 x --tier --at @daily --to /b | selection           | --older-than
            job create g1 x --tier --at @daily --to /b --larger-than big | "big" | a size such as 500K
            job create g1 x --sync --to /b         | --at                    | Missing required
            job create g1 x --sync --at @daily --to /b --volume y | "y"      | one of tank
            job create g9 x --sync --at @daily --to /b | "g9"                | one of g1
            job list g9                            | "g9"                    | one of g1
            job show nightlies                     | "nightlies"             | g1 nightly
            job run g2 nightly                     | "g2 nightly"            | g1 nightly
            job destroy nightly                    | job nightly    | -y
            volume create g1/tank --size 1G            | "g1/tank"               | group g1
            volume create tank2 --size 1G              | "tank2"                 | GROUP/VOLUME
            volume create g1/x --size 1M               | "1M"                    | at least 16M
            volume create g1/x --size 9999999999P      | "9999999999P"           | 64-bit
            volume create g1/x --size 1G --fs ntfs     | "ntfs"                  | ext4, xfs, btrfs, zfs
            volume create g1/x --size 1G --backing c=/dev/sdb | "c=/dev/sdb"     | one of a, b
            volume create g1/x --btrfs /srv            | "/srv"                  | /srv/pool/home
            volume create g1/x --btrfs /srv/x --size 1G | "1G"                   | --btrfs
            volume create g1/x --iscsi t9,iqn.2026-01.x:y --size 1G | "t9,iqn.2026-01.x:y" | 10.78.0.9,iqn.
            volume create g1/x --iscsi 10.0.0.9,iqn.2026-01.x:y,200 --size 1G | "10.0.0.9,iqn.2026-01.x:y,200" | 199
            volume create g1/x --shared /dev/disk/x --iscsi 10.0.0.9,iqn.2026-01.x:y --size 1G | "/dev/disk/x" | exclude each other
            volume create g1/x --btrfs /srv/x --fs zfs | "/srv/x"                | --fs zfs
            volume create g1/x --zfs tank              | "tank"                  | tank/home
            volume create g1/x --zfs /tank/x           | "/tank/x"               | tank/home
            volume create g1/x --zfs tank/../x         | "tank/../x"             | tank/home
            volume create g1/x --zfs tank/x@y          | "tank/x@y"              | tank/home
            volume create g1/x --zfs tank/x --size 1G  | "1G"                    | --zfs
            volume create g1/x --zfs tank/x --btrfs /srv/x | "tank/x"            | exclude each other
            volume create g1/x                         | --size                  | 100G
            volume create g1/x --drbd r9               | --size                  | 100G
            volume create g1 --drbd web-1              | "g1"                    | pattern with * or ?
            volume create g1 --drbd wep-*              | "wep-*"                 | web-1, web-2
            volume create g1 --drbd web-* --size 1G    | pattern                 | --dry-run
            volume found g9                            | "g9"                    | one of g1
            group set g1 --no-pattern web-*         | "web-*"                 | has none
            group set g1 --no-pattern x -m auto     | --no-pattern            | one change at a time
            volume enable tonk                         | "tonk"                  | g1/tank
            volume show tonk                           | "tonk"                  | g1/tank
            backup show a x1                        | "x1"                    | sfo backup list
            group                                   | expected one of         | create
            """)
    void errorNamesBadValueAndExpectation(String typed, String value, String expected) {
        assertThat(script.types(agent, typed)).isEqualTo(2);
        assertThat(script.err.toString()).contains(value).contains(expected).contains("See: sfo ");
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void suggestsANameForAnUnknownSubcommand() {
        assertThat(script.types(agent, "failovr g1")).isEqualTo(2);
        assertThat(script.err.toString())
                .contains("failovr")
                .contains("Did you mean")
                .contains("sfo failover");
    }

    @ParameterizedTest
    @ValueSource(strings = {"failover g1 --plan x --json", "nonsense --json", "group destroy g1 --json"})
    void printsErrorsAsOneJsonLine(String typed) throws Exception {
        assertThat(script.types(agent, typed)).isEqualTo(2);
        assertThat(script.err.toString()).isEmpty();
        assertThat(script.out.toString().strip()).doesNotContain("\n");
        assertThat(Json.MAPPER.readTree(script.out.toString()).path("exit").asText())
                .isEqualTo("USAGE");
    }

    @Test
    void statusAsJsonMatchesStatusView() {
        assertThat(script.types(agent, "status --json")).isZero();
        Views.StatusView read = Json.read(script.out.toString(), Views.StatusView.class);
        assertThat(read.groups()).isEqualTo(agent.groups);
    }

    @Test
    void doesNotReportABusyAgentAsADefect() {
        agent.outcome = CompletableFuture.failedFuture(
                new IllegalStateException("group g1 does not answer", new TimeoutException()));
        assertThat(script.types(agent, "undo g1")).isEqualTo(7);
        assertThat(script.err.toString())
                .contains("timed out")
                .contains("sfo status")
                .doesNotContain("internal error");
    }

    @Test
    void refusalShowsEvidenceAndRemedies() {
        agent.outcome = CompletableFuture.completedFuture(Answer.refused(
                        "Refused, nothing touched: a lives.",
                        List.of(new Reason(
                                "PEER-ALIVE", Reason.Weight.BLOCKS, "a answered hello", "sfo move g1 --to b")))
                .with(new Views.DossierView(
                        "a", "ALIVE", List.of(new Views.EvidenceView("hello", "ALIVE", "answered in 2 ms")))));

        assertThat(script.types(agent, "failover g1")).isEqualTo(3);
        assertThat(script.out.toString())
                .contains("Liveness report for a: ALIVE")
                .contains("answered in 2 ms");
        assertThat(script.err.toString())
                .contains("Refused, nothing touched: a lives. (")
                .contains("PEER-ALIVE")
                .contains("a answered hello")
                .contains("hint: sfo move g1 --to b");
    }

    @Test
    void failoverOfAllGroupsExitsWithTheWorstResult() {
        agent.groups.add(FakeOperations.view(FakeOperations.group("g2"), "c"));
        agent.groups.add(FakeOperations.view(FakeOperations.group("g3"), "a"));
        agent.outcome = CompletableFuture.completedFuture(Answer.of(ExitCode.ROLLED_BACK, "Rolled back."));

        assertThat(script.types(agent, "failover --all --from a")).isEqualTo(4);
        assertThat(agent.asked)
                .extracting(asked -> ((Requests.Failover) asked).group())
                .containsExactly("g1", "g3");
        assertThat(script.err.toString()).contains("g1: Rolled back.").contains("g3: Rolled back.");
    }

    @Test
    void macAutoIsTheOneDerivedForTheGroup() {
        script.types(agent, "group set g1 -m auto -y");
        assertThat(agent.asked)
                .containsExactly(List.of(
                        "g1",
                        "fo0",
                        new MacChoice(
                                MacChoice.Kind.AUTOMATIC,
                                Optional.of(AutomaticMac.of("g1", "fo0", List.of("a", "b"))))));
    }

    @Test
    void changesLeaseAndWitnessesInOneCommand() {
        agent.onlyVote = List.of("w");
        assertThat(script.types(agent, "group set g1 --lease off --witness w --witness w -y"))
                .as(script.err::toString)
                .isZero();
        assertThat(agent.asked)
                .containsExactly(new Requests.TermsChange(
                        "g1",
                        Optional.of(Optional.empty()),
                        List.of("w"),
                        List.of(),
                        Optional.empty(),
                        Optional.empty()));
        FakeConsole person = FakeConsole.person("yes");
        assertThat(person.types(agent, "group set g1 --lease 10 --witness w")).isZero();
        assertThat(person.questions).singleElement().asString().contains("g1", "10 s", "witnesses w");
    }

    @Test
    void addsRemovesAndReplacesMembers() {
        script.types(agent, "group add g1 b --nic eth2,spare -y");
        script.types(agent, "group remove g1 a -y");
        script.types(agent, "group replace g1 a b --fo1-nic eth3 --backing tank=/dev/vg0/t --override gone -y");
        Optional<String> none = Optional.empty();
        assertThat(agent.asked)
                .containsExactly(
                        new Requests.MembersChange(
                                "g1",
                                none,
                                Optional.of("b"),
                                Map.of("fo0", new Nic("eth2", Nic.Use.SPARE)),
                                Map.of(),
                                none),
                        new Requests.MembersChange("g1", Optional.of("a"), none, Map.of(), Map.of(), none),
                        new Requests.MembersChange(
                                "g1",
                                Optional.of("a"),
                                Optional.of("b"),
                                Map.of("fo1", new Nic("eth3", Nic.Use.SHARED)),
                                Map.of("tank", "/dev/vg0/t"),
                                Optional.of("gone")));
        assertThat(script.types(agent, "group add g1 z -y")).isEqualTo(2);
        assertThat(script.types(agent, "group replace g1 a b --backing tank -y"))
                .isEqualTo(2);
        assertThat(script.words(agent, "group", "remove", "g1", "a", "--override", " ", "-y"))
                .isEqualTo(2);
        assertThat(script.err.toString())
                .contains("member \"z\": expected one of b, a", "backing \"tank\": expected VOLUME=/absolute/path")
                .contains("--override \" \"");
        assertThat(agent.asked).hasSize(3);
    }

    @Test
    void promptsForMissingArgumentsOnATerminal() {
        FakeConsole person = FakeConsole.person("g7", "", "02:77:00:00:01:02");
        assertThat(person.types(agent, "failover -m")).isZero();
        assertThat(person.questions)
                .containsExactly("group [g1]: ", "group [g1]: ", "failover MAC (auto, or six octets) [auto]: ");
        assertThat(person.err.toString()).contains("\"g7\": expected one of g1");
        assertThat(((Requests.Failover) agent.asked.get(1)).mac()).contains(new Mac("02:77:00:00:01:02"));
    }

    @Test
    void failoverAsksUnlessAFenceDeviceProvesThatThePeerIsOff() {
        planFailover(Optional.empty());
        FakeConsole person = FakeConsole.person("n");
        assertThat(person.types(agent, "failover g1")).isEqualTo(3);
        assertThat(person.questions).singleElement().asString().contains("cannot prove that a is off");
        assertThat(agent.asked).noneMatch(Requests.Failover.class::isInstance);

        assertThat(FakeConsole.person("y").types(agent, "failover g1")).isZero();
        assertThat(FakeConsole.person().types(agent, "failover g1 -y")).isZero();
        assertThat(script.types(agent, "failover g1")).isZero();
        planFailover(Optional.of("fence_ipmilan"));
        assertThat(FakeConsole.person().types(agent, "failover g1")).isZero();
        assertThat(agent.asked).filteredOn(Requests.Failover.class::isInstance).hasSize(4);
    }

    private void planFailover(Optional<String> fence) {
        agent.outcome = CompletableFuture.completedFuture(Answers.plan(new Plan("g1", "b", "a", List.of()), fence));
    }

    @Test
    void overrideRequiresConfirmation() {
        assertThat(FakeConsole.person("n").words(agent, "failover", "g1", "--override", "it is off"))
                .isEqualTo(3);
        assertThat(agent.asked).isEmpty();
        assertThat(FakeConsole.person("yes").words(agent, "failover", "g1", "--override", "it is off"))
                .isZero();
        assertThat(agent.asked).hasSize(1);
    }

    @Test
    void aSubvolumeIsAsynchronousAndHasNoSize() {
        script.types(agent, "volume create g1/home --btrfs /srv/pool/home");
        assertThat(agent.asked)
                .containsExactly(new Requests.NewVolume(
                        "g1",
                        "home",
                        0,
                        Volume.FileSystem.BTRFS,
                        Volume.Mode.ASYNCHRONOUS,
                        Volume.LinkLoss.SOLO,
                        Map.of("a", "btrfs:/srv/pool/home", "b", "btrfs:/srv/pool/home")));
    }

    @Test
    void patternAddsAllMatchingStorage() {
        assertThat(script.types(agent, "volume create g1 --drbd web-* --fs xfs --dry-run"))
                .isZero();
        assertThat(((Requests.NewVolumes) agent.asked.remove(0)).dryRun()).isTrue();
        assertThat(script.out.toString()).contains("2 volumes", "sfo volume create g1/web-2");
        assertThat(script.types(agent, "volume create g1 --drbd web-* --fs xfs"))
                .isZero();
        Requests.NewVolumes asked = (Requests.NewVolumes) agent.asked.get(0);
        assertThat(asked.pattern()).contains("drbd:web-*");
        assertThat(asked.volumes())
                .extracting(Requests.NewVolume::name, Requests.NewVolume::bytes)
                .containsExactly(tuple("web-1", 10L << 30), tuple("web-2", 20L << 30));
        assertThat(asked.volumes().get(0))
                .isEqualTo(new Requests.NewVolume(
                        "g1",
                        "web-1",
                        10L << 30,
                        Volume.FileSystem.XFS,
                        Volume.Mode.SYNCHRONOUS,
                        Volume.LinkLoss.SOLO,
                        Map.of("a", "drbd:web-1", "b", "drbd:web-1")));
        agent.resources = List.of(new Views.FoundView("drbd:web-9", 0, "", "down", "it is not up", false));
        assertThat(script.types(agent, "volume create g1 --drbd web-*")).isEqualTo(3);
        assertThat(script.err.toString()).contains("drbd:web-9: it is not up");
        assertThat(agent.asked).hasSize(1);
    }

    @Test
    void usesTheDrbdResourceSizeAndForgetsAPattern() {
        script.types(agent, "volume create g1/db --drbd web-2");
        assertThat(((Requests.NewVolume) agent.asked.get(0)).bytes()).isEqualTo(20L << 30);
        agent.groups.set(0, FakeOperations.view(FakeOperations.G1.withPatterns(List.of("drbd:web-*")), "a"));
        assertThat(script.types(agent, "group set g1 --no-pattern drbd:web-*")).isZero();
        assertThat(agent.asked).hasSize(2).contains("forget drbd:web-* of g1");
    }

    @Test
    void listsDiscoveredStorageWithCommandsAndScanErrors() {
        assertThat(script.types(agent, "volume found")).isZero();
        assertThat(script.out.toString()).isEqualTo("""
                FOUND       SIZE  FS  STATE                VOLUME
                drbd:web-1  10G   -   Secondary, UpToDate  not added
                drbd:web-2  20G   -   Secondary, UpToDate  not added
                could not be listed: zpool: zpool list does not answer

                To add to the group, run:
                  sfo volume create g1/web-1 --drbd web-1
                  sfo volume create g1/web-2 --drbd web-2
                """);
        agent.groups.clear();
        assertThat(script.types(agent, "volume found")).isZero();
        assertThat(script.out.toString()).contains("  sfo volume create GROUP/web-1 --drbd web-1\n");
    }

    @Test
    void convertsALunToItsUdevPath() {
        script.types(agent, "volume create g1/x --size 1G --iscsi 10.78.0.9,iqn.2026-01.test:vm");
        script.types(agent, "volume create g1/y --size 1G --iscsi 10.78.0.9:3261,iqn.2026-01.test:vm,12");
        assertThat(agent.asked)
                .extracting(asked -> ((Requests.NewVolume) asked).backing().get("b"))
                .containsExactly(
                        "shared:/dev/disk/by-path/ip-10.78.0.9:3260-iscsi-iqn.2026-01.test:vm-lun-0",
                        "shared:/dev/disk/by-path/ip-10.78.0.9:3261-iscsi-iqn.2026-01.test:vm-lun-12");
    }

    @Test
    void aDatasetIsAsynchronousAndHasNoSize() {
        script.types(agent, "volume create g1/home --zfs tank/vm/home");
        assertThat(agent.asked)
                .containsExactly(new Requests.NewVolume(
                        "g1",
                        "home",
                        0,
                        Volume.FileSystem.ZFS,
                        Volume.Mode.ASYNCHRONOUS,
                        Volume.LinkLoss.SOLO,
                        Map.of("a", "zfs:tank/vm/home", "b", "zfs:tank/vm/home")));
    }

    @Test
    void shareAndVolumeRequestsCarryWhatWasTyped() {
        script.types(agent, "share create g1 build --nfs --path build --client 10.77.0.0/24 --read-only");
        script.types(agent, "share set g1 docs --no-guest --everyone");
        script.types(
                agent,
                "volume create g1/new --size 2T --fs xfs --mode async --on-link-loss block --backing b=/dev/sdc");
        script.types(agent, "volume resync tank -y");

        assertThat(agent.asked)
                .containsExactly(
                        new Requests.NewShares(
                                "g1",
                                List.of(new Requests.NewShare(
                                        "build",
                                        Share.Protocol.NFS,
                                        "tank",
                                        "build",
                                        true,
                                        false,
                                        List.of("10.77.0.0/24"),
                                        Map.of("PrivilegedPort", "true"))),
                                false),
                        new Requests.ShareChange(
                                "g1",
                                "docs",
                                Share.Protocol.SMB,
                                Optional.empty(),
                                Optional.of(false),
                                Optional.of(List.of()),
                                Map.of("audience", "everyone")),
                        new Requests.NewVolume(
                                "g1",
                                "new",
                                2L << 40,
                                Volume.FileSystem.XFS,
                                Volume.Mode.ASYNCHRONOUS,
                                Volume.LinkLoss.BLOCK,
                                Map.of("b", "/dev/sdc")),
                        "RESYNC g1/tank");
    }

    @Test
    void importsAllSharesInOneRequest() throws Exception {
        String typed = "share import g1 " + OLD + "exports " + OLD + "ganesha.conf --root /srv=tank";
        assertThat(script.types(agent, typed + " --dry-run")).isZero();
        assertThat(agent.asked).isEmpty();
        assertThat(script.out.toString())
                .containsPattern("/srv/projects\\s+projects +nfs +tank +projects +read-write\\s+10.0.0.0/24")
                .contains("Not imported", "/home", "--root /=VOLUME", "async; crossmnt")
                .contains("would be imported");

        FakeConsole json = FakeConsole.script();
        assertThat(json.types(agent, typed + " -y --json")).isZero();
        Requests.NewShares asked = (Requests.NewShares) agent.asked.get(0);
        assertThat(agent.asked).hasSize(1);
        assertThat(asked.shares())
                .contains(new Requests.NewShare(
                        "projects",
                        Share.Protocol.NFS,
                        "tank",
                        "projects",
                        false,
                        false,
                        List.of("10.0.0.0/24", "10.1.0.7"),
                        Map.of(
                                "PrivilegedPort",
                                "true",
                                "Anonymous_Uid",
                                "65534",
                                "Anonymous_Gid",
                                "65534",
                                "Mount_Path",
                                "/srv/projects")));
        JsonNode body = Json.MAPPER.readTree(json.out.toString()).path("body");
        assertThat(body.path("shares")).hasSameSizeAs(asked.shares());
        assertThat(body.path("skipped").findValuesAsText("what")).contains("/home");
    }

    @Test
    void refusesAnImportWithoutUsableShares() {
        assertThat(script.types(agent, "share import g1 " + OLD + "exports -y")).isEqualTo(3);
        assertThat(script.out.toString()).contains("/srv/projects", "--root /srv=VOLUME");
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void targetRequestsCarryWhatWasTyped() {
        script.types(
                agent,
                "target create g1 db --size 1G --size 2G --iqn iqn.2024-07.internal.example:db"
                        + " --initiator iqn.1993-08.org.debian:01:ab12");
        script.types(agent, "target set g1 vm --add 3G --remove 1 --every-initiator --client 10.77.0.0/24 -y");
        script.types(agent, "target destroy g1 vm -y");

        assertThat(agent.asked)
                .containsExactly(
                        new Requests.NewTarget(
                                "g1",
                                "db",
                                Optional.of("iqn.2024-07.internal.example:db"),
                                List.of(new Requests.NewLun("tank", 1L << 30), new Requests.NewLun("tank", 2L << 30)),
                                List.of("iqn.1993-08.org.debian:01:ab12"),
                                List.of(),
                                Optional.empty(),
                                false),
                        new Requests.TargetChange(
                                "g1",
                                "vm",
                                Optional.of(List.of()),
                                Optional.of(List.of("10.77.0.0/24")),
                                List.of(new Requests.NewLun("tank", 3L << 30)),
                                List.of(1)),
                        "destroy target g1/vm");
    }

    @Test
    void aChapSecretIsNamedByItsFile() {
        script.types(agent, "target create g1 db --size 1G --chap-user db-1 --chap-secret /root/db-1");
        script.types(agent, "target set g1 vm --chap-user vm-2 --chap-secret /root/vm-2");
        script.types(agent, "target set g1 vm --no-chap");
        Requests.NewTarget made = (Requests.NewTarget) agent.asked.get(0);
        assertThat(made.chap()).contains(new Requests.Chap("db-1", "/root/db-1"));
        assertThat(((Requests.TargetChange) agent.asked.get(1)).chap())
                .contains(Optional.of(new Requests.Chap("vm-2", "/root/vm-2")));
        assertThat(((Requests.TargetChange) agent.asked.get(2)).chap()).contains(Optional.empty());

        assertThat(script.types(agent, "target set g1 vm --chap-user vm-2")).isEqualTo(2);
        assertThat(script.types(agent, "target set g1 vm --chap-user vm-2 --chap-secret secret"))
                .isEqualTo(2);
        assertThat(script.types(agent, "target set g1 vm --chap-user a,b --chap-secret /root/x"))
                .isEqualTo(2);
        assertThat(script.types(agent, "target set g1 vm --no-chap --chap-user b --chap-secret /root/x"))
                .isEqualTo(2);
        assertThat(agent.asked).hasSize(3);
    }

    @Test
    void listsTargetsWithTheirLuns() throws Exception {
        assertThat(script.types(agent, "target list g1")).isZero();
        assertThat(script.out.toString()).contains("vm", "10G", "tank/luns/vm-1");
        FakeConsole json = FakeConsole.script();
        json.types(agent, "target list --json");
        JsonNode vm = Json.MAPPER.readTree(json.out.toString()).path("g1").path(0);
        assertThat(vm.path("iqn").asText()).isEqualTo("iqn.2024-07.internal.simple-failover:g1:vm");
        assertThat(vm.path("luns").path(0).path("serial").asText()).isEqualTo("5f0c3b2a19d84e77");
    }

    @Test
    void autoServiceRequestsCarryWhatWasTyped() {
        script.words(
                agent,
                "auto",
                "create",
                "g1",
                "offsite",
                "--sync",
                "--at",
                "30 1 * * *",
                "--zone",
                "Europe/Berlin",
                "--to",
                "backup@vault:/srv/tank/",
                "--path",
                "data",
                "--delete");
        script.types(
                agent,
                "job create g1 cold --tier --at @weekly --zone UTC --to /archive --older-than 180 --larger-than 10M"
                        + " --pattern *.iso");
        script.types(agent, "job disable nightly");
        script.types(agent, "job enable g1 nightly");
        script.types(agent, "job run nightly");
        script.types(agent, "job destroy g1 nightly -y");
        assertThat(script.err.toString()).isEmpty();
        AutoService offsite = new AutoService(
                "offsite",
                AutoService.Kind.SYNC,
                "tank",
                "30 1 * * *",
                "Europe/Berlin",
                AutoService.Retention.NONE,
                "data",
                "backup@vault:/srv/tank/",
                true,
                AutoService.Selection.NONE,
                true,
                FakeOperations.NOW,
                Optional.of(30),
                Optional.empty());
        AutoService cold = Make.autoService(
                "cold",
                AutoService.Kind.TIER,
                "tank",
                "@weekly",
                "UTC",
                AutoService.Retention.NONE,
                "",
                "/archive",
                false,
                new AutoService.Selection("*.iso", 180, 10L << 20),
                true,
                FakeOperations.NOW);
        assertThat(agent.asked)
                .containsExactly(
                        new Requests.NewService("g1", offsite, false),
                        new Requests.NewService("g1", cold, false),
                        "DISABLE service g1/nightly",
                        "ENABLE service g1/nightly",
                        "run service g1/nightly",
                        "DESTROY service g1/nightly");
    }

    @Test
    void autoServicesAreShownWithTheirLastRuns() throws Exception {
        assertThat(script.types(agent, "job list g1")).isZero();
        assertThat(script.out.toString())
                .containsPattern("g1 +nightly +snap +tank +waiting +2026-11-22T13:00:00Z +failed on a 2h 0m\\s+ago")
                .containsPattern("no\\s+space\\s+left");
        FakeConsole none = FakeConsole.script();
        none.types(agent, "show auto-tier");
        assertThat(none.out.toString()).contains("sfo job create").doesNotContain("nightly");
        FakeConsole one = FakeConsole.script();
        one.types(agent, "job show nightly");
        assertThat(one.out.toString())
                .contains("0 3 * * * Europe/Berlin", "at most 14, none older than 30 days", "failed on a", "1.00 s");
        FakeConsole json = FakeConsole.script();
        json.types(agent, "job show nightly --json");
        JsonNode view = Json.MAPPER.readTree(json.out.toString());
        assertThat(view.path("state").asText()).isEqualTo("WAITING");
        assertThat(view.path("service").path("retention").path("count").asInt()).isEqualTo(14);
    }

    @Test
    void backupDiffNamesWhatChanged() throws Exception {
        assertThat(script.types(agent, "backup diff a 16 17 --json")).isZero();
        JsonNode changes = Json.MAPPER.readTree(script.out.toString());
        assertThat(changes.path("/groups/g1/shares/docs/volume").asText()).isEqualTo("(nothing) -> \"tank\"");
        assertThat(script.types(agent, "backup show a 99")).isEqualTo(2);
    }

    @Test
    void stepsAreRedrawnOnATerminalAndPlainLinesElsewhere() {
        agent.progress.add(new Progress("s", "storage.volume.tank", "volume tank", "running", 0, ""));
        agent.progress.add(new Progress("s", "storage.volume.tank", "volume tank", "done", 212, ""));
        script.types(agent, "failover g1");
        assertThat(script.out.toString()).startsWith("storage   done        212 ms  volume tank\n");

        FakeConsole person = FakeConsole.person();
        person.terminal = true;
        person.types(agent, "failover g1");
        assertThat(person.live).last().isEqualTo("storage   done        212 ms  volume tank\n");
    }

    @Test
    void aJobShowsItsProgressOnlyOnATerminal() {
        agent.progress.add(new Progress("nightly", "job", "Run job nightly", "running", 0, "5 MiB read"));
        assertThat(script.types(agent, "job run g1 nightly")).isZero();
        assertThat(script.out.toString()).doesNotContain("MiB");

        FakeConsole person = FakeConsole.person();
        person.terminal = true;
        person.types(agent, "job run g1 nightly");
        assertThat(person.live).containsExactly("job       running             Run job nightly (5 MiB read)\n", "");
    }

    @Test
    void detachingLeavesTheOperationRunning() {
        CompletableFuture<Answer> open = agent.pending();
        script.gone.complete(null);
        assertThatThrownBy(() -> script.types(agent, "failover g1")).isInstanceOf(Console.Gone.class);
        assertThat(open).isNotDone();
        assertThat(agent.asked).hasSize(1);
    }

    @Test
    void reportsAgentDefectAsInternalError() {
        agent.outcome = CompletableFuture.failedFuture(new NullPointerException("boom"));
        assertThat(script.types(agent, "undo g1")).isEqualTo(5);
        assertThat(script.err.toString())
                .contains("internal error")
                .contains("boom")
                .contains("sfo status");
    }

    @Test
    void reportsThatTheAgentIsNotReady() {
        Session session = new Session(
                script,
                () -> {
                    throw new IllegalStateException("the agent is joining the cluster again: try in a few seconds");
                },
                0,
                "root",
                java.time.Clock.systemUTC());
        assertThat(CommandRunner.run(List.of("status"), session)).isEqualTo(7);
        assertThat(script.err.toString()).contains("try in a few seconds");
    }

    static Stream<String> everyVerb() {
        List<String> paths = new ArrayList<>();
        collect(CommandRunner.tree(80, verb -> {}), "", paths);
        return paths.stream();
    }

    private static void collect(CommandLine line, String path, List<String> paths) {
        paths.add(path);
        line.getSubcommands().values().stream()
                .distinct()
                .forEach(sub -> collect(sub, (path + " " + sub.getCommandName()).strip(), paths));
    }

    /** Configuration files to import. */
    private static final String OLD = "../ops-adapters/src/test/resources/sfo/ops/share/importer/old/";

    /** Valid arguments for each subcommand that exits without being interrupted. */
    private static final Map<String, String> REQUESTS = Map.ofEntries(
            Map.entry("status", "g1"),
            Map.entry("members", ""),
            Map.entry(
                    "group create",
                    "g2 --member a --member b --home a --nic a=eth1 --nic b=eth1 --address 10.77.0.101/24"),
            Map.entry("group show", "g1"),
            Map.entry("group set", "g1 -m auto"),
            Map.entry("group add", "g1 b --nic eth0"),
            Map.entry("group remove", "g1 b"),
            Map.entry("group replace", "g1 a b --backing tank=/dev/vg0/tank"),
            Map.entry("group destroy", "g1"),
            Map.entry("alert set", "--mail-to ops@example.com"),
            Map.entry("dashboard ca", ""),
            Map.entry("dashboard set", "--remote on"),
            Map.entry("check", "g1"),
            Map.entry("plan", "g1"),
            Map.entry("failover", "g1 --override off"),
            Map.entry("undo", "g1"),
            Map.entry("resume", "g1"),
            Map.entry("move", "g1 --to b"),
            Map.entry("adopt", "g1"),
            Map.entry("maintenance", "on a"),
            Map.entry("resolve", "g1"),
            Map.entry("history", "g1"),
            Map.entry("share create", "g1 x --smb --volume tank"),
            Map.entry("share import", "g1 " + OLD + "exports --root /srv=tank"),
            Map.entry("share list", "g1"),
            Map.entry("share set", "g1 docs --read-only"),
            Map.entry("share destroy", "g1 docs"),
            Map.entry("target create", "g1 db --volume tank --size 1G"),
            Map.entry("target list", "g1"),
            Map.entry("target show", "g1 vm"),
            Map.entry("target set", "g1 vm --remove 1"),
            Map.entry("target destroy", "g1 vm"),
            Map.entry("domain join", "g1 corp.test --dns 10.77.0.2 --password /root/admin"),
            Map.entry("user add", "g1 carol --no-password"),
            Map.entry("user set", "g1 alice --group staff"),
            Map.entry("user list", "g1"),
            Map.entry("user remove", "g1 alice"),
            Map.entry("domain leave", "g1"),
            Map.entry("job list", "g1"),
            Map.entry("job show", "g1 nightly"),
            Map.entry("job create", "g1 offsite --sync --volume tank --at @daily --to /backup"),
            Map.entry("job run", "nightly"),
            Map.entry("job enable", "nightly"),
            Map.entry("job disable", "nightly"),
            Map.entry("job destroy", "nightly"),
            Map.entry("volume create", "g1/new --size 1G"),
            Map.entry("volume show", "tank"),
            Map.entry("snapshot list", "g1"),
            Map.entry("snapshot abandon", "tank"),
            Map.entry("snapshot create", "g1/tank monday"),
            Map.entry("snapshot browse", "g1/tank monday"),
            Map.entry("snapshot mount", "g1/tank monday"),
            Map.entry("snapshot unmount", "g1/tank monday"),
            Map.entry("snapshot restore", "g1/tank monday"),
            Map.entry("snapshot destroy", "g1/tank monday"),
            Map.entry("volume found", "g1"),
            Map.entry("volume enable", "tank"),
            Map.entry("volume disable", "tank"),
            Map.entry("volume resync", "tank"),
            Map.entry("volume encrypt", "tank"),
            Map.entry("drill", "g1"),
            Map.entry("service add", "g1 web"),
            Map.entry("service list", ""),
            Map.entry("service remove", "g1 db"),
            Map.entry("alert list", ""),
            Map.entry("alert test", ""),
            Map.entry("clients", "g1"),
            Map.entry("audit", "g1"),
            Map.entry("volume grow", "tank --size +1G"),
            Map.entry("target grow", "g1 vm --lun 1 --size +1G"),
            Map.entry("target resolve", "g1 vm --lun 1 --use restored"),
            Map.entry("share show", "g1 docs"),
            Map.entry("share usage", "g1"),
            Map.entry("share close", "g1 tank/docs/offer.docx"),
            Map.entry("share reopen", "g1"),
            Map.entry("share end-grace", "g1"),
            Map.entry("job adopt", "g1 nightly"),
            Map.entry("job set", "g1 nightly --secrets"),
            Map.entry("volume convert", "tank"),
            Map.entry("volume destroy", "tank"),
            Map.entry("backup now", ""),
            Map.entry("backup list", ""),
            Map.entry("backup show", "a 17"),
            Map.entry("backup diff", "a 16 17"),
            Map.entry("backup verify", ""),
            Map.entry("backup export", "a 17"),
            Map.entry("backup restore", "g1 a 16"),
            Map.entry("checkpoint show", "g1"),
            Map.entry("plugin install", "Xfs"),
            Map.entry("cert show", ""),
            Map.entry("cert renew", ""),
            Map.entry("token create", ""),
            Map.entry("token revoke", ""),
            Map.entry("switch group", "g1 status"),
            Map.entry("plugin remove", "Xfs"),
            Map.entry("export", "g1"),
            Map.entry("plugin list", ""));
    /** The subcommands that ask for confirmation. */
    private static final Set<String> CONFIRMED = Set.of(
            "group create",
            "group set",
            "group add",
            "group remove",
            "group replace",
            "group destroy",
            "failover",
            "backup restore",
            "share import",
            "share destroy",
            "target set",
            "target destroy",
            "user remove",
            "domain leave",
            "plugin install",
            "plugin remove",
            "job destroy",
            "service remove",
            "volume disable",
            "volume resync",
            "volume encrypt",
            "snapshot restore",
            "snapshot abandon",
            "snapshot destroy",
            "volume grow",
            "volume convert",
            "target grow",
            "target resolve",
            "share close",
            "share reopen",
            "share end-grace",
            "job adopt",
            "volume destroy");

    private static final Set<String> LEAD_TO_OTHERS = Set.of(
            "",
            "group",
            "share",
            "user",
            "domain",
            "target",
            "job",
            "service",
            "volume",
            "snapshot",
            "backup",
            "checkpoint",
            "alert",
            "dashboard",
            "plugin",
            "switch",
            "cert",
            "token");

    private void addUnit() {
        agent.groups.set(0, FakeOperations.view(FakeOperations.G1.withUnits(List.of("db.service")), "a"));
    }

    static Stream<String> everyVerbThatEnds() {
        // Left out: watch never exits; apply, restore, target import, support-bundle, user import and user passwd need
        // files and
        // have their own tests; the others in this set need no agent.
        Set<String> apart = Set.of(
                "watch",
                "agent",
                "agent keys",
                "init",
                "join",
                "demo",
                "help",
                "version",
                "apply",
                "restore",
                "target import",
                "support-bundle",
                "user import",
                "user passwd");
        return everyVerb().filter(verb -> !LEAD_TO_OTHERS.contains(verb) && !apart.contains(verb));
    }

    @ParameterizedTest(name = "sfo {0} -y --json")
    @MethodSource("everyVerbThatEnds")
    void everySubcommandPrintsOneJsonLineAndSkipsPromptsWithYes(String verb) throws Exception {
        assertThat(REQUESTS).as("words that make a request of a new verb").containsKey(verb);
        addUnit();
        FakeConsole person = FakeConsole.person();
        assertThat(person.types(agent, (verb + " " + REQUESTS.get(verb)).strip() + " -y --json"))
                .as(person.out.toString() + person.err)
                .isZero();
        assertThat(person.questions).isEmpty();
        // Only group create also prints a summary, on standard error.
        assertThat(person.err.length() == 0).isEqualTo(!verb.equals("group create"));
        assertThat(person.out.toString().strip()).isNotEmpty().doesNotContain("\n");
        assertThat(Json.MAPPER.readTree(person.out.toString()).isContainerNode())
                .isTrue();
    }

    @ParameterizedTest(name = "sfo {0}, and no")
    @MethodSource("everyVerbThatEnds")
    void declinedConfirmationChangesNothing(String verb) {
        addUnit();
        FakeConsole person = FakeConsole.person("no");
        int exit = person.types(agent, (verb + " " + REQUESTS.get(verb)).strip());
        if (CONFIRMED.contains(verb)) {
            assertThat(person.questions).hasSize(1);
            assertThat(exit).isEqualTo(ExitCode.REFUSED.code());
            assertThat(agent.asked).isEmpty();
        } else {
            assertThat(person.questions).isEmpty();
            assertThat(exit).isZero();
        }
    }

    @Test
    void watchRepeatsTheStatusUntilDetached() {
        FakeConsole person = FakeConsole.person();
        person.terminal = true;
        CompletableFuture<Integer> watch = CompletableFuture.supplyAsync(() -> person.types(agent, "watch g1"));
        await().until(() -> !person.live.isEmpty());
        assertThat(person.live.get(0)).containsPattern("Active +a ");
        agent.groups.set(0, FakeOperations.view(FakeOperations.G1, "b"));
        await().until(() -> person.live.size() > 1);
        assertThat(person.live.get(person.live.size() - 1)).containsPattern("Active +b ");
        person.gone.complete(null);
        assertThatThrownBy(watch::join).hasCauseInstanceOf(Console.Gone.class);
    }

    @Test
    void watchPrintsOneJsonLinePerUpdate() {
        FakeConsole pipe = FakeConsole.script();
        CompletableFuture<Integer> watch = CompletableFuture.supplyAsync(() -> pipe.types(agent, "watch --json"));
        await().until(() -> pipe.said.size() >= 2);
        pipe.gone.complete(null);
        assertThatThrownBy(watch::join).hasCauseInstanceOf(Console.Gone.class);
        assertThat(pipe.out.toString().lines())
                .allSatisfy(line -> assertThat(
                                Json.read(line, Views.StatusView.class).groups())
                        .isEqualTo(agent.groups));
    }

    @ParameterizedTest(name = "sfo {0} -h")
    @MethodSource("everyVerb")
    void everySubcommandHasHelp(String verb) {
        assertThat(script.types(agent, (verb + " -h").strip())).isZero();
        assertThat(script.out.toString())
                .contains("Exit codes:")
                .containsPattern("(?m)^ +3 +Refused")
                .startsWith(("sfo " + verb).strip());
        assertThat(script.out.toString().lines())
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(80));
        assertThat(script.out.indexOf("Example") >= 0)
                .as("every other verb has an example")
                .isEqualTo(!LEAD_TO_OTHERS.contains(verb));
    }
}
