package sfo.agent.operations.local.access;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Combines stages that run in parallel. */
public final class Stages {
    private Stages() {}

    /** The results in order, once every stage has ended. Fails if one of the stages has failed. */
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> stages) {
        return CompletableFuture.allOf(stages.toArray(CompletableFuture[]::new))
                .thenApply(done -> stages.stream().map(CompletableFuture::join).toList());
    }

    /** Like {@link #all}, without the empty results. */
    public static <T> CompletableFuture<List<T>> present(Stream<CompletableFuture<Optional<T>>> stages) {
        return all(stages.toList())
                .thenApply(results -> results.stream().flatMap(Optional::stream).toList());
    }
}
