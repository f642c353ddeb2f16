package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;

/** The command line accepts what administrators commonly type, and helps with typos. */
@Timeout(20)
class CommandLineInputTest {
    private static final String CREATE_GROUP = "group create g2 --member a --member b --nic a=eth0 --nic b=eth0 -y";

    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole console = FakeConsole.script();

    @ParameterizedTest
    @ValueSource(strings = {"version", "--version", "-V"})
    void printsTheVersion(String command) {
        assertThat(outputWithoutAgent(command)).matches("sfo \\S+\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"version --json", "--version --json"})
    void printsTheVersionAsJson(String command) throws Exception {
        String version = Json.MAPPER
                .readTree(outputWithoutAgent(command))
                .path("version")
                .asText();
        assertThat(outputWithoutAgent("version")).isEqualTo("sfo " + version + "\n");
    }

    @ParameterizedTest
    @CsvSource({
        "help, -h",
        "help failover, failover -h",
        "help failover g1, failover -h",
        "help group create, group create -h",
        "help cdp create, volume create -h",
        "help auto, job -h",
        "help failback, undo -h",
        "help agent, agent -h",
        "help demo, demo -h",
        "help create auto-snap, job create -h"
    })
    void helpShowsTheCommandsPage(String command, String equivalent) {
        assertThat(outputWithoutAgent(command)).contains("Exit codes:").isEqualTo(outputWithoutAgent(equivalent));
    }

    @Test
    void helpLeadsWithADozenCommandsThatExist() {
        String help = outputWithoutAgent("-h");
        List<String> leading = Pattern.compile("(?m)^  sfo ([a-z ]*[a-z])")
                .matcher(help.substring(0, help.indexOf("Status:")))
                .results()
                .map(command -> command.group(1).split(" {2}", 2)[0])
                .toList();

        assertThat(leading)
                .hasSize(12)
                .contains("status", "move", "failover", "share create")
                .allSatisfy(name -> assertThat(outputWithoutAgent(name + " -h")).startsWith("sfo " + name + " "));
    }

    @Test
    void helpListsEveryCommandOnceUnderAHeading() {
        Map<String, String> headings = new HashMap<>();
        Pattern entry = Pattern.compile("(?m)^  (?!sfo )([a-z][a-z-]*)");
        for (String section : outputWithoutAgent("-h").split("\n\n")) {
            String heading = section.lines().findFirst().orElseThrow();
            entry.matcher(section)
                    .results()
                    .forEach(command -> assertThat(headings.put(command.group(1), heading))
                            .as(command.group(1))
                            .isNull());
        }

        assertThat(headings)
                .containsOnlyKeys(CommandRunner.tree(80, command -> {}).getHelp().subcommands().values().stream()
                        .map(help -> help.commandSpec().name())
                        .toList());
        assertThat(headings.values()).allMatch(heading -> heading.matches("[A-Z].*:"));
        assertThat(headings.get("failover")).isEqualTo(headings.get("undo")).isNotEqualTo(headings.get("share"));
    }

    @Test
    void aliasesAreListedAndRunTheSameCommand() {
        assertThat(outputWithoutAgent("help")).contains("undo, failback", "volume, cdp", "job, auto", "--version");
        FakeOperations reference = new FakeOperations();
        console.types(reference, "undo g1");
        console.types(reference, "volume resync tank -y");
        console.types(reference, "job disable g1 nightly");

        run("failback g1");
        run("cdp resync tank -y");
        run("auto disable g1 nightly");

        assertThat(agent.asked).hasSize(3).isEqualTo(reference.asked);
    }

    @ParameterizedTest
    @CsvSource({
        "stauts, sfo status",
        "STATUS, sfo status",
        "stat, sfo status",
        "failovr g1, sfo failover",
        "failbak g1, sfo failback",
        "udno g1, sfo undo",
        "volmue show, sfo volume",
        "volume craete, sfo volume create",
        "group destory g1, sfo group destroy",
        "share lsit, sfo share list",
        "help grup, sfo group",
        "help group shwo, sfo group show",
        "--verison, --version",
        "status --jsno, --json",
        "failover g1 --dryrun, --dry-run",
        "volume create g1/x --szie=1G, --size",
        "share set g1 docs --no-geust, --no-guest",
        "group create g2 --fo1-nci a=eth0, --fo1-nic",
        "job create g1 x --scrub --ta @daily, --at"
    })
    void typoSuggestsTheNearestNameFirst(String command, String nearest) {
        assertThat(console.types(agent, command)).isEqualTo(2);
        assertThat(console.err.toString()).containsPattern("Did you mean: " + nearest + "(\\?| or )");
        assertThat(agent.asked).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"xylophone", "help xylophone", "status --xylophone", "status g1 xylophone"})
    void unrelatedWordGetsNoSuggestion(String command) {
        assertThat(console.types(agent, command)).isEqualTo(2);
        assertThat(console.err.toString()).contains("xylophone").doesNotContain("Did you mean");
    }

    @ParameterizedTest
    @CsvSource({
        "1.5T, 1649267441664",
        "1.5TiB, 1649267441664",
        "1.5 tb, 1649267441664",
        "500GB, 536870912000",
        "2g, 2147483648",
        "2Gi, 2147483648",
        ".5G, 536870912",
        "1.1G, 1180696576",
        "17000001, 17000001",
        "2000000000000B, 2000000000000"
    })
    void parsesVolumeSizes(String size, long bytes) {
        assertThat(console.words(agent, "cdp", "create", "g1/x", "--size", size))
                .isZero();
        assertThat(((Requests.NewVolume) agent.asked.get(0)).bytes()).isEqualTo(bytes);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            8192P                | 64-bit
            9223372036854775808  | 64-bit
            15.9M                | 16M
            20000000.5           | 16M
            1,5T                 | 1.5T
            1.5.1T               | 1.5T
            1e3G                 | 1.5T
            G                    | 1.5T
            """)
    void rejectsInvalidSizes(String size, String hint) {
        assertThat(console.types(agent, "volume create g1/x --size " + size)).isEqualTo(2);
        assertThat(console.err.toString()).contains('"' + size + '"', hint);
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void roundsLunSizesButNotFileSizes() {
        run("target create g1 db --size 1.1G --size 17000001");
        run("job create g1 cold --tier --at @daily --to /archive --larger-than 1.5K");

        assertThat(agent.asked.get(0))
                .isInstanceOfSatisfying(
                        Requests.NewTarget.class,
                        target -> assertThat(target.luns())
                                .extracting(Requests.NewLun::bytes)
                                .containsExactly(1126L << 20, 16_999_936L));
        assertThat(((Requests.NewService) agent.asked.get(1))
                        .service()
                        .selection()
                        .bytes())
                .isEqualTo(1536);
    }

    @Test
    void storesDottedMasksOfAddressesAndRoutesAsPrefixes() {
        run(CREATE_GROUP + " --address 10.77.0.101/255.255.255.0 --route 10.9.0.0/255.255.0.0=10.77.0.1");

        assertThat(createdInterface().addresses()).hasToString("[10.77.0.101/24]");
        assertThat(createdInterface().routes().get(0).to()).hasToString("10.9.0.0/16");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "share create g1 x --nfs",
                "share set g1 docs",
                "target create g1 x --size 1G",
                "target set g1 vm"
            })
    void storesDottedMasksOfClientsAsPrefixes(String command) {
        run(command + " --client 10.0.0.0/255.255.254.0 --client fd77::/64 --client 10.1.0.7");

        assertThat(agent.asked).singleElement().asString().contains("[10.0.0.0/23, fd77::/64, 10.1.0.7]");
    }

    @ParameterizedTest
    @ValueSource(strings = {CREATE_GROUP + " --address", "share set g1 docs --client", "target set g1 vm --client"})
    void rejectsANonContiguousMask(String command) {
        assertThat(console.types(agent, command + " 10.77.0.101/255.0.255.0")).isEqualTo(2);
        assertThat(console.err.toString()).contains("255.0.255.0\"", "255.255.255.0");
        assertThat(agent.asked).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.77.0.101 255.255.254.0                 | [10.77.0.101/23]
            10.77.0.101/255.255.254.0                 | [10.77.0.101/23]
            10.77.0.101 /23                           | [10.77.0.101/23]
            10.77.0.101 23, 10.78.0.5 255.255.255.0   | [10.77.0.101/23, 10.78.0.5/24]
            10.77.0.101/23 10.78.0.5/24               | [10.77.0.101/23, 10.78.0.5/24]
            """)
    void wizardAcceptsAnAddressFollowedByItsMask(String answer, String addresses) {
        FakeConsole person = FakeConsole.person(answer);

        assertThat(person.types(agent, CREATE_GROUP)).as(person.err::toString).isZero();
        assertThat(createdInterface().addresses()).hasToString(addresses);
    }

    @Test
    void acceptsHostNamesAsApplianceNames() {
        List<String> hosts = List.of("NAS01", "nas2.example.com");
        agent.appliances = hosts;

        int exit = console.types(
                agent,
                "group create g2 --member NAS01 --member nas2.example.com --home nas2.example.com --nic NAS01=eth0"
                        + " --nic nas2.example.com=eth0 --address 10.77.0.101/24 -y");

        assertThat(exit).as(console.err::toString).isZero();
        GroupDefinition group = (GroupDefinition) agent.asked.get(0);
        assertThat(group.members()).isEqualTo(hosts);
        assertThat(group.home()).isEqualTo("nas2.example.com");
    }

    private void run(String command) {
        assertThat(console.types(agent, command)).as(console.err::toString).isZero();
    }

    private FailoverInterface createdInterface() {
        return ((GroupDefinition) agent.asked.get(0)).interfaces().get(0);
    }

    private static String outputWithoutAgent(String command) {
        FakeConsole output = FakeConsole.script();
        int exit = CommandRunner.run(
                List.of(command.split(" ", -1)),
                output,
                () -> {
                    throw new IllegalStateException("the agent is starting");
                },
                0,
                "root");
        assertThat(exit).as(output.err::toString).isZero();
        return output.out.toString();
    }

    @Test
    void statusAsJsonListsTheNewestConfigBackup() throws Exception {
        FakeConsole console = FakeConsole.script();
        assertThat(console.words(new FakeOperations(), "status", "--json")).isZero();
        assertThat(Json.MAPPER
                        .readTree(console.out.toString())
                        .at("/groups/0/backups")
                        .findValuesAsText("sequence"))
                .containsExactly("17");
    }
}
