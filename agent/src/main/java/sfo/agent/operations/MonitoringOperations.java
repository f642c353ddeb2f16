package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import sfo.agent.rules.alert.Observation;

/** Collects the state that the monitor watches. No method locks a group, so none can delay an operation. */
public interface MonitoringOperations {
    /** A cheap, opaque summary of the state. The monitor compares successive values to detect a change. */
    CompletionStage<Object> fingerprint();

    CompletionStage<Observation> observe();

    /** The space usage of the responding volumes that are served here. */
    CompletionStage<List<Observation.VolumeUsage>> usage();
}
