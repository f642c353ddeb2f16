package sfo.agent.operations;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;

/** Runs drills. */
public interface DrillOperations {
    /** Ends when the drill has been cleaned up. The body is a {@link sfo.protocol.control.Drill}, unless it was refused. */
    CompletionStage<Answer> drill(String group, Consumer<Progress> progress);

    /** Refuses as {@link #drill} would, or describes the drill. Changes nothing. */
    CompletionStage<Answer> previewDrill(String group);
}
