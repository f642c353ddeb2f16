package sfo.agent.operations.local.appliance;

import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.operations.PeerOperations;
import sfo.config.load.Settings;
import sfo.protocol.control.ExitCode;
import sfo.protocol.peer.RemoteCommand;

/** Sends commands to the hello ports of other agents. */
public final class LocalPeers implements PeerOperations {
    private final String self;
    private final List<Settings.Peer> peers;
    private final HelloClient client;

    public LocalPeers(String self, List<Settings.Peer> peers, HelloClient client) {
        this.self = self;
        this.peers = peers;
        this.client = client;
    }

    @Override
    public String self() {
        return self;
    }

    @Override
    public List<String> others() {
        return peers.stream().map(Settings.Peer::appliance).toList();
    }

    @Override
    public CompletionStage<Reply> run(String appliance, RemoteCommand command) {
        return peers.stream()
                .filter(peer -> peer.appliance().equals(appliance))
                .findFirst()
                .map(peer -> client.post(peer, RemoteCommand.PATH, command, RemoteCommand.Output.class))
                .orElseGet(() -> CompletableFuture.failedFuture(new IOException("it is not a peer of " + self)))
                .thenApply(output -> new Reply(appliance, Outcome.ANSWERED, output))
                .exceptionally(error -> failed(appliance, error.getCause() == null ? error : error.getCause()));
    }

    private static Reply failed(String appliance, Throwable cause) {
        if (cause instanceof PeerEndpoint.Unknown) {
            String text = "The agent on " + appliance + " is an older release. Upgrade it, or run the command there.\n";
            return new Reply(appliance, Outcome.TOO_OLD, new RemoteCommand.Output(ExitCode.REFUSED.code(), "", text));
        }
        String text = "No answer from " + appliance + ": " + describe(cause) + "\n";
        return new Reply(appliance, Outcome.UNREACHABLE, new RemoteCommand.Output(ExitCode.NO_AGENT.code(), "", text));
    }

    private static String describe(Throwable cause) {
        if (cause instanceof TimeoutException || cause instanceof HttpTimeoutException) {
            return "timed out";
        }
        return cause instanceof ConnectException
                ? "cannot connect to its agent"
                : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }
}
