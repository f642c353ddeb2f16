package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;

/** Manages and runs jobs. */
public interface ServiceOperations {

    /** Lists the jobs of all groups, with their runs if the group is active here. */
    CompletionStage<List<Views.ServiceView>> listServices();

    CompletionStage<Answer> createService(Requests.NewService service, Requests.Operator by);

    CompletionStage<Answer> service(Requests.ServiceVerb verb, String group, String name, Requests.Operator by);

    /** Runs the service once, and completes when the run ends. */
    CompletionStage<Answer> runService(String group, String name, Requests.Operator by, Consumer<Progress> progress);

    /** Lets the service write to a destination that holds another volume's data. */
    CompletionStage<Answer> adoptDestination(String group, String name, boolean acceptLoss, Requests.Operator by);

    /** @param done the answer's text */
    CompletionStage<Answer> changeService(
            String group, UnaryOperator<GroupDefinition> change, String done, Requests.Operator by);
}
