package sfo.it.simulate.pairs;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Enumerates the runs of a deterministic model: the script alone, with each fault before each step and after the last,
 * and with each ordered pair of faults at each pair of those positions. The faults are repaired after the script, in
 * both orders.
 *
 * @param fresh creates the model in its initial state, once for each run
 * @param script what clients, agents and administrators do. A step that a fault has made impossible does nothing
 * @param afterRepair runs after each repair, so that the model also acts while only one fault is left
 * @param invariant checked after every step; throws {@link AssertionError} if a property is violated
 * @param goal checked at the end of each run, in the same way
 */
public record FaultPairs<M>(
        Supplier<M> fresh,
        List<Step<M>> script,
        List<Fault<M>> faults,
        Step<M> afterRepair,
        Consumer<M> invariant,
        Consumer<M> goal) {

    /** @param steps the names of the steps, up to the one after which the violation was found */
    public record Failure(List<String> steps, Throwable cause) {
        @Override
        public String toString() {
            return cause + " after:\n  " + String.join("\n  ", steps);
        }
    }

    /**
     * Runs every sequence.
     *
     * @return the number of runs
     * @throws AssertionError with the steps of the first run that fails
     */
    public long verify() {
        long[] runs = {0};
        sequences().forEach(sequence -> {
            runs[0]++;
            run(sequence).ifPresent(failure -> {
                throw new AssertionError(failure.toString(), failure.cause());
            });
        });
        return runs[0];
    }

    /** The failing runs, computed lazily. Runs with fewer faults come first. */
    public Stream<Failure> failures() {
        return sequences().map(this::run).flatMap(Optional::stream);
    }

    private record Placed<M>(Fault<M> fault, int position) {}

    private Stream<List<Step<M>>> sequences() {
        List<Placed<M>> placed = IntStream.rangeClosed(0, script.size())
                .boxed()
                .flatMap(position -> faults.stream().map(fault -> new Placed<>(fault, position)))
                .toList();
        Stream<List<Step<M>>> single = placed.stream().map(only -> sequence(List.of(only), List.of(only)));
        Stream<List<Step<M>>> pairs = placed.stream()
                .flatMap(first -> placed.stream()
                        .filter(second -> second.position() >= first.position())
                        .flatMap(second -> Stream.of(
                                sequence(List.of(first, second), List.of(first, second)),
                                sequence(List.of(first, second), List.of(second, first)))));
        return Stream.concat(Stream.concat(Stream.of(script), single), pairs);
    }

    private List<Step<M>> sequence(List<Placed<M>> injected, List<Placed<M>> repaired) {
        List<Step<M>> steps = new ArrayList<>(script);
        for (int i = 0; i < injected.size(); i++) {
            steps.add(injected.get(i).position() + i, injected.get(i).fault().injection());
        }
        for (Placed<M> each : repaired) {
            steps.add(each.fault().removal());
            steps.add(afterRepair);
        }
        return steps;
    }

    private Optional<Failure> run(List<Step<M>> steps) {
        M model = fresh.get();
        int begun = 0;
        try {
            for (Step<M> step : steps) {
                begun++;
                step.action().accept(model);
                invariant.accept(model);
            }
            goal.accept(model);
            return Optional.empty();
        } catch (AssertionError | RuntimeException e) {
            return Optional.of(
                    new Failure(steps.stream().limit(begun).map(Step::name).toList(), e));
        }
    }
}
