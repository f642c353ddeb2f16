package sfo.agent.monitor;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.operations.SharedSettingsOperations;
import sfo.agent.tls.CertificateRefused;
import sfo.config.load.Settings;
import sfo.ops.exec.SecretFile;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.json.Json;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.SharedSettings;

/** Stores the {@link SharedSettings}, puts them into effect, and keeps them the same on all appliances. */
public final class SettingsSync implements SharedSettingsOperations, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsSync.class);

    /**
     * The interval between exchanges of settings with the peers, which reconcile the settings after a network
     * partition. A starting agent runs its first exchange at once.
     */
    private static final Duration INTERVAL = Duration.ofSeconds(60);

    private static final Duration FIRST = Duration.ofSeconds(3);

    /**
     * Applies the settings to the running agent. It is called again at every exchange, so a failed attempt is retried.
     */
    public interface Effect {
        /** Returns the URL of the remote dashboard, or an empty string. May block for some seconds. */
        String apply(SharedSettings settings) throws IOException;
    }

    private final Path file;
    private final CompletableFuture<Wiring> wiring = new CompletableFuture<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("shared-settings").factory());
    private SharedSettings current;
    private String problem = "";
    private volatile String url = "";

    private record Wiring(Settings settings, HelloClient client, Effect effect) {}

    public SettingsSync(Path data) {
        file = data.resolve("shared-settings.json");
        current = read(file);
    }

    private static SharedSettings read(Path file) {
        try {
            return Files.exists(file) ? Json.read(Files.readString(file), SharedSettings.class) : SharedSettings.NONE;
        } catch (IOException | UncheckedIOException e) {
            // Log only the exception's type, because a parser's message can quote a secret.
            LOG.error(
                    "Cannot read {} ({}); using the peers' settings",
                    file,
                    e.getClass().getSimpleName());
            return SharedSettings.NONE;
        }
    }

    public void start(Settings settings, HelloClient client, Effect effect) {
        wiring.complete(new Wiring(settings, client, effect));
        thread.execute(() -> adopt(SharedSettings.NONE));
        var _ = thread.scheduleWithFixedDelay(
                this::exchangeOrLog, FIRST.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    public List<PeerEndpoint<?>> endpoints() {
        return List.of(
                exchanges(),
                new PeerEndpoint<>(
                        DashboardAuthority.PATH,
                        DashboardAuthority.Request.class,
                        (caller, request) -> authority().issue(request.domain())));
    }

    private DashboardAuthority authority() {
        return new DashboardAuthority(settings(), wiring.join().client());
    }

    @Override
    public CompletionStage<Answer> dashboardAuthority() {
        return CompletableFuture.supplyAsync(
                () -> {
                    refuseOnWitness();
                    try {
                        return Answer.done(
                                "",
                                new Authority(
                                        authority().obtain(current().dashboard().domain())));
                    } catch (CertificateRefused e) {
                        return Answer.of(
                                ExitCode.REFUSED,
                                "Cannot obtain the certificate: " + e.getMessage()
                                        + "\nStart or upgrade the agent that has the CA's key, and repeat the command.");
                    }
                },
                thread);
    }

    /** The endpoint for exchanges. A witness receives only the alert channels, and cannot change any setting. */
    private PeerEndpoint<SharedSettings> exchanges() {
        return new PeerEndpoint<>(
                SharedSettings.PATH,
                SharedSettings.class,
                (caller, theirs) -> settings()
                        .peer(caller)
                        .map(peer -> peer.witness()
                                ? new SharedSettings.Reply(current().forWitness(), "", "")
                                : adopt(theirs))
                        .orElseGet(() -> new SharedSettings.Reply(
                                SharedSettings.NONE, "", "it does not know " + caller + " as a peer")));
    }

    @Override
    public CompletionStage<Result> change(
            UnaryOperator<SharedSettings.Alerts> alerts, UnaryOperator<SharedSettings.Dashboard> dashboard) {
        return CompletableFuture.supplyAsync(
                () -> {
                    refuseOnWitness();
                    exchange();
                    SharedSettings before = current();
                    SharedSettings after = before.with(
                            alerts.apply(before.alerts()),
                            dashboard.apply(before.dashboard()),
                            Instant.now(),
                            settings().appliance());
                    SharedSettings.Reply own = adopt(after);
                    if (!own.settings().merge(after).equals(own.settings())) {
                        return new Result(
                                false, before, List.of(new Outcome(settings().appliance(), "", own.problem())));
                    }
                    return new Result(!after.equals(before), after, exchange());
                },
                thread);
    }

    @Override
    public String dashboardUrl() {
        return url;
    }

    private void refuseOnWitness() {
        if (settings().witness()) {
            throw new Invalid("appliance", settings().appliance(), "one that is not a witness; run the command there");
        }
    }

    private void exchangeOrLog() {
        try {
            exchange();
        } catch (RuntimeException e) {
            LOG.error("Cannot exchange the shared settings", e);
        }
    }

    /**
     * Exchanges settings with one peer at a time, because each peer may then request a certificate, and every request
     * starts a process on the issuer.
     */
    private List<Outcome> exchange() {
        List<Outcome> outcomes = new ArrayList<>();
        for (Settings.Peer peer : settings().peers()) {
            SharedSettings.Reply reply = wiring.join()
                    .client()
                    .post(
                            peer,
                            SharedSettings.PATH,
                            peer.witness() ? current().forWitness() : current(),
                            SharedSettings.Reply.class)
                    .exceptionally(
                            error -> new SharedSettings.Reply(SharedSettings.NONE, "", HelloClient.describe(error)))
                    .join();
            if (!peer.witness() && !current().merge(reply.settings()).equals(current())) {
                adopt(reply.settings());
            }
            outcomes.add(new Outcome(peer.appliance(), reply.url(), reply.problem()));
        }
        SharedSettings.Reply own = adopt(SharedSettings.NONE);
        outcomes.add(0, new Outcome(settings().appliance(), own.url(), own.problem()));
        return outcomes;
    }

    /** Merges in the other settings, stores the result if it has changed, and then applies it. */
    private synchronized SharedSettings.Reply adopt(SharedSettings other) {
        SharedSettings merged = current.merge(other);
        try {
            if (!merged.equals(current)) {
                SecretFile.write(file, Json.text(merged));
                current = merged;
                LOG.info("Stored {}", merged);
            }
            url = wiring.join().effect().apply(current);
            problem = "";
            return new SharedSettings.Reply(current, url, "");
        } catch (IOException e) {
            String why = Objects.requireNonNullElse(e.getMessage(), e.toString());
            if (!why.equals(problem)) {
                LOG.warn("The shared settings are not in effect: {}", why);
            }
            problem = why;
            return new SharedSettings.Reply(current, "", why);
        }
    }

    private synchronized SharedSettings current() {
        return current;
    }

    private Settings settings() {
        return wiring.join().settings();
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
