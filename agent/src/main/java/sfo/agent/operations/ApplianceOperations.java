package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import sfo.protocol.control.Views;

/** Reports the state and capabilities of this appliance and its peers. */
public interface ApplianceOperations {
    CompletionStage<Views.StatusView> status();

    /** Surveys the named appliances. Those that do not answer are omitted from the result. */
    default CompletionStage<List<Views.SurveyView>> survey(List<String> appliances) {
        return survey(appliances, false);
    }

    /** @param storage whether each appliance also discovers its storage */
    CompletionStage<List<Views.SurveyView>> survey(List<String> appliances, boolean storage);

    /** The names of all known appliances except witnesses, starting with this appliance. */
    List<String> appliances();

    /** The names of the known witness-only appliances. */
    List<String> witnesses();

    List<Views.PluginView> plugins();

    default List<String> appliancesAndWitnesses() {
        return Stream.concat(appliances().stream(), witnesses().stream()).toList();
    }
}
