package sfo.agent.operations;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;

/** Runs drills. */
public interface DrillOperations {
    /**
     * Runs a drill, and completes after its cleanup. The answer's body is a {@link sfo.protocol.control.Drill}, unless
     * the drill was refused.
     */
    CompletionStage<Answer> drill(String group, Requests.Operator by, Consumer<Progress> progress);

    /** A dry run of {@link #drill}: returns the refusal, or a description of what the drill would do. */
    CompletionStage<Answer> previewDrill(String group);
}
