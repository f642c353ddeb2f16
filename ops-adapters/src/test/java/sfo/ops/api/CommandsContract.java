package sfo.ops.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import sfo.ops.exec.Exec;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Further tests for adapters that run commands, which may be missing, print garbage or hang. */
public abstract class CommandsContract<R extends Resource> extends AdapterContract<R> {
    private static final List<String> MISSING = List.of("/nowhere/command");
    private static final List<String> GARBAGE = List.of("printf", "{\\377\\000\\tsegfault at 0\\n");
    private static final List<String> HUNG = List.of("sleep", "30");

    private volatile UnaryOperator<List<String>> started = argv -> argv;

    /** The adapter must run its commands through this instance, so that the tests can replace its commands. */
    protected final Exec exec = new Exec(argv -> started.apply(argv));

    @FunctionalInterface
    private interface Act {
        void within(Call call) throws HostException;
    }

    @Test
    void revertsAfterAnyCommandOfAnApplyIsMissing() throws Exception {
        Facts before = inspect();
        for (int good = 0; fails(good, MISSING, this::applied, this::holds, faultyCall()); good++) {
            revert(before);
        }
        revert(before);
    }

    /** Simulates killing the agent during repeated reverts. Each attempt runs one more command before the kill. */
    @Test
    void aRepeatedlyInterruptedRevertEventuallyCompletes() throws Exception {
        Facts before = inspect();
        halfApply();
        Act reverted = call -> adapter().revert(resource(), before, call);
        int good = 0;
        while (fails(good, MISSING, reverted, () -> inspect().equals(before), faultyCall())) {
            good++;
        }
        revert(before);
    }

    /** Each attempt continues from the state that the previous one left. */
    @Test
    void applyEventuallyCompletesAfterCommandsPrintGarbage() throws Exception {
        Facts before = inspect();
        int good = 0;
        while (fails(good, GARBAGE, this::applied, this::holds, faultyCall())) {
            good++;
        }
        revert(before);
    }

    @Test
    void hungCommandsTimeOutAndAFailedRevertCanBeRepeated() throws Exception {
        Facts before = inspect();
        fails(0, HUNG, this::applied, this::holds, briefly());
        apply();
        Act reverted = call -> adapter().revert(resource(), before, call);
        Callable<Boolean> isAsBefore = () -> inspect().equals(before);
        fails(0, HUNG, reverted, isAsBefore, briefly());
        fails(0, MISSING, reverted, isAsBefore, faultyCall());
        fails(0, GARBAGE, reverted, isAsBefore, faultyCall());
        revert(before);
    }

    /** The call for tests with failing commands. Its deadline limits how long an adapter retries. */
    protected Call faultyCall() {
        return call(30);
    }

    private static Call briefly() {
        return Call.within(Duration.ofMillis(300));
    }

    private void applied(Call call) throws HostException {
        adapter().apply(resource(), call);
    }

    /**
     * Runs the action, and returns whether a command failed. The action must either name that command in its error or
     * reach the desired state.
     *
     * @param good how many commands succeed before all later ones fail, as if the agent had been killed
     */
    private boolean fails(int good, List<String> instead, Act act, Callable<Boolean> wished, Call call)
            throws Exception {
        AtomicInteger left = new AtomicInteger(good);
        List<String> failed = new CopyOnWriteArrayList<>();
        started = argv -> {
            if (left.getAndDecrement() > 0) {
                return argv;
            }
            failed.addAll(argv);
            return instead;
        };
        try {
            act.within(call);
        } catch (HostException e) {
            String said = String.valueOf(e.getMessage());
            boolean named = failed.stream()
                    .map(word -> word.substring(word.lastIndexOf('/') + 1))
                    .anyMatch(word -> word.matches("[a-z].+")
                            && Pattern.compile("\\b" + Pattern.quote(word) + "\\b")
                                    .matcher(said)
                                    .find());
            // On a busy machine, a short call may time out before its first command.
            assertThat(named || (failed.isEmpty() && call.left().isZero()))
                    .as("\"%s\" names the command of %s", said, failed)
                    .isTrue();
            return true;
        } finally {
            started = argv -> argv;
        }
        assertThat(wished.call()).as("%s in the place of %s", instead, failed).isTrue();
        return !failed.isEmpty();
    }
}
