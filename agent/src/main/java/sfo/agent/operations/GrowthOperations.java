package sfo.agent.operations;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;

/** Enlarges volumes and LUNs while they are served. */
public interface GrowthOperations {
    /** Completes when the file system has grown. If the size is unchanged, it only waits for any unfinished growth. */
    CompletionStage<Answer> growVolume(
            String group, String volume, long bytes, boolean dryRun, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> growLun(String group, String target, int lun, long bytes, Requests.Operator by);
}
