package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import sfo.agent.control.client.ControlSocket;
import sfo.it.harness.Reply;
import sfo.ops.exec.Exec;
import sfo.protocol.control.ExitCode;

/**
 * Runs {@code sfo} on one appliance. Only read-only commands are polled. To make a change, a scenario waits for a
 * condition and then runs the command once. A rollback fails the scenario unless the scenario expects it.
 *
 * <p>A {@code command} is split at white space, and further {@code arguments} are passed unchanged. {@code --json} is
 * added.
 */
public final class Operator {
    private static final Duration COMMAND_LIMIT = Duration.ofMinutes(5);

    private final Node node;
    private final Set<String> seenSagas = new HashSet<>();

    Operator(Node node) {
        this.node = node;
    }
    /** Runs a command that must succeed. */
    public Reply must(String command, String... arguments) {
        return expect(0, command, arguments);
    }

    public Reply expect(int exit, String command, String... arguments) {
        if (exit == ExitCode.ROLLED_BACK.code()) {
            node.rollbackExpected = true;
        }
        return require(json(command, arguments), code -> code == exit, words(command, arguments));
    }
    /** Runs a command that must be refused. The reasons must include this code. */
    public Reply refused(String code, String command, String... arguments) {
        Reply reply = expect(ExitCode.REFUSED.code(), command, arguments);
        assertThat(reply.codes()).as("%s", reply).contains(code);
        return reply;
    }
    /** Runs the command suggested by the finding with this code. The command must succeed. */
    public Reply follow(Reply reply, String code) {
        String remedy = reply.json().findParents("code").stream()
                .filter(reason -> reason.path("code").asText().equals(code))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + code + " in " + reply))
                .path("mend")
                .asText();
        assertThat(remedy).contains("run: sfo ");
        return must(remedy.replaceFirst(".*run: sfo ", ""), "-y");
    }

    /** Runs a command that may end in any way except with a rollback. */
    public Reply run(String command, String... arguments) {
        return require(
                json(command, arguments), code -> code != ExitCode.ROLLED_BACK.code(), words(command, arguments));
    }
    /** Runs a command that an injected fault may roll back. */
    public Reply attempt(String command, String... arguments) {
        node.rollbackExpected = true;
        return json(command, arguments);
    }

    private Reply json(String command, String... arguments) {
        List<String> words = words(command, arguments);
        words.add("--json");
        return send(words);
    }
    /** Starts an {@link #attempt}, so that the scenario can inject a fault meanwhile. */
    public CompletableFuture<Reply> begin(String command, String... arguments) {
        return CompletableFuture.supplyAsync(() -> attempt(command, arguments), work -> {
            Thread thread = new Thread(work, "operator of " + node);
            thread.setDaemon(true);
            thread.start();
        });
    }
    /** Runs a command that must succeed, and returns its human-readable output. */
    public String text(String command, String... arguments) {
        List<String> words = words(command, arguments);
        return require(send(words), code -> code == 0, words).out();
    }
    /** Runs a command through the real client program, without {@code --json}. Accepts any exit code. */
    public Reply client(String command, String... arguments) {
        return reply(node.exec(COMMAND_LIMIT, node.clientCommand(words(command, arguments)), ""));
    }
    /** Waits until the command's dry run passes. The command must then succeed. */
    public Reply whenReady(String command, String... arguments) {
        awaitDryRun(command, arguments);
        return must(command, arguments);
    }

    public void awaitDryRun(String command, String... arguments) {
        awaitDryRun(reply -> reply.exit() == 0, command, arguments);
    }

    public Reply awaitDryRun(Predicate<Reply> wanted, String command, String... arguments) {
        List<String> words = words(command, arguments);
        words.add("--dry-run");
        return poll(words, wanted);
    }

    public Reply check() {
        return run("check", node.groupName());
    }

    public void awaitCheck() {
        awaitCheck(reply -> reply.exit() == 0);
    }

    public Reply awaitCheck(Predicate<Reply> wanted) {
        return poll(words("check", node.groupName()), wanted);
    }

    private Reply poll(List<String> words, Predicate<Reply> wanted) {
        words.add("--json");
        return Wait.until(
                describe(words),
                () -> {
                    requireAgent();
                    return send(words);
                },
                wanted);
    }

    public Status status() {
        return status(COMMAND_LIMIT);
    }

    /** The agent's status, which is empty if the agent does not answer within the limit. */
    public Status status(Duration limit) {
        JsonNode json = MissingNode.getInstance();
        if (node.hasPower()) {
            Reply reply = reply(ControlSocket.ask(node.socket(), limit, words("status --json")));
            json = reply.exit() == 0 ? reply.json() : json;
        }
        return new Status(json.has("body") ? json.get("body") : json, node.groupName());
    }
    /** Waits until the agent answers with a status that satisfies {@code wanted}. */
    public Status await(String description, Predicate<Status> wanted) {
        return Wait.until(
                "on " + node + ", " + description,
                () -> {
                    requireAgent();
                    return status();
                },
                status -> status.answers() && wanted.test(status));
    }

    public Status awaitServing() {
        return await("the group is served", Status::serves);
    }

    public Status awaitState(String state) {
        return await("the state is " + state, status -> status.state().equals(state));
    }

    public Status awaitReason(String code) {
        return await("the status reports " + code, status -> status.codes().contains(code));
    }
    /** Waits for a state of the first volume's mirror, such as {@code SOLO}. */
    public Status awaitSync(String sync) {
        return await(
                "the mirror is " + sync,
                status -> status.mirror().path("sync").asText().equals(sync));
    }

    public Status awaitWaiting(String text) {
        return await("the group waits with: " + text, status -> status.waiting().contains(text));
    }

    public Status awaitClaim(JsonNode claim) {
        return await("the claim is " + claim, status -> status.claim().equals(claim));
    }

    /** The group's operations that ran on this appliance, newest first, without the rows of typed commands. */
    public JsonNode history() {
        return JsonNodeFactory.instance
                .arrayNode()
                .addAll(must("history", node.groupName())
                        .json()
                        .valueStream()
                        .filter(row -> !row.path("id").asText().startsWith("command-"))
                        .filter(row -> row.path("appliance").asText(node.name()).equals(node.name()))
                        .toList());
    }
    /** The steps of a failover to this appliance. */
    public List<JsonNode> plan() {
        return must("plan", node.groupName())
                .json()
                .at("/body/plan/steps")
                .valueStream()
                .toList();
    }

    /** The takeovers that were rolled back since the last call. Empty if the agent is stopped or frozen. */
    List<JsonNode> newRollbacks() {
        if (!node.hasPower()) {
            return List.of();
        }
        return reply(ControlSocket.ask(node.socket(), Duration.ofSeconds(5), words("history --json")))
                .json()
                .valueStream()
                .filter(saga -> saga.at("/claim/appliance").asText().equals(node.name()) && isRolledBack(saga))
                .filter(saga -> seenSagas.add(saga.at(saga.path("kind").asText().equals("failover") ? "/id" : "/claim")
                        .toString()))
                .toList();
    }
    /**
     * Whether the takeover was rolled back. The state UNDONE is not enough, because in 0.4.0 a successful takeover also
     * becomes UNDONE when the group later moves away. A rollback also has a step that never ran, or an error from
     * bringing up the interface.
     */
    private static boolean isRolledBack(JsonNode saga) {
        return saga.path("kind").asText().matches("failover|handover|move|undo")
                && saga.path("state").asText().equals("UNDONE")
                && (saga.path("steps").findValuesAsText("state").contains("waiting")
                        || saga.path("steps")
                                .valueStream()
                                .anyMatch(step -> step.path("id").asText().matches("(.*/)?open\\..*")
                                        && !step.path("detail").asText().isEmpty()));
    }

    private void requireAgent() {
        if (node.agentHasExited()) {
            throw new AssertionError("the agent of " + node + " is not running");
        }
    }

    private Reply send(List<String> words) {
        return reply(ControlSocket.ask(node.socket(), COMMAND_LIMIT, words));
    }

    private static Reply reply(Exec.Output output) {
        return new Reply(output.exit(), output.out(), output.err());
    }

    private Reply require(Reply reply, Predicate<Integer> exit, List<String> words) {
        if (!exit.test(reply.exit())) {
            throw new AssertionError(describe(words) + " ended unexpectedly: " + reply);
        }
        return reply;
    }

    private String describe(List<String> words) {
        return "on " + node + ", sfo " + String.join(" ", words);
    }

    private static List<String> words(String command, String... arguments) {
        List<String> words = new ArrayList<>(List.of(command.strip().split("\\s+")));
        words.addAll(List.of(arguments));
        return words;
    }
}
