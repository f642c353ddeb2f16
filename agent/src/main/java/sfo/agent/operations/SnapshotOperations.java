package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.agent.rules.snapshot.SnapshotRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.peer.ImagePartRequest;
import sfo.protocol.peer.SnapshotRequest;

/** The snapshots of volumes. Only the active appliance changes them. */
public interface SnapshotOperations {
    /** @param missing a warning for each member whose snapshots are unknown */
    record Listing(List<SnapshotView> snapshots, List<Reason> missing) {}

    /** The snapshots on all members, oldest first. */
    CompletionStage<Listing> list(GroupDefinition group, String volume);

    /** Like {@link #list}, with sizes and the paths of undo snapshots. */
    default CompletionStage<Listing> listInDetail(GroupDefinition group, String volume) {
        return list(group, volume);
    }

    CompletionStage<Answer> create(String group, String volume, String name, Requests.Operator by);

    CompletionStage<Answer> destroy(String group, String volume, String name, Requests.Operator by);

    CompletionStage<Answer> mount(
            String group, String volume, String name, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> unmount(String group, String volume, String name, Requests.Operator by);

    CompletionStage<Answer> restore(
            String group,
            String volume,
            SnapshotRules.Arguments arguments,
            boolean dryRun,
            Requests.Operator by,
            Consumer<Progress> progress);

    CompletionStage<Answer> abandon(String group, String volume, Requests.Operator by);

    /** Answers another appliance's snapshot request. The caller must be a member of the group. */
    CompletionStage<SnapshotRequest.Reply> answer(String caller, SnapshotRequest request);

    /** Answers the active appliance's request for a part of an image. */
    CompletionStage<byte[]> answer(String caller, ImagePartRequest request);

    /** Lists a page of a directory in a snapshot. Works on any member. */
    CompletionStage<Answer> browse(GroupDefinition group, String volume, String name, String path, String from);

    /** Answers another member's request for a directory. */
    CompletionStage<BrowseRequest.Reply> answer(String caller, BrowseRequest request);
}
