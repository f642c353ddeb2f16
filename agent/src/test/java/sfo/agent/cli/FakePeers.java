package sfo.agent.cli;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import sfo.agent.operations.PeerOperations;
import sfo.protocol.peer.ForwardedCommand;
import sfo.protocol.peer.RemoteCommand;

/** Appliance a, whose peer b answers from the given operations. */
record FakePeers(FakeOperations peer) implements PeerOperations {
    @Override
    public String self() {
        return "a";
    }

    @Override
    public List<String> others() {
        return List.of("b");
    }

    @Override
    public CompletionStage<Reply> run(String appliance, RemoteCommand command) {
        return CompletableFuture.completedFuture(
                new Reply(appliance, Outcome.ANSWERED, ReadOnlyCommands.run(command, peer::operations, self())));
    }

    @Override
    public CompletionStage<ForwardedCommand.Events> forward(String appliance, ForwardedCommand request) {
        return CompletableFuture.failedFuture(new IOException("cannot connect to its agent"));
    }
}
