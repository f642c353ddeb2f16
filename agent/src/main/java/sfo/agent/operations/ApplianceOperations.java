package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Views;

/** What this appliance and its peers offer, and their state. */
public interface ApplianceOperations {
    CompletionStage<Views.StatusView> status();

    /** What each named appliance offers; one that does not answer is missing from the list. */
    default CompletionStage<List<Views.SurveyView>> survey(List<String> appliances) {
        return survey(appliances, false);
    }

    /** @param storage whether each appliance also discovers its storage */
    CompletionStage<List<Views.SurveyView>> survey(List<String> appliances, boolean storage);

    /** The names of all appliances that this one knows and that can serve, itself first. */
    List<String> appliances();

    /** The names of the known witness-only appliances. */
    List<String> witnesses();

    List<Views.PluginView> plugins();
}
