package sfo.agent.operations;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.model.DrillSchedule;

/** Runs and schedules drills. */
public interface DrillOperations {
    /** Ends when the drill has been cleaned up. The body is a {@link sfo.protocol.control.Drill}, unless it was refused. */
    CompletionStage<Answer> drill(String group, Consumer<Progress> progress);

    /** Refuses as {@link #drill} would, or describes the drill. Changes nothing. */
    CompletionStage<Answer> previewDrill(String group);

    /** @param schedule empty to run no more drills by schedule */
    CompletionStage<Answer> scheduleDrills(String group, Optional<DrillSchedule> schedule, Requests.Operator by);
}
