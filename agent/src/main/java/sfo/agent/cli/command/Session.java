package sfo.agent.cli.command;

import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine;
import sfo.agent.operations.Operations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Problem;

/** The context of one request: the user, the console and the agent's operations, with helpers to wait and prompt. */
public final class Session {
    /** Invalid arguments. The message names the value, what was expected, and the option. */
    public static final class Usage extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Usage(String text) {
            super(text);
        }
    }

    /** The agent cannot run operations at the moment, because it is starting or restarting. */
    public static final class NotReady extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NotReady(IllegalStateException cause) {
            super(cause.getMessage(), cause);
        }
    }

    private static final int PROGRESS_QUEUE_SIZE = 4096;

    public final Console console;
    private final Supplier<Operations> supplier;
    private final int uid;
    private final String user;
    private final Clock clock;
    private Optional<Answer> answer = Optional.empty();
    private Optional<Problem> problem = Optional.empty();
    private Optional<CommandLine.ParseResult> command = Optional.empty();

    public Session(Console console, Supplier<Operations> supplier, int uid, String user, Clock clock) {
        this.console = console;
        this.supplier = supplier;
        this.uid = uid;
        this.user = user;
        this.clock = clock;
    }

    /** Returns a session for the same user on another console. */
    public Session on(Console other) {
        return new Session(other, supplier, uid, user, clock);
    }

    /** The result of the command; empty if it has ended with an exception. */
    public Optional<Answer> answer() {
        return answer;
    }

    /** The innermost subcommand with its arguments; empty if none was started. */
    public Optional<CommandLine.ParseResult> command() {
        return command;
    }

    /** The argument for which the command was rejected, here or on the appliance that ran it. */
    public Optional<Problem> problem() {
        return problem.or(() -> answer.flatMap(Answer::problem));
    }

    public void rejected(Problem invalid) {
        problem = Optional.of(invalid);
    }

    void started(CommandLine.ParseResult parsed) {
        command = Optional.of(parsed);
    }

    void answered(Answer result) {
        answer = Optional.of(result);
    }

    public Instant now() {
        return clock.instant();
    }

    public Operations operations() {
        try {
            return supplier.get();
        } catch (IllegalStateException e) {
            throw new NotReady(e);
        }
    }

    public Requests.Operator operator(String reason) {
        return new Requests.Operator(uid, user, reason);
    }

    /** Waits until the stage completes or the operator disconnects. */
    public <T> T await(CompletionStage<T> stage) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        try {
            CompletableFuture.anyOf(future, console.gone().toCompletableFuture())
                    .get();
            return finished(future);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Console.Gone("the agent is shutting down");
        } catch (ExecutionException e) {
            throw failed(e);
        }
    }

    /** Runs an operation and shows its progress on this thread, so that a slow terminal never blocks the operation. */
    public Answer follow(Function<Consumer<Progress>, CompletionStage<Answer>> operation, LiveSteps steps) {
        BlockingQueue<Optional<Progress>> news = new ArrayBlockingQueue<>(PROGRESS_QUEUE_SIZE);
        // A full queue drops progress updates, but never the outcome.
        CompletableFuture<Answer> outcome =
                operation.apply(step -> news.offer(Optional.of(step))).toCompletableFuture();
        CompletableFuture<Object> end =
                CompletableFuture.anyOf(outcome, console.gone().toCompletableFuture());
        // This wakes the loop, which needs no waking if the queue is full.
        var _ = end.whenComplete((_, _) -> news.offer(Optional.empty()));
        try {
            while (!end.isDone()) {
                show(news.take(), news, steps);
            }
            Answer result = finished(outcome);
            show(Optional.empty(), news, steps);
            return result;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Console.Gone("the agent is shutting down");
        }
    }

    private static void show(Optional<Progress> first, BlockingQueue<Optional<Progress>> rest, LiveSteps steps) {
        List<Optional<Progress>> all = new ArrayList<>(List.of(first));
        rest.drainTo(all);
        if (all.stream().anyMatch(Optional::isPresent)) {
            all.forEach(each -> each.ifPresent(steps::accept));
            steps.draw();
        }
    }

    private static <T> T finished(CompletableFuture<T> future) throws InterruptedException {
        if (!future.isDone()) {
            throw new Console.Gone("the client disconnected");
        }
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw failed(e);
        }
    }

    private static RuntimeException failed(Exception e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        return cause instanceof Invalid invalid ? invalid : new CompletionException(cause);
    }

    /**
     * Prompts until {@code read} accepts the answer. {@code otherwise} is the default answer, or empty for no default.
     */
    public <T> T ask(String question, String otherwise, Function<String, T> read) {
        String shown = otherwise.isEmpty() ? question + ": " : question + " [" + otherwise + "]: ";
        while (true) {
            Optional<String> typed = console.ask(shown);
            if (typed.isEmpty()) {
                throw new Usage("input ended at the prompt \"" + question + "\". No changes were made.");
            }
            String value = typed.get().strip();
            try {
                return read.apply(value.isEmpty() ? otherwise : value);
            } catch (Invalid | Usage e) {
                console.err("  " + e.getMessage() + "\n");
            }
        }
    }

    /** Asks for confirmation unless {@code -y} was given. Without a terminal, {@code -y} is required. */
    public boolean confirmed(String question, boolean yes) {
        if (yes) {
            return true;
        }
        if (!console.canAsk()) {
            throw new Usage("cannot prompt without a terminal; add -y to confirm: " + question);
        }
        return askYesOrNo(question);
    }

    /** The default answer is no. */
    public boolean askYesOrNo(String question) {
        return ask(question, "no", typed -> switch (typed.toLowerCase(java.util.Locale.ROOT)) {
            case "y", "yes" -> true;
            case "n", "no" -> false;
            default -> throw new Invalid("answer", typed, "yes or no");
        });
    }

    /** Prints the value as one line of JSON. */
    public void json(Object value) {
        console.out(Json.text(value) + "\n");
    }

    public static Answer unchanged() {
        return new Answer(ExitCode.REFUSED, "No changes were made.", List.of(), Optional.empty());
    }
}
