package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import sfo.protocol.control.Answer;
import sfo.protocol.peer.SharedSettings;

/** Changes the alert channels and the dashboard of all appliances. */
public interface SharedSettingsOperations {
    /**
     * @param url the URL of the appliance's remote dashboard; empty if it has none
     * @param problem why the settings are not in effect there; empty if they are
     */
    record Outcome(String appliance, String url, String problem) {}

    /** @param appliances the outcome on each appliance, starting with this one */
    record Result(boolean changed, SharedSettings settings, List<Outcome> appliances) {}

    /** @param certificate in PEM form */
    record Authority(String certificate) {}

    /**
     * Changes the settings. Each function receives the newest value found on this appliance or a reachable peer. On a
     * witness, the stage fails with an invalid-input error.
     */
    CompletionStage<Result> change(
            UnaryOperator<SharedSettings.Alerts> alerts, UnaryOperator<SharedSettings.Dashboard> dashboard);

    /** The CA certificate for browsers, which is valid only for the dashboards' current names and addresses. */
    CompletionStage<Answer> dashboardAuthority();

    /** The address of this appliance's remote dashboard; empty if it has none. */
    default String dashboardUrl() {
        return "";
    }
}
