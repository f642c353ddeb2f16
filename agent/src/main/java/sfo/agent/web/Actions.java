package sfo.agent.web;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.CapturedCommand;
import sfo.agent.cli.render.Render;
import sfo.agent.monitor.ActionLog;
import sfo.agent.operations.Operations;
import sfo.agent.tls.Secrets;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;

/** Plans and runs an {@link Action} by invoking the corresponding CLI command. */
public final class Actions {
    private static final Logger LOG = LoggerFactory.getLogger(Actions.class);

    /** The time limit for a plan, within the HTTP server's limit of 20 s for a response. */
    private static final Duration PLAN_LIMIT = Duration.ofSeconds(17);

    private static final int HASH_LENGTH = 12;

    /**
     * @param text the output of the dry run
     * @param hash empty if the action would be refused
     */
    record Plan(String command, String text, String hash, List<Reason> reasons) {}

    /** @param latest the running or last action */
    record State(boolean enabled, Optional<ActionLog.Entry> latest) {}

    private final Supplier<Operations> operations;
    private final ActionLog log;
    private final Logins logins = new Logins(System::nanoTime);
    private volatile String operatorToken = "";

    public Actions(Supplier<Operations> operations, ActionLog log) {
        this.operations = operations;
        this.log = log;
    }

    /** @param hash the hash of the operator token; empty to turn actions off */
    public void useToken(String hash) {
        operatorToken = hash;
    }

    String operatorToken() {
        return operatorToken;
    }

    Response state() {
        return Response.json(new State(!operatorToken.isEmpty(), log.latest()));
    }

    /** @param run whether to run the action instead of showing its plan */
    Response post(boolean run, InetAddress client, String token, String body) {
        if (operatorToken.isEmpty()) {
            return Response.text(403, "Actions are off. To turn them on, run: sfo dashboard set --actions on");
        }
        Logins.Verdict verdict = logins.check(client, token, List.of(operatorToken));
        if (verdict != Logins.Verdict.ACCEPTED) {
            // Answer 403, because 401 would make the browser forget its read-only login.
            return verdict == Logins.Verdict.LIMITED
                    ? Response.tooManyLogins()
                    : Response.text(403, "This is not the operator token.");
        }
        Action action;
        try {
            action = Json.MAPPER
                    .readerFor(Action.class)
                    .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .readValue(body);
        } catch (JsonProcessingException e) {
            action = null;
        }
        if (action == null) {
            return Response.text(
                    400,
                    "Expected a JSON object with only the fields action, group, appliance, plugin, hash, reason and width.");
        }
        try {
            String operator = "dashboard at " + client.getHostAddress();
            return run ? run(action, operator) : Response.json(plan(action, rehearse(action, operator)));
        } catch (Invalid e) {
            return Response.text(400, String.valueOf(e.getMessage()));
        }
    }

    private CapturedCommand rehearse(Action action, String operator) {
        return CapturedCommand.run(
                with(action.arguments(), "--dry-run"), operations, operator, action.columns(), Optional.of(PLAN_LIMIT));
    }

    /**
     * Builds the plan and its hash. The hash includes every group's claim, so a confirmation becomes invalid when a
     * group moves.
     */
    private Plan plan(Action action, CapturedCommand rehearsal) {
        Answer answer = rehearsal.answer();
        String hash = "";
        if (answer.exit() == ExitCode.DONE) {
            Object steps =
                    planHash(answer).<Object>map(own -> own).orElseGet(() -> List.of(answer.text(), answer.body()));
            List<Claim> claims = operations.get().appliance().status().toCompletableFuture().join().groups().stream()
                    .map(Views.GroupView::claim)
                    .toList();
            hash = Secrets.hash(Json.text(List.of(action.arguments(), steps, claims)))
                    .substring(0, HASH_LENGTH);
        }
        return new Plan("sfo " + String.join(" ", action.arguments()), rehearsal.output(), hash, answer.reasons());
    }

    private static Optional<String> planHash(Answer answer) {
        return answer.body().filter(Views.PlanView.class::isInstance).map(plan -> ((Views.PlanView) plan).hash());
    }

    private Response run(Action action, String operator) {
        String reason = action.checkedReason();
        CapturedCommand rehearsal = rehearse(action, operator);
        Plan plan = plan(action, rehearsal);
        if (plan.hash().isEmpty() || !plan.hash().equals(action.hash())) {
            return new Response(409, Response.JSON, Json.bytes(plan));
        }
        List<String> arguments = with(action.arguments(), "-y", "--reason=" + reason);
        if (arguments.get(0).equals("failover")) {
            arguments.add("--plan=" + planHash(rehearsal.answer()).orElseThrow());
        }
        return log.begin(String.valueOf(action.action()), action.groupOrNone(), plan.command(), operator, reason)
                .map(entry -> {
                    Thread thread = new Thread(() -> carryOut(entry, arguments, action.columns()), "dashboard-action");
                    thread.setDaemon(true);
                    thread.start();
                    return new Response(202, Response.JSON, Json.bytes(entry));
                })
                .orElseGet(() -> Response.text(409, "Another action is running. Wait until it has ended."));
    }

    private void carryOut(ActionLog.Entry entry, List<String> arguments, int width) {
        try {
            Answer answer = CapturedCommand.run(arguments, operations, entry.operator(), width, Optional.empty())
                    .answer();
            log.end(
                    entry,
                    answer.exit() == ExitCode.DONE,
                    Render.answer(answer, width).strip());
        } catch (RuntimeException e) {
            LOG.error("{} failed", entry.command(), e);
            log.end(entry, false, "Internal error in the agent. See its log.");
        }
    }

    private static List<String> with(List<String> arguments, String... more) {
        List<String> all = new ArrayList<>(arguments);
        all.addAll(List.of(more));
        return all;
    }
}
