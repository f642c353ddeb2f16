package sfo.agent.web;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.CapturedCommand;
import sfo.agent.cli.render.Render;
import sfo.agent.monitor.ActionLog;
import sfo.agent.operations.Operations;
import sfo.agent.operations.PackageOperations;
import sfo.agent.tls.Secrets;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Problem;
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
     * @param outcome what the dry run found
     * @param field the field that the command has rejected
     * @param problem what is wrong with that field
     * @param unfenced whether this is a failover that neither a lease nor a fence device protects against split brain
     */
    record Plan(
            String command,
            String text,
            String hash,
            Outcome outcome,
            List<Reason> reasons,
            Optional<String> field,
            Optional<String> problem,
            boolean unfenced) {}

    enum Outcome {
        READY,
        REFUSED,
        NOTHING_TO_DO,
        UNKNOWN
    }

    /**
     * @param latest the running or last action that needs the operator token
     * @param powers those of the request's session
     */
    record State(boolean enabled, boolean storageEnabled, Optional<ActionLog.Entry> latest, Powers powers) {}

    record Powers(boolean operator, boolean storage) {}

    record SignedIn(String session, Powers powers) {}

    enum Step {
        PLAN,
        RUN,
        BROWSE
    }

    final Sessions sessions = new Sessions(System::nanoTime);

    private final Supplier<Operations> operations;
    private final ActionLog log;
    private final Logins logins = new Logins(System::nanoTime);
    private volatile String operatorToken = "";
    private volatile String storageToken = "";

    public Actions(Supplier<Operations> operations, ActionLog log) {
        this.operations = operations;
        this.log = log;
    }

    /** Takes the hashes of the tokens. An empty one turns its actions off. */
    public void useTokens(String operator, String storage) {
        operatorToken = operator;
        storageToken = storage;
    }

    /** The hashes of the tokens that allow reading. */
    List<String> tokensWith(String readToken) {
        return List.of(readToken, operatorToken, storageToken);
    }

    Response state(String session) {
        return Response.json(new State(
                !operatorToken.isEmpty(), !storageToken.isEmpty(), log.latest(Actions::isOfOperator), powers(session)));
    }

    /** @param token one that has been checked */
    Response signIn(String earlier, String token) {
        String session = sessions.signIn(earlier, token);
        return Response.json(new SignedIn(session, powers(session)));
    }

    private Powers powers(String session) {
        return new Powers(
                sessions.has(session, List.of(operatorToken), Sessions.ACTING),
                sessions.has(session, List.of(storageToken), Sessions.ACTING));
    }

    Optional<ActionLog.Entry> find(String id) {
        return log.latest(entry -> entry.id().equals(id));
    }

    private static boolean isOfOperator(ActionLog.Entry entry) {
        return StorageAction.named(entry.action()).isEmpty();
    }

    Response post(Step step, InetAddress client, String token, String session, String body) {
        Optional<Action> parsed = parse(body);
        boolean storage = parsed.flatMap(Action::storage).isPresent();
        String needed = storage ? storageToken : operatorToken;
        if (needed.isEmpty()) {
            return Response.text(
                    403,
                    "These actions are off. To turn them on, run: "
                            + (storage ? "sfo dashboard set --storage-actions on" : "sfo dashboard set --actions on"));
        }
        Logins.Verdict verdict = sessions.has(session, List.of(needed), Sessions.ACTING)
                ? Logins.Verdict.ACCEPTED
                : logins.check(client, token, List.of(needed));
        if (verdict != Logins.Verdict.ACCEPTED) {
            // Answer 403, because 401 would make the browser forget its read-only login.
            return verdict == Logins.Verdict.LIMITED
                    ? Response.tooManyLogins()
                    : Response.text(403, "This is not the " + (storage ? "storage" : "operator") + " token.");
        }
        if (parsed.isEmpty()) {
            return Response.text(
                    400,
                    "Expected a JSON object with only the fields action, group, appliance, plugin, fields, hash, reason and width.");
        }
        Action action = parsed.get();
        if ((step == Step.BROWSE) != (storage && StorageAction.LISTINGS.contains(action.action()))) {
            return Response.text(
                    400,
                    "Send " + String.join(", ", StorageAction.LISTINGS)
                            + ", and no other action, to /api/v1/actions/browse.");
        }
        String operator = "dashboard at " + client.getHostAddress();
        try {
            return switch (step) {
                case PLAN -> Response.json(plan(action, rehearse(action, operator)));
                case RUN -> run(action, operator);
                case BROWSE -> browse(action, operator);
            };
        } catch (Invalid e) {
            String text = String.valueOf(e.getMessage());
            return storage && step == Step.PLAN
                    ? new Response(400, Response.JSON, Json.bytes(notReady("", text, Answer.invalid(e), action)))
                    : Response.text(400, text);
        }
    }

    /** Drops the parser's message, because it can quote a password. */
    private static Optional<Action> parse(String body) {
        try {
            return Optional.ofNullable(Json.MAPPER
                    .readerFor(Action.class)
                    .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .readValue(body));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    private CapturedCommand execute(Action action, List<String> options, String operator, Optional<Duration> limit) {
        List<String> all = new ArrayList<>(options);
        action.password().ifPresent(any -> all.add("--password=-"));
        return CapturedCommand.run(
                action.arguments(all), action.password(), operations, operator, action.columns(), limit);
    }

    private CapturedCommand rehearse(Action action, String operator) {
        return execute(action, List.of("--dry-run"), operator, Optional.of(PLAN_LIMIT));
    }

    private Response browse(Action action, String operator) {
        CapturedCommand listing = execute(action, List.of(), operator, Optional.of(PLAN_LIMIT));
        return listing.answer()
                .body()
                .map(Response::json)
                // A forwarded command has only its output.
                .orElseGet(() -> listing.answer().exit() == ExitCode.DONE
                        ? new Response(200, Response.JSON, listing.output().getBytes(StandardCharsets.UTF_8))
                        : Response.text(409, listing.output().strip()));
    }

    private static Plan notReady(String command, String text, Answer answer, Action action) {
        Optional<String> field = action.storage()
                .flatMap(form ->
                        answer.problem().flatMap(problem -> Field.blamed(form.fields(), action.values(), problem)))
                .map(Field::key);
        Outcome outcome = switch (answer.exit()) {
            case USAGE, REFUSED, ROLLED_BACK -> Outcome.REFUSED;
            default -> Outcome.UNKNOWN;
        };
        return new Plan(
                command,
                text,
                "",
                outcome,
                answer.reasons(),
                field,
                answer.problem().map(Problem::message),
                false);
    }

    /**
     * Builds the plan and its hash. The hash includes every group's claim, so a confirmation becomes invalid when a
     * group moves.
     */
    private Plan plan(Action action, CapturedCommand rehearsal) {
        Answer answer = rehearsal.answer();
        if (answer.exit() != ExitCode.DONE) {
            return notReady(action.command(), rehearsal.output(), answer, action);
        }
        Object steps = action.storage().isPresent()
                ? rehearsal.output()
                : view(answer).<Object>map(Views.PlanView::hash).orElseGet(() -> List.of(answer.text(), answer.body()));
        List<Views.GroupView> groups = operations
                .get()
                .appliance()
                .status()
                .toCompletableFuture()
                .join()
                .groups();
        List<Claim> claims = groups.stream().map(Views.GroupView::claim).toList();
        String hash = Secrets.hash(Json.text(List.of(action.command(), steps, claims)))
                .substring(0, HASH_LENGTH);
        boolean unfenced = "failover".equals(action.action())
                && view(answer).flatMap(Views.PlanView::fence).isEmpty()
                && groups.stream()
                        .map(Views.GroupView::definition)
                        .noneMatch(group -> group.name().equals(action.group())
                                && group.lease().isPresent());
        // Such a plan still has a hash, so that a script can confirm it whether or not the plugin is installed.
        boolean idle = answer.body().orElse(null) instanceof PackageOperations.Change change
                && change.packages().isEmpty();
        return new Plan(
                action.command(),
                rehearsal.output(),
                hash,
                idle ? Outcome.NOTHING_TO_DO : Outcome.READY,
                answer.reasons(),
                Optional.empty(),
                Optional.empty(),
                unfenced);
    }

    private static Optional<Views.PlanView> view(Answer answer) {
        return answer.body().filter(Views.PlanView.class::isInstance).map(Views.PlanView.class::cast);
    }

    private Response run(Action action, String operator) {
        String reason = action.checkedReason();
        CapturedCommand rehearsal = rehearse(action, operator);
        Plan plan = plan(action, rehearsal);
        if (plan.hash().isEmpty() || !plan.hash().equals(action.hash())) {
            return new Response(409, Response.JSON, Json.bytes(plan));
        }
        List<String> options = new ArrayList<>(List.of("-y", "--reason=" + reason));
        if ("failover".equals(action.action())) {
            options.add("--plan=" + view(rehearsal.answer()).orElseThrow().hash());
        }
        // A job or a restore can run for hours, and must not keep an operator from moving a group. Nothing delays a
        // failover.
        Predicate<ActionLog.Entry> inTheWay = action.storage().isPresent() || "failover".equals(action.action())
                ? running -> running.command().equals(plan.command())
                : Actions::isOfOperator;
        return log.begin(
                        String.valueOf(action.action()),
                        action.groupOrNone(),
                        plan.command(),
                        operator,
                        reason,
                        inTheWay)
                .map(entry -> {
                    Thread.ofPlatform().daemon().name("dashboard-action").start(() -> carryOut(entry, action, options));
                    return new Response(202, Response.JSON, Json.bytes(entry));
                })
                .orElseGet(() -> Response.text(409, "Another action is running. Wait until it has ended."));
    }

    private void carryOut(ActionLog.Entry entry, Action action, List<String> options) {
        try {
            CapturedCommand result = execute(action, options, entry.operator(), Optional.empty());
            String text =
                    action.storage().isPresent() ? result.output() : Render.answer(result.answer(), action.columns());
            log.end(entry, result.answer().exit() == ExitCode.DONE, text.strip());
        } catch (RuntimeException e) {
            LOG.error("{} failed", entry.command(), e);
            log.end(entry, false, "Internal error in the agent. See its log.");
        }
    }
}
