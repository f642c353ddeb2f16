package sfo.agent.operations.local.appliance;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.operations.PeerOperations;
import sfo.config.load.Settings;
import sfo.protocol.control.ExitCode;
import sfo.protocol.peer.ForwardedCommand;
import sfo.protocol.peer.RemoteCommand;

/** Sends commands to the hello ports of other agents. */
public record LocalPeers(String self, List<Settings.Peer> peers, HelloClient client) implements PeerOperations {

    @Override
    public List<String> others() {
        return peers.stream().map(Settings.Peer::appliance).toList();
    }

    @Override
    public CompletionStage<Reply> run(String appliance, RemoteCommand command) {
        return post(appliance, RemoteCommand.PATH, command, RemoteCommand.Output.class)
                .thenApply(output -> new Reply(appliance, Outcome.ANSWERED, output))
                .exceptionally(error -> failed(appliance, error.getCause() == null ? error : error.getCause()));
    }

    @Override
    public CompletionStage<ForwardedCommand.Events> forward(String appliance, ForwardedCommand request) {
        return post(appliance, ForwardedCommand.PATH, request, ForwardedCommand.Events.class)
                .exceptionallyCompose(
                        error -> CompletableFuture.failedFuture(new IOException(HelloClient.describe(error), error)));
    }

    public <R> CompletableFuture<R> post(String appliance, String path, Object request, Class<R> result) {
        return peers.stream()
                .filter(peer -> peer.appliance().equals(appliance))
                .findFirst()
                .map(peer -> client.post(peer, path, request, result))
                .orElseGet(() -> CompletableFuture.failedFuture(new IOException("it is not a peer of " + self)));
    }

    public byte[] download(String appliance, String path, Object request) throws IOException {
        Settings.Peer peer = peers.stream()
                .filter(each -> each.appliance().equals(appliance))
                .findFirst()
                .orElseThrow(() -> new IOException("it is not a peer of " + self));
        return client.download(peer, path, request);
    }

    private static Reply failed(String appliance, Throwable cause) {
        if (cause instanceof PeerEndpoint.Unknown) {
            String text = "The agent on " + appliance + " is an older release. Upgrade it, or run the command there.\n";
            return new Reply(appliance, Outcome.TOO_OLD, new RemoteCommand.Output(ExitCode.REFUSED.code(), "", text));
        }
        String text = "No answer from " + appliance + ": " + HelloClient.describe(cause) + "\n";
        return new Reply(appliance, Outcome.UNREACHABLE, new RemoteCommand.Output(ExitCode.NO_AGENT.code(), "", text));
    }
}
