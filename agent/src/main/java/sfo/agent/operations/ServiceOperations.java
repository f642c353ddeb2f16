package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;

/** Manages and runs auto-services. */
public interface ServiceOperations {

    /** The auto-services of all groups; more is known of those that run here. */
    CompletionStage<List<Views.ServiceView>> listServices();

    CompletionStage<Answer> createService(Requests.NewService service, Requests.Operator by);

    CompletionStage<Answer> service(Requests.ServiceVerb verb, String group, String name, Requests.Operator by);

    /** Runs it once, now; ends with it. */
    CompletionStage<Answer> runService(String group, String name, Requests.Operator by);

    /** Lets the service write to a destination that holds another volume's data. */
    CompletionStage<Answer> adoptDestination(String group, String name, boolean acceptLoss, Requests.Operator by);
}
