package sfo.agent.operations;

import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;

/** Creates volumes and controls their replication. */
public interface VolumeOperations {

    /** Where a volume is mounted on the active appliance. */
    Path mountPoint(String group, String volume);

    /**
     * Inspects a device whose data a new volume should keep. The answer's body is an {@code ExistingData}, unless the
     * request is refused.
     */
    CompletionStage<Answer> existingData(String group, String volume, String device);

    /** Adds the volumes that a pattern matched, and the pattern itself, in one change. */
    CompletionStage<Answer> createVolumes(
            Requests.NewVolumes volumes, Requests.Operator by, Consumer<Progress> progress);

    /** Changes a volume's engine from the built-in mirror to DRBD, and restarts the group. Can be repeated. */
    CompletionStage<Answer> convertVolume(
            String group, String volume, boolean dryRun, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> volume(Requests.VolumeVerb verb, String group, String volume, Requests.Operator by);
}
