package sfo.agent.operations;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.ops.api.SiteCopies;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** The steps of rebuilding a group from off-site copies. The caller creates the group and its empty volumes. */
public interface SiteRestoreOperations {
    /**
     * Copies that have been checked.
     *
     * @param group the group's definition, reduced to the parts that the copies can restore
     */
    record Source(GroupDefinition group, List<SiteCopies.Copy> copies, List<Reason> findings) {
        public List<SiteCopies.Copy> of(String volume) {
            return copies.stream()
                    .filter(copy -> copy.manifest().service().volume().equals(volume))
                    .toList();
        }

        public boolean complete() {
            return findings.stream().noneMatch(ReasonCode.COPY_INCOMPLETE::isOf);
        }
    }

    /**
     * Checks the copies at {@code locations}. Also checks the other volumes' copies, which are found through the copied
     * group definition. The answer's body is a {@link Source}.
     *
     * @param at the time of the states to use; by default the newest
     * @param readsFiles whether to verify the files, which reads the whole copy
     */
    CompletionStage<Answer> inspect(String group, List<String> locations, Optional<String> at, boolean readsFiles);

    /** The answer's body is a list of {@link State}, oldest first for each location. */
    CompletionStage<Answer> states(String group, List<String> locations);

    /**
     * @param name what selects this state in a command
     * @param leftOut see {@link sfo.protocol.model.CopyManifest#leftOut}
     */
    record State(String volume, String from, String name, Instant takenAt, List<String> leftOut) {}

    /**
     * Refuses if the restore would overwrite anything.
     *
     * @param intoEmpty whether the operator has created the group for this restore
     */
    CompletionStage<Answer> admit(Source source, boolean intoEmpty);

    /**
     * Refuses if a member of the planned group lacks a required tool, or has an account whose name or ID conflicts with
     * one of the group's users.
     */
    CompletionStage<Answer> checkMembers(Source source, GroupDefinition planned);

    /** Marks the group and its empty volumes as belonging to this restore. The group need not exist yet. */
    CompletionStage<Answer> begin(Source source);

    /** Restores the data, and then starts the shares and targets. */
    CompletionStage<Answer> fill(Source source, Requests.Operator by, Consumer<Progress> progress);

    /** Adds the jobs and ends the restore. */
    CompletionStage<Answer> finish(
            Source source, boolean startJobs, List<SiteCopies.Copy> takenOver, Requests.Operator by);
}
