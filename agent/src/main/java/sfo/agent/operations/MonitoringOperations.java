package sfo.agent.operations;

import java.util.concurrent.CompletionStage;
import sfo.agent.rules.alert.Observation;

/** Collects the state that the monitor watches. Neither method locks a group, so neither can delay an operation. */
public interface MonitoringOperations {
    /** A cheap summary of the state, which is only compared with earlier ones. */
    CompletionStage<Object> fingerprint();

    CompletionStage<Observation> observe();
}
