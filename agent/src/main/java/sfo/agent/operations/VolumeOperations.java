package sfo.agent.operations;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Share;

/** Creates volumes and controls their replication. */
public interface VolumeOperations {

    /** Where a volume is mounted on whoever holds its group. */
    Path mountPoint(String group, String volume);

    /** Those of a pattern in one change, with the pattern. */
    CompletionStage<Answer> createVolumes(
            Requests.NewVolumes volumes, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> volume(Requests.VolumeVerb verb, String group, String volume, Requests.Operator by);
}
