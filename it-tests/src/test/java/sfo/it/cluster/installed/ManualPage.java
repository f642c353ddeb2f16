package sfo.it.cluster.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.ops.exec.Exec;

/**
 * A page of the manual, whose commands a scenario runs in order, once each. Only placeholders are replaced, and a
 * password is passed where a person would type it.
 */
public final class ManualPage {
    /** The password of the pages' user ann. */
    public static final String PASSWORD = "secret-8c1f0";

    /** The cifs mount options that log in as that user. */
    public static final String LOGIN = "username=ann,password=" + PASSWORD;

    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(console|hocon)\n(.*?)^```");
    private static final Pattern COMMAND = Pattern.compile("(?m)^([a-z]*)# (.*)");
    private static final Pattern SETTINGS = Pattern.compile("# On (.*), append to (\\S+)\n");
    private static final Pattern TOKEN = Pattern.compile("(?m)^ *sfo join (\\S+)");

    /** @param host the name in the prompt */
    public record Step(String host, String command) {}

    private final String text;
    private final List<Step> remaining = new ArrayList<>();
    private final Queue<String> tokens = new ArrayDeque<>();

    private ManualPage(String text) {
        this.text = text;
        for (MatchResult block : BLOCK.matcher(text).results().toList()) {
            Matcher settings = SETTINGS.matcher(block.group(2));
            if (block.group(1).equals("console")) {
                COMMAND.matcher(block.group(2).replaceAll("\\\\\n *", ""))
                        .results()
                        .forEach(line -> remaining.add(new Step(line.group(1), line.group(2))));
            } else if (settings.lookingAt()) {
                for (String host : settings.group(1).split(" and ", -1)) {
                    remaining.add(new Step(host, "cat >>" + settings.group(2) + " <<'END'\n" + block.group(2) + "END"));
                }
            }
        }
    }

    /** @param path relative to {@code agent/docs} */
    public static ManualPage read(String path) {
        return new ManualPage(
                Unchecked.get(() -> Files.readString(Distribution.CHECKOUT.resolve("agent/docs/" + path))));
    }

    /** The cluster has no off-site host, so a directory that every Debian system has stands in for it. */
    private static ManualPage production() {
        return new ManualPage(read("start/production.md").text.replace("root@vault:/srv/tank", "/var/backups"));
    }

    public static ManualPage productionWithWitness() {
        return production().without("With a file share");
    }

    public static ManualPage productionWithTiebreaker() {
        return production().without("With a witness");
    }

    /** The part from a heading that begins with these words to the next heading. */
    public ManualPage section(String heading) {
        return new ManualPage(find("(?s)\n##+ " + Pattern.quote(heading) + "(.*?)(\n##|$)", text));
    }

    /** The page without a section, which is an alternative to another. */
    public ManualPage without(String heading) {
        return new ManualPage(text.replace(section(heading).text, ""));
    }

    public String text() {
        return text;
    }

    /** The steps that have not run yet. */
    public List<Step> steps() {
        return List.copyOf(remaining);
    }

    /** The remaining steps as one shell script. Use it for a section whose prompts have no host name. */
    public String script() {
        return remaining.stream().map(Step::command).collect(Collectors.joining("\n"));
    }

    /** The packages that the page installs with the product, separated by commas. */
    public String packages() {
        return find("apt install \\S+\\.deb (.*)", text).replace(" ", ", ");
    }

    /**
     * Runs the next steps, up to and including the first step that contains {@code last}. Returns that step's output.
     */
    public String runThrough(String last, Cluster cluster, Shell client) {
        while (!remaining.isEmpty()) {
            installTogether(cluster, client);
            Step step = remaining.remove(0);
            String output = run(step, cluster, client);
            if (TOKEN.matcher(output).find()) {
                tokens.clear();
                TOKEN.matcher(output).results().forEach(token -> tokens.add(token.group(1)));
            }
            if (step.command().contains(last)) {
                return output;
            }
        }
        throw new AssertionError("the page has no further step with: " + last);
    }

    /** Runs the leading {@code apt install} steps in parallel, because they are slow and independent. */
    private void installTogether(Cluster cluster, Shell client) {
        List<Step> installations = remaining.stream()
                .takeWhile(step -> step.command().startsWith("apt install"))
                .toList();
        InstalledCluster.together(installations, step -> run(step, cluster, client));
        remaining.subList(0, installations.size()).clear();
    }

    private String run(Step step, Cluster cluster, Shell client) {
        System.out.println(step.host() + "# " + step.command());
        Shell host = step.host().equals("client") ? client : cluster.node(step.host());
        Exec.Output output =
                host.exec(InstalledNode.INSTALL_LIMIT, List.of("sh", "-ec", fillIn(step.command(), cluster)), "");
        assertThat(output.ok()).as("%s: %s", step, output).isTrue();
        return output.out();
    }

    private String fillIn(String command, Cluster cluster) {
        return (command.contains("TOKEN") ? command.replace("TOKEN", tokens.remove()) : command)
                .replace("DISK-A", diskName(cluster.node("a")))
                .replace("DISK-B", diskName(cluster.node("b")))
                .replace("SIZE", "256M")
                .replaceFirst("^sfo user add .*", "echo " + PASSWORD + " | $0 --password -")
                .replace("username=ann", LOGIN)
                .replace("https://chat.", "http://chat.");
    }

    private static String diskName(Node member) {
        return member.disk().device().replaceFirst(".*/", "");
    }

    /** The first group of the first match, which must exist. */
    public static String find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError("expected " + regex + " in: " + text))
                .group(1);
    }
}
