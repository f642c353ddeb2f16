package sfo.agent.cli;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.agent.operations.SnapshotOperations;
import sfo.agent.rules.snapshot.SnapshotRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.peer.ImagePartRequest;
import sfo.protocol.peer.SnapshotRequest;

/** Snapshot operations that always succeed. */
final class FakeSnapshots implements SnapshotOperations {
    private static CompletionStage<Answer> done() {
        return CompletableFuture.completedFuture(Answer.done("done"));
    }

    @Override
    public CompletionStage<Listing> list(GroupDefinition group, String volume) {
        return CompletableFuture.completedFuture(new Listing(List.of(), List.of()));
    }

    @Override
    public CompletionStage<Answer> create(String group, String volume, String name, Requests.Operator by) {
        return done();
    }

    @Override
    public CompletionStage<Answer> destroy(String group, String volume, String name, Requests.Operator by) {
        return done();
    }

    @Override
    public CompletionStage<Answer> mount(
            String group, String volume, String name, Requests.Operator by, Consumer<Progress> progress) {
        return done();
    }

    @Override
    public CompletionStage<Answer> unmount(String group, String volume, String name, Requests.Operator by) {
        return done();
    }

    @Override
    public CompletionStage<Answer> restore(
            String group,
            String volume,
            SnapshotRules.Arguments arguments,
            boolean dryRun,
            Requests.Operator by,
            Consumer<Progress> progress) {
        return done();
    }

    @Override
    public CompletionStage<Answer> abandon(String group, String volume, Requests.Operator by) {
        return done();
    }

    @Override
    public CompletionStage<SnapshotRequest.Reply> answer(String caller, SnapshotRequest request) {
        return CompletableFuture.completedFuture(new SnapshotRequest.Reply(List.of(), ""));
    }

    @Override
    public CompletionStage<byte[]> answer(String caller, ImagePartRequest request) {
        return CompletableFuture.completedFuture(new byte[] {ImagePartRequest.DATA});
    }

    @Override
    public CompletionStage<Answer> browse(GroupDefinition group, String volume, String name, String path, String from) {
        return done();
    }

    @Override
    public CompletionStage<BrowseRequest.Reply> answer(String caller, BrowseRequest request) {
        return CompletableFuture.completedFuture(new BrowseRequest.Reply(Optional.empty(), ""));
    }
}
