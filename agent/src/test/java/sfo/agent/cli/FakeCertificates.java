package sfo.agent.cli;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import sfo.agent.operations.CertificateOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Accepts every request. */
final class FakeCertificates implements CertificateOperations {
    @Override
    public InUse show() {
        return new InUse("b", summary("b"), summary("ca"));
    }

    private static Summary summary(String name) {
        return new Summary(
                "/etc/sfo/" + name + ".crt",
                "CN=" + name,
                "CN=ca",
                "1",
                FakeOperations.NOW,
                FakeOperations.NOW.plus(Duration.ofDays(90)));
    }

    @Override
    public CompletionStage<Answer> renew(Requests.Operator operator) {
        return CompletableFuture.completedFuture(Answer.done("Installed.", show()));
    }

    @Override
    public CompletionStage<Answer> install(Path certificate, Optional<Path> authority, Requests.Operator operator) {
        return renew(operator);
    }
}
