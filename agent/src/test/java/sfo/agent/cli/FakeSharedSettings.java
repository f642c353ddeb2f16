package sfo.agent.cli;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import sfo.agent.operations.SharedSettingsOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.peer.SharedSettings;

/** The shared settings of b and its peer a. */
final class FakeSharedSettings implements SharedSettingsOperations {
    SharedSettings settings = SharedSettings.NONE;
    String problemOfA = "";

    @Override
    public CompletionStage<Result> change(
            UnaryOperator<SharedSettings.Alerts> alerts, UnaryOperator<SharedSettings.Dashboard> dashboard) {
        SharedSettings before = settings;
        settings = before.with(
                alerts.apply(before.alerts()), dashboard.apply(before.dashboard()), FakeOperations.NOW, "b");
        return CompletableFuture.completedFuture(new Result(
                !settings.equals(before),
                settings,
                List.of(new Outcome("b", "", ""), new Outcome("a", "", problemOfA))));
    }

    @Override
    public CompletionStage<Answer> dashboardAuthority() {
        return CompletableFuture.completedFuture(Answer.done("", new Authority("-----BEGIN CERTIFICATE-----\n")));
    }
}
