package sfo.agent.rules.member.core;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.model.Reason;

/** Holds the operation in progress. Each state machine sees the operation's state only while it runs that operation. */
public final class CurrentOperation {
    /** How long an operation waits for a peer's answer. */
    public static final Duration PEER_TIMEOUT = Duration.ofSeconds(5);

    private final DecisionContext context;
    private Optional<Operation> current;

    CurrentOperation(DecisionContext context, Optional<Operation> current) {
        this.context = context;
        this.current = current;
    }

    public Optional<Operation> current() {
        return current;
    }

    public Operation get() {
        return current.orElseThrow();
    }

    public boolean isEmpty() {
        return current.isEmpty();
    }

    /** Whether neither a request nor a saga is in progress. */
    public boolean isIdle() {
        return current.isEmpty() && context.journal().openOperation().isEmpty();
    }

    /** Whether this request is in progress, and in this state. */
    public boolean awaits(String requestId, Class<? extends Stage> stage) {
        return isIn(stage) && get().requestId().equals(requestId);
    }

    public boolean isIn(Class<? extends Stage> stage) {
        return stage(stage).isPresent();
    }

    public <S extends Stage> Optional<S> stage(Class<S> type) {
        return current.map(Operation::stage).filter(type::isInstance).map(type::cast);
    }

    public <R extends OperatorRequest> Optional<R> request(Class<R> type) {
        return current.map(Operation::request).filter(type::isInstance).map(type::cast);
    }

    public boolean hasWaited(Duration time) {
        return context.isPast(get().waitingSince() + time.toNanos());
    }

    public long elapsedMillis() {
        return context.millisSince(get().startedAt());
    }

    public void start(String requestId, OperatorRequest request) {
        Moment now = context.now();
        current = Optional.of(new Operation(
                requestId, request, now.nanos(), now.nanos(), now.wall(), Optional.empty(), new Stage.Starting()));
    }

    public void enter(Stage stage) {
        current = current.map(o -> with(o, o.saga(), stage));
    }

    /** Enters a state and starts a new wait: earlier responses and elapsed time no longer count. */
    public void enterAndWait(Stage stage) {
        Moment now = context.now();
        current = current.map(o ->
                new Operation(o.requestId(), o.request(), o.startedAt(), now.nanos(), now.wall(), o.saga(), stage));
    }

    /** Enters a state in which a saga carries out the request. */
    public void enter(Stage stage, String saga) {
        current = current.map(o -> with(o, Optional.of(saga), stage));
    }

    public void run(String saga) {
        enter(new Stage.Running(), saga);
    }

    private static Operation with(Operation o, Optional<String> saga, Stage stage) {
        return new Operation(
                o.requestId(), o.request(), o.startedAt(), o.waitingSince(), o.waitingSinceWall(), saga, stage);
    }

    /** Answers the request in progress, if there is one. */
    public void finish(Answer answer) {
        current.ifPresent(o -> {
            context.raise(new Signal.Finishing(answer));
            context.reply(o.requestId(), answer);
        });
        clear();
    }

    public void refuse(String text, Reason... reasons) {
        finish(Answer.refused(text, List.of(reasons)));
    }

    /** Clears the current operation without answering it. The caller must send the answer later. */
    public void clear() {
        current = Optional.empty();
    }

    public void showRunning(String step, String title, String detail) {
        show(step, title, "running", 0, detail);
    }

    public void showEnded(String step, String title, boolean done, long millis, String detail) {
        show(step, title, done ? "done" : "failed", millis, detail);
    }

    private void show(String step, String title, String how, long millis, String detail) {
        current.ifPresent(o -> {
            Progress progress = new Progress(o.saga().orElse(o.request().word()), step, title, how, millis, detail);
            context.emit(RequestOrigin.of(o.requestId())
                    .map(origin -> origin.progress(context.me(), Optional.of(progress)))
                    .orElseGet(() -> new MemberEffect.Show(o.requestId(), progress)));
        });
    }
}
