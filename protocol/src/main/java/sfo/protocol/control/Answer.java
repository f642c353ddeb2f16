package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Problem;
import sfo.protocol.model.Reason;

/**
 * The result of a command.
 *
 * @param text a short summary, with the next command to type
 * @param reasons the coded causes of a refusal
 * @param body further {@code --json} output, as a record of {@link Views}
 * @param problem the argument that was invalid, if one can be named
 */
public record Answer(
        ExitCode exit,
        String text,
        List<Reason> reasons,
        Optional<Object> body,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Problem> problem) {
    public Answer(ExitCode exit, String text, List<Reason> reasons, Optional<Object> body) {
        this(exit, text, reasons, body, Optional.empty());
    }

    public static Answer done(String text) {
        return new Answer(ExitCode.DONE, text, List.of(), Optional.empty());
    }

    public static Answer done(String text, Object body) {
        return new Answer(ExitCode.DONE, text, List.of(), Optional.of(body));
    }

    public static Answer refused(String text, List<Reason> reasons) {
        return new Answer(ExitCode.REFUSED, text, reasons, Optional.empty());
    }

    public static Answer of(ExitCode exit, String text) {
        return new Answer(exit, text, List.of(), Optional.empty());
    }

    /** Returns the result for invalid arguments. */
    public static Answer invalid(Throwable error) {
        return new Answer(
                ExitCode.USAGE,
                String.valueOf(error.getMessage()),
                Invalid.reasons(error),
                Optional.empty(),
                Invalid.problem(error));
    }

    public Answer besides(List<Reason> more) {
        return new Answer(
                exit, text, Stream.concat(reasons.stream(), more.stream()).toList(), body, problem);
    }

    public Answer withText(String other) {
        return new Answer(exit, other, reasons, body, problem);
    }

    /** Continues with {@code next} if the command has succeeded so far. */
    public CompletionStage<Answer> ifDone(Supplier<CompletionStage<Answer>> next) {
        return exit == ExitCode.DONE ? next.get() : CompletableFuture.completedFuture(this);
    }

    public Answer with(Object shown) {
        return new Answer(exit, text, reasons, Optional.of(shown), problem);
    }
}
