package sfo.agent.cli;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import sfo.agent.operations.PackageOperations;
import sfo.agent.rules.readiness.PluginPackages;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Accepts every change of a known plugin. */
final class FakePackages implements PackageOperations {
    /** Its packages are installed, and yet it is not usable. */
    private static final String INSTALLED = "ganesha";

    @Override
    public CompletionStage<Answer> preview(Action action, String plugin) {
        List<String> packages =
                plugin.equals(INSTALLED) ? List.of() : List.copyOf(PluginPackages.of(PluginPackages.named(plugin)));
        return CompletableFuture.completedFuture(
                Answer.done("", new Change(action, plugin, packages, List.of(), List.of(), Map.of())));
    }

    @Override
    public CompletionStage<Answer> apply(Change confirmed, Requests.Operator operator) {
        return CompletableFuture.completedFuture(Answer.done("Done.", confirmed));
    }
}
